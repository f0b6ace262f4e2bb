using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Shards.Routing;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Simulation.Backups;
using ShardStore.Simulation.Jobs;
using ShardStore.Simulation.Nodes;
using ShardStore.Simulation.World;
using ShardStore.Tests;
using Xunit;

namespace ShardStore.Simulation.Tests;

/// <summary>Half of the shards have a daily peak that fills most of a node each. The primary has five nodes for it,
/// and the standby starts with three.</summary>
public sealed class StandbyLoadTests(ITestOutputHelper output)
{
    private const int Shards = 8, SeasonSteps = 15, Seasons = 8;
    private const long SeasonMs = 1000 * SeasonSteps * JobPlan.StepSeconds, PeakMs = 6_000, TickMs = 100;
    private const double CpuLimit = 0.8;

    private readonly SimulatedWorld _world = new(5);
    private readonly Dictionary<string, SimulatedBucket> _buckets = [];

    private long NowMs => SimulatedClock.TrueMs(_world);

    private long UntilPeakMs => SeasonMs - (NowMs % SeasonMs);

    [LongFact]
    public void A_standby_that_is_promoted_just_before_the_peak_is_as_ready_as_its_primary()
    {
        SynchronizationContext.SetSynchronizationContext(null);
        var (primary, primaryJobs) = Start("a", standbyOf: null, nodes: 5, nodesMax: 5);
        primary.StartBackup(retentionMs: 3_600_000);
        ImportEarlierSeasons(primary, primaryJobs);
        Run(UntilPeakMs - 3_000);
        var (standby, jobs) = Start("b", primary.Name, nodes: 3, nodesMax: 6);
        Run(UntilPeakMs);
        var ofPrimary = MeasurePeak(primary);
        Run(UntilPeakMs - 3_000);
        foreach (var node in primary.Cluster.Nodes)
            node.Retire("the site is lost");

        standby.Operate("be promoted", StandbyPlay.Promotion(allowsLoss: true), () => !standby.Role.IsStandby);

        var (nodes, marginMs) = (standby.Cluster.Alive.Count(), UntilPeakMs);
        Run(marginMs);
        var ofStandby = MeasurePeak(standby);
        output.WriteLine($"{nodes} nodes were promoted {marginMs} ms early: {ofStandby} against {ofPrimary}");
        Assert.InRange(marginMs, 0, 3_000);
        Assert.InRange(nodes, 4, 6);
        Assert.InRange(ofStandby.OverloadedMs, 0, 1.1 * ofPrimary.OverloadedMs);
        Assert.InRange(ofStandby.HighestShare, 0, Math.Max(CpuLimit, 1.1 * ofPrimary.HighestShare));
        var first = jobs.Controller!.Core!.Routing.Map.ShardOfSlot(0)!.Id;
        var history = jobs.SeamsOf(jobs.Controller).Loads.Series(
            new MeasureKey(SeriesKind.Shard, first, LoadMeasure.Ops), JobPlan.StepSeconds);
        var atPeak = history.At(NowMs - SeasonMs - (PeakMs / 2));
        Assert.InRange(atPeak / history.At(NowMs - (PeakMs / 2) - 1_000), 0.9, 1.1);
    }

    private (Site Site, JobPlan Jobs) Start(string name, string? standbyOf, int nodes, int nodesMax)
    {
        var shape = JobPlan.ShapeOf(ClusterShape.Draw(_world.Random) with { Nodes = nodes, Loops = 1 });
        var cluster = new SimulatedCluster(_world, shape with { Shards = Shards });
        Site? site = null;
        var jobs = new JobPlan(cluster, nodes, nodesMax)
        {
            KeepsShards = true,
            SeasonSteps = SeasonSteps,
            ShardCores = shard => site!.Role.Role == ClusterRole.Primary && site.HasOpenGate ? CoresOf(shard) : 0,
        };
        return (site = new Site(_world, name, _buckets, standbyOf, cluster), jobs);
    }

    private static double CoresAt(long unixMs, ShardEntry shard) =>
        unixMs % SeasonMs < PeakMs && shard.FirstSlot < ShardMap.SlotCount / 2 ? 0.6 : 0.04;

    private double CoresOf(ShardEntry shard) => CoresAt(NowMs, shard);

    /// <summary>Simulating enough seasons for a forecast would take minutes.</summary>
    private void ImportEarlierSeasons(Site site, JobPlan jobs)
    {
        const long StepMs = 1000 * JobPlan.StepSeconds;
        var import = new LoadImport(jobs.SeamsOf(jobs.Controller!).Loads, NowMs);
        var first = (NowMs / StepMs) - (Seasons * SeasonSteps);
        foreach (var shard in jobs.Controller!.Core!.Routing.Map.Shards)
        {
            import.Add(new MeasureKey(SeriesKind.Shard, shard.Id, LoadMeasure.Ops), first, [.. Enumerable
                .Range(0, Seasons * SeasonSteps)
                .Select(step => LoadCode.Of(SimulatedLoad.RequestsFor(CoresAt((first + step) * StepMs, shard))))]);
        }
        site.Operate("import", _ => new AppendHistory(import.Batches().Single()) { IsImport = true }, import.IsSeen);
    }

    private void Run(long ms) => _world.Events.RunUntil(_world.NowMicros + (1000 * ms));

    /// <summary>Returns the time that the nodes spend over their capacity, and the busiest one's mean load.</summary>
    private (long OverloadedMs, double HighestShare) MeasurePeak(Site site)
    {
        var (overloadedMs, highest) = (0L, new List<double>());
        for (Run(TickMs / 2); NowMs % SeasonMs < PeakMs; Run(TickMs))
        {
            double[] shares = [.. site.Cluster.Alive.Select(node => node.Core!).Select(core => core.Hosts.Groups.Sum(
                group => core.Routing.Map.Shard((int)group.Id) is { } shard
                    ? CoresOf(shard) * SimulatedLoad.ShareOf(group.IsReadyLeader) : 0))];
            overloadedMs += TickMs * shares.Count(share => share > 1);
            highest.Add(shares.Max());
        }
        return (overloadedMs, highest.Average());
    }
}
