using System.Text.Json;
using ShardStore.Balancer;
using ShardStore.Cli.Tools.Demo.Scaling;
using ShardStore.Cluster.Tests.Support;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Scaling;

/// <summary>A profile announces a fivefold peak of reads and writes to real processes with CPU limits, which have only
/// served one level of load.</summary>
[Collection(MeasuringCollection.Name)]
[Trait("Category", Categories.Processes)]
public sealed class FirstPeakTests(ITestOutputHelper output)
{
    private const int StepSeconds = 5;
    private const int Factor = 5;
    private const int UsualOps = 3_000;
    private const int PeakSecond = 85, NoticeSeconds = 40, PeakSeconds = 35;

    private static readonly ClusterShape s_shape = new()
    {
        Shards = CompressedDay.Shards,
        CapacityCores = 0.3,
        Loops = 1,
        UsesProcesses = true,
        Wrapper = ["env", "DOTNET_TieredCompilation=0"],
        More = ["--forecast-step-seconds", $"{StepSeconds}", "--election-ms", "3000"],
    };

    [SoakFact]
    public async Task The_size_for_an_announced_first_peak_is_close_to_what_it_needs()
    {
        Assert.Null(CpuLimit.Missing());
        await using var cluster = new ElasticCluster(s_shape);
        await cluster.StartAsync();
        var start = DateTimeOffset.FromUnixTimeSeconds(
            (DateTimeOffset.UtcNow.ToUnixTimeSeconds() + PeakSecond) / StepSeconds * StepSeconds);
        var usual = LoadAsync(cluster, UsualOps, PeakSecond + PeakSeconds);

        await ReachAsync(-NoticeSeconds);
        await cluster.Api.SetPolicyAsync(PolicyDocument.Write(PolicyFor(start)));
        await ReachAsync(0);
        var started = Math.Max(cluster.MostProcesses, CompressedDay.NodesMin);
        var added = LoadAsync(cluster, (Factor - 1) * UsualOps, PeakSeconds);
        await ReachAsync(PeakSeconds / 2);
        List<int> sizes = [];
        await cluster.AwaitAsync(view =>
        {
            sizes.AddRange(view.DesiredNodes is { } desired ? [desired] : []);
            return added.IsCompleted;
        });

        var (needed, served) = (sizes.Order().ElementAt(sizes.Count / 2), await usual + await added);
        new Figures(output).Write($"first peak: {started} nodes were started, and {served:0} ops/s needed {needed}");
        Assert.InRange(served / (Factor * UsualOps), 0.9, 1.1);
        Assert.InRange(Math.Abs(started - needed), 0, Math.Max(1, 0.3 * needed));

        Task ReachAsync(int second) => cluster.AwaitAsync(_ => DateTimeOffset.UtcNow >= start.AddSeconds(second));
    }

    /// <summary>Returns the operations per second that were served.</summary>
    private static async Task<double> LoadAsync(ElasticCluster cluster, int rate, int seconds)
    {
        await using var bench = InProcessCommand.Start(
            "bench", "--endpoints", string.Join(',', cluster.Initial.Endpoints), "--rate", $"{rate}",
            "--seconds", $"{seconds}", "--keys", "10000", "--reads", "0.9", "--json");
        await bench.WaitForExitAsync(TimeSpan.FromSeconds(2 * seconds));
        return JsonElement.Parse(bench.Output).GetProperty("opsPerSecond").GetDouble();
    }

    private static BalancingPolicy PolicyFor(DateTimeOffset peak)
    {
        var policy = new CompressedDay(StepSeconds, PeakOps: 0).Policy(BalancerMode.Predictive);
        var start = $"{peak.UtcDateTime:s}Z";
        return policy with
        {
            Scaling = policy.Scaling with { MaxNodes = 16, MarginSeconds = 5 * StepSeconds },
            Profiles =
            [
                new()
                {
                    Shards = [.. Enumerable.Range(1, CompressedDay.Shards)],
                    Events = [new() { Name = "sale", Start = start, Minutes = 5, Factor = Factor }],
                },
            ],
        };
    }
}
