using ShardStore.Tests;
using ShardStore.Tests.Nemesis;

namespace ShardStore.Scenarios.FaultRuns;

/// <summary>Faults on nodes in network namespaces. The clients are those of the tests, which check every reply.
/// </summary>
internal sealed class FaultBenchmark(int nodes, int seed, int seconds)
{
    public int? ElectionMs { get; init; }
    public int BusyThreads { get; init; }

    private static string? Missing => Environment.IsPrivilegedProcess
        ? OutsidePrograms.Missing(OutsidePrograms.Ip, OutsidePrograms.Nft) ?? IndependentLoad.Missing
        : "network namespaces need root";

    public Benchmark Inject(IReadOnlyList<Fault> faults) => new("nemesis", new Scenario("nemesis", async run =>
    {
        using var busy = new BusyThreads(BusyThreads);
        var nemesis = new NemesisRun(await StartAsync(run), seed + run.Number - 1);
        foreach (var reason in Faults.Missing)
            run.Say(reason);
        foreach (var fault in faults)
        {
            var result = await nemesis.RunAsync(fault, TimeSpan.FromSeconds(seconds));
            run.Record("Faults", result.Fired, fault.Name);
            run.Record("Acknowledged writes", result.Acknowledged, fault.Name);
            run.Record("Unknown outcomes", result.Unknown, fault.Name);
            run.Record("Longest gap s", result.Gap(100), fault.Name);
            run.Expect(result.IsClean, $"{fault.Name} fires, and no write is lost, duplicated or stale\n"
                + string.Join('\n', [NemesisResult.Head, $"{result}", .. result.Verdict.Stories]));
        }
    }))
    {
        Missing = Missing,
    };

    public Benchmark FailOver(IEnumerable<FailoverKind> kinds, int trials) => new(
        "failover", [.. kinds.Select(kind => new Scenario($"`{kind}`".ToLowerInvariant(), async run =>
        {
            using var busy = new BusyThreads(BusyThreads);
            var cluster = await StartAsync(run);
            await (kind == FailoverKind.None
                ? CountElectionsAsync(run, cluster) : new FailoverTrials(cluster, kind).RunAsync(run, trials));
        }))])
    {
        Missing = Missing,
    };

    private async Task<NemesisCluster> StartAsync(Run run) => run.Own(await NemesisCluster.StartAsync(
        nodes, ElectionMs is { } ms ? ["--election-ms", $"{ms}", "--heartbeat-ms", $"{Math.Min(100, ms / 10)}"] : []));

    /// <summary>No node fails, so every change of a leader is one that the machine's load has caused.</summary>
    private async Task CountElectionsAsync(Run run, NemesisCluster cluster)
    {
        var before = await TermsAsync();
        await using var load = await NemesisLoad.StartAsync(cluster, "calm", seed);
        await load.WaitServedAsync(TimeSpan.FromSeconds(60));
        await run.WaitAsync(seconds);
        run.Record("Elections", await TermsAsync() - before);

        async Task<long> TermsAsync() => (await cluster.Api.ShardsAsync()).Sum(shard => shard.LeaderTerm);
    }
}
