using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Hosting;
using ShardStore.Simulation.Jobs;
using ShardStore.Simulation.Nodes;
using ShardStore.Simulation.World;
using Xunit;

namespace ShardStore.Simulation.Tests;

/// <summary>An idle cluster of four nodes, which needs three.</summary>
public sealed class ScalingTests
{
    private const long TimeoutMicros = SimulatedProvider.TimeoutSeconds * 1_000_000L;

    private readonly SimulatedWorld _world = new(5);
    private readonly SimulatedCluster _cluster;
    private readonly JobPlan _jobs;

    public ScalingTests()
    {
        var shape = ClusterShape.Draw(_world.Random) with { Nodes = 4, Loops = 1 };
        _cluster = new SimulatedCluster(_world, JobPlan.ShapeOf(shape));
        _jobs = new JobPlan(_cluster, nodesMin: 3, nodesMax: 4);
        foreach (var node in _cluster.Nodes)
            node.Start();
    }

    private NodeCore? Controller => _jobs.Controller?.Core;

    private MetaState State => _cluster.Alive.First().Core!.Meta.State;

    private bool HasJoined => State.Nodes.ContainsKey(5);

    [Fact]
    public void A_drained_node_is_removed_only_after_it_has_disconnected_its_clients()
    {
        _jobs.ReleaseMicros = long.MaxValue;
        WaitUntil(() => Controller?.Scaling!.WaitsBecause == "n4 has not disconnected its clients yet");
        Run(500_000);
        Assert.Empty(State.Removed);

        _jobs.ReleaseMicros = 0;
        WaitUntil(() => State.Removed.ContainsKey(4));
    }

    [Fact]
    public void A_provider_that_hangs_gives_way_to_a_node_that_wants_to_join()
    {
        JoinDuringCall(CallFate.LosesReply, stopsWhenCanceled: true);
        Assert.False(HasJoined);

        WaitUntil(() => HasJoined, TimeoutMicros / 2);
        Assert.Equal("the simulated provider did not finish within 1 s", State.Cluster!.Scaling!.Problem);
    }

    [Fact]
    public void Leaving_the_automatic_mode_abandons_a_call_and_lets_nodes_join()
    {
        JoinDuringCall(CallFate.LosesReply, stopsWhenCanceled: false);
        Assert.False(HasJoined);

        _jobs.Controller!.OnLoop(core => core.Meta.Propose(new SetPolicy("""{ "format": 1 }"""), _ => { }));
        WaitUntil(() => HasJoined, TimeoutMicros / 2);
        Assert.True(State.Cluster!.Scaling is { Problem: null, Operation: null });
    }

    [Fact]
    public void A_lost_node_is_replaced_only_within_the_limit()
    {
        _jobs.Cores = 4.5;
        WaitUntil(() => State.FinalizedLevel > 0);
        Run(3_000_000);
        _cluster.Node(1).Retire("lost for good");

        WaitUntil(() => HasJoined);
        Assert.Equal([2, 3, 4, 5], State.Nodes.Keys);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void No_node_joins_while_a_slow_call_may_still_stop_it(bool controllerFails)
    {
        JoinDuringCall(CallFate.IsSlow, stopsWhenCanceled: false);
        if (controllerFails)
        {
            _jobs.Provider.FateOf = _ => CallFate.NeverArrives;
            var controller = _jobs.Controller!;
            controller.Crash(losesPower: false, "killed");
            _world.Events.After(100_000, controller.Start);
        }

        WaitUntil(() => _world.Counters["provider: stopped a node that never joined"] == 1);
        Assert.False(HasJoined);
    }

    /// <summary>Starts a machine during the call that stops the fourth node, after a fast call has had its effect.
    /// </summary>
    private void JoinDuringCall(CallFate fate, bool stopsWhenCanceled)
    {
        (_jobs.Provider.FateOf, _jobs.Provider.StopsWhenCanceled) = (_ => fate, stopsWhenCanceled);
        WaitUntil(() => Controller is { Scaling.IsCalling: true, Meta.Consensus.Members.Voters.Count: 3 });
        Run(300_000);
        _jobs.Provider.StartMachine();
        Run(300_000);
    }

    private void Run(long micros) => _world.Events.RunUntil(_world.NowMicros + micros);

    private void WaitUntil(Func<bool> isSo, long micros = 30_000_000)
    {
        for (var deadline = _world.NowMicros + micros; !isSo(); Run(10_000))
            Assert.True(_world.NowMicros < deadline, string.Join('\n', _world.LastLines));
    }
}
