using ShardStore.Cluster.Tests.Support;
using ShardStore.Cluster.Tests.Utilization;
using ShardStore.Tests;
using ShardStore.Tests.Load;
using ShardStore.Tests.Nemesis;

namespace ShardStore.Cluster.Tests.Nemesis;

/// <summary>One fault of each family, or every fault among the long tests. For longer runs, see
/// docs/testing.md#real-processes.</summary>
[Collection(MeasuringCollection.Name)]
[Trait("Category", Categories.Processes)]
public sealed class NemesisTests(ITestOutputHelper output)
{
    private const int Seed = 20261125;
    private static readonly string[] s_always =
        ["kill-leader", "kill-all", "pause", "partition-one", "one-way-in", "full-disk", "migrate"];

    private readonly Figures _figures = new(output);

    [NamespacesFact]
    public async Task No_fault_loses_doubles_or_hides_what_was_acknowledged()
    {
        Assert.True(IndependentLoad.Missing is null, IndependentLoad.Missing);
        await using var cluster = await NemesisCluster.StartAsync(nodes: 4);
        var run = new NemesisRun(cluster, Seed) { HoldShare = 0.5 };
        using var transactions = new TransactionLoad { ExpectsOutages = true };
        transactions.Start(cluster.Hosts.Select(cluster.StandaloneOf));
        foreach (var reason in Faults.Missing)
            _figures.Write(reason);
        _figures.Write(NemesisResult.Head);
        foreach (var fault in LongTests.Unasked is null ? Faults.All : s_always.Select(name => Faults.Find(name)!))
        {
            var result = await run.RunAsync(fault, TimeSpan.Zero);
            _figures.Write(result.ToString());
            Assert.True(result.IsClean, $"{result}\n{string.Join('\n', result.Verdict.Stories)}\n{cluster.Errors()}");
        }
        await transactions.CheckAsync(cluster.StandaloneOf(cluster.Hosts.First()));
        _figures.Write($"{transactions.AnsweredCount} requests across shards were strictly serializable");
    }
}
