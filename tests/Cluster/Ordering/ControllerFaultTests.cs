using System.Diagnostics;
using ShardStore.Cluster.Tests.Support;
using ShardStore.Cluster.Tests.Utilization;
using ShardStore.Tests;
using ShardStore.Tests.Nemesis;

namespace ShardStore.Cluster.Tests.Ordering;

/// <summary>Each fault meets the node that is the controller, and lasts until all others take changes of the cluster's
/// own state again and all shards are served.</summary>
[Collection(MeasuringCollection.Name)]
[Trait("Category", Categories.Processes)]
public sealed class ControllerFaultTests(ITestOutputHelper output)
{
    private const int Seed = 1;
    private static readonly TimeSpan s_successionMax = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_electionMax = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(40);
    private static readonly string[] s_faults =
        ["kill-leader", "pause", "partition-one", "one-way-in", "one-way-out", "full-disk", "failed-fsync", "kill-all"];

    private readonly Figures _figures = new(output);

    [LongNamespacesTheory]
    [InlineData("builtin")]
    [InlineData("dotnext")]
    public async Task No_fault_of_the_controller_loses_a_change_and_another_takes_over_in_time(string controlPlane)
    {
        Assert.True(IndependentLoad.Missing is null, IndependentLoad.Missing);
        await using var cluster = await NemesisCluster.StartAsync(nodes: 4, "--control-plane", controlPlane);
        await using var writers = new PolicyWriters(cluster);
        await using var load = await NemesisLoad.StartAsync(cluster, controlPlane, Seed);
        var random = new Random(Seed);
        var slow = new List<string>();
        await ChangedAtAsync(cluster, writers, cluster.Hosts, "at the start");
        foreach (var fault in s_faults.Select(name => Faults.Find(name)!).Append(DiskFaults.Hung))
        {
            await load.WaitServedAsync(s_patience);
            load.ResetGaps();
            var scene = new Scene(cluster, random) { Victim = await ControllerAsync(cluster) };
            var waited = await SufferAsync(fault, scene, writers, load);
            _figures.Write($"{controlPlane}, {fault.Name} of n{scene.Victim + 1}: changes after "
                + $"{waited.TotalSeconds:0.0} s, shards waited {load.LongestGap.TotalSeconds:0.0} s");
            // Without survivors the time is that of a start.
            var limit = fault.Name is "kill-leader" or "pause" or "partition-one" ? s_electionMax : s_successionMax;
            if (waited > limit && fault.Name != "kill-all")
                slow.Add(fault.Name);
            await cluster.WaitHealthyAsync();
            await ChangedAtAsync(cluster, writers, cluster.Hosts, $"after {fault.Name}");
            Safety.Equal([], writers.VersionsWithTwoMarks, "policy versions with two different contents");
        }
        await load.StopAsync();
        _figures.Write($"{controlPlane}: {writers.Acknowledged} changes, {load.History.Acknowledged} writes");
        var verdict = HistoryVerdict.Of(load.History.ByKey());
        Assert.True(verdict.IsClean, string.Join('\n', verdict.Stories));
        Assert.Empty(slow);
    }

    /// <summary>Returns how long it took until each of the other nodes had acknowledged a change.</summary>
    private static async Task<TimeSpan> SufferAsync(Fault fault, Scene scene, PolicyWriters writers, NemesisLoad load)
    {
        var cluster = scene.Cluster;
        await fault.Fire(scene);
        if (!cluster.Hosts.Any(cluster.IsUp))
        {
            await fault.Heal(scene);
            return await ChangedAtAsync(cluster, writers, cluster.Hosts, fault.Name);
        }
        TimeSpan waited;
        bool hasBitten;
        try
        {
            var held = Waiting.LastAsync(TimeSpan.FromMilliseconds(fault.HoldMs.ToMs));
            var others = scene.OthersThan(scene.Victim!.Value);
            waited = await ChangedAtAsync(cluster, writers, others, fault.Name);
            await held;
            // A disk is noticed to be full only after a while.
            var later = await ChangedAtAsync(cluster, writers, others, fault.Name);
            waited = later > waited ? later : waited;
            await load.WaitServedAsync(s_patience);
        }
        finally
        {
            hasBitten = await fault.Heal(scene);
        }
        Assert.True(hasBitten, $"{fault.Name} did nothing");
        return waited;
    }

    private static async Task<TimeSpan> ChangedAtAsync(
        NemesisCluster cluster, PolicyWriters writers, IEnumerable<int> hosts, string when)
    {
        var began = Stopwatch.GetTimestamp();
        var waiting = hosts.Where(host => !writers.WroteSince(host, began)).Select(host => $"n{host + 1}");
        await Waiting.UntilAsync(
            () => !waiting.Any(), s_patience,
            () => $"{when}: no change is taken at {string.Join(", ", waiting)}\n{cluster.Errors()}");
        return Stopwatch.GetElapsedTime(began);
    }

    private static async Task<int> ControllerAsync(NemesisCluster cluster)
    {
        int? number = null;
        await Waiting.UntilAsync(
            async () => (number = (await cluster.Api.NodesAsync()).SingleOrDefault(node => node.IsMetaLeader)?.Number)
                is not null,
            s_patience, () => "there is no controller");
        return number!.Value - 1;
    }

    [AttributeUsage(AttributeTargets.Method)]
    private sealed class LongNamespacesTheoryAttribute : TheoryAttribute
    {
        public LongNamespacesTheoryAttribute() => Skip = LongTests.Unasked ?? new NamespacesFactAttribute().Skip;
    }
}
