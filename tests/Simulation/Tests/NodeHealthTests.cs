using System.Collections.Immutable;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Resp;
using ShardStore.Simulation.Checks;
using ShardStore.Simulation.Clients;
using ShardStore.Simulation.Jobs;
using ShardStore.Simulation.Nodes;
using ShardStore.Simulation.World;
using Xunit;

namespace ShardStore.Simulation.Tests;

/// <summary>Four nodes with the real planner, of which one node or one link works only in part.</summary>
public sealed class NodeHealthTests
{
    /// <summary>A second on the clock by which health is judged.</summary>
    private const long Second = 1_000_000 / SampleClock.Speed;

    private readonly SimulatedWorld _world = new(5);
    private readonly SimulatedCluster _cluster;
    private readonly JobPlan _jobs;

    public NodeHealthTests()
    {
        var shape = ClusterShape.Draw(_world.Random) with { Nodes = 4, Loops = 1 };
        _cluster = new SimulatedCluster(_world, JobPlan.ShapeOf(shape) with { Zones = "aaaaaaaaaaaa" });
        _jobs = new JobPlan(_cluster, nodesMin: 4, nodesMax: 4) { JudgesHealth = true, KeepsShards = true };
    }

    private MetaState? State => _jobs.Controller?.Core!.Meta.State;

    private SimulatedNode Follower => _cluster.Alive.Last(node => node != _jobs.Controller);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_node_whose_disk_hangs_is_down_rejects_clients_and_is_replaced(bool isController)
    {
        StartAll();
        var node = isController ? _jobs.Controller! : Follower;
        var client = new ClientConnection(node, isStandalone: true);
        node.IsDiskHung = true;
        new ServiceCheck(_cluster).Require([.. _cluster.Alive.Except([node])], "a disk hangs");
        WaitUntil(() => IsRebuiltWithout(node));
        Assert.All(_cluster.Alive.Except([node]), other => Assert.True(other.Core!.Routing.IsDown(node.Number)));
        Assert.False(client.IsOpen);
        AssertRejects(node, "write to its disk");

        node.IsDiskHung = false;
        WaitUntil(() => node.IsServing);
        Assert.Equal("OK", Call(node, "SET k v"));
    }

    [Fact]
    public void A_node_that_misses_the_metadata_gives_up_its_leaders_and_rejects_clients_until_it_has_caught_up()
    {
        StartAll();
        var node = Follower;
        _cluster.Network.Deaf.Add((node.Number, BootstrapLayout.MetaGroup));
        _jobs.Controller!.OnLoop(core => core.Meta.Propose(new SetReplicaCount(4), _ => { }));
        WaitUntil(() => !node.IsServing && node.Core!.Routing.LedShards.IsEmpty, 15 * Second);
        AssertRejects(node, "apply the cluster metadata");

        _cluster.Network.Deaf.Clear();
        WaitUntil(() => node.IsServing);
        Assert.Equal(4, node.Core!.Meta.State.ReplicaCount);
    }

    [Fact]
    public void Nodes_continue_to_serve_while_the_metadata_has_no_leader()
    {
        StartAll();
        _cluster.Network.Deaf.Add((Follower.Number, BootstrapLayout.MetaGroup));
        _jobs.Controller!.OnLoop(core => core.Meta.Propose(new SetReplicaCount(3), _ => { }));
        Run(2 * Second);
        _cluster.Network.Deaf.UnionWith(_cluster.Alive.Select(node => (node.Number, BootstrapLayout.MetaGroup)));
        Run(25 * Second);
        Assert.All(_cluster.Alive, node => Assert.Equal("OK", Call(node, "SET k v")));
    }

    [Fact]
    public void A_node_without_a_controller_rejects_clients_if_another_node_has_newer_users()
    {
        StartAll();
        var (node, controller) = (Follower, _jobs.Controller!);
        var users = ImmutableSortedDictionary<string, string>.Empty.Add("default", "on nopass ~* &* +@all");
        controller.OnLoop(core => core.Meta.Propose(new SetUsers(users.Add("app", "on nopass"), 0), _ => { }));
        WaitUntil(() => node.Core!.Meta.State.Users is not null);
        _cluster.Network.Deaf.Add((node.Number, BootstrapLayout.MetaGroup));
        controller.OnLoop(core => core.Meta.Propose(new SetUsers(users, 1), _ => { }));
        WaitUntil(() => controller.Core!.Meta.State.Users!.Version == 2);
        _cluster.Network.Deaf.UnionWith(_cluster.Alive.Select(each => (each.Number, BootstrapLayout.MetaGroup)));
        Run(10_000_000);
        Assert.EndsWith("this node has missed a change of the users", Call(node, "AUTH app any"));
        Assert.Equal("PONG", Call(controller, "PING"));

        _cluster.Network.Deaf.Clear();
        WaitUntil(() => node.IsServing);
        Assert.Equal(2, node.Core!.Meta.State.Users!.Version);
        Assert.Equal("OK", Call(node, "SET k v"));
    }

    [Fact]
    public void A_node_gets_its_leaders_back_after_one_freeze_but_has_to_wait_after_the_second()
    {
        StartAll();
        var node = Follower;
        Freeze();
        WaitUntil(Leads, 20 * Second);
        WaitUntil(() => _jobs.Missing is null);
        Freeze();
        _world.Events.RunUntil(_world.NowMicros + (25 * Second), Leads);
        Assert.False(Leads(), string.Join('\n', _world.LastLines));
        WaitUntil(Leads);

        bool Leads() => !node.Core!.Routing.LedShards.IsEmpty;

        void Freeze()
        {
            node.Pause(12 * Second);
            Run(12 * Second);
            WaitUntil(() => !Leads(), Second);
        }
    }

    [Fact]
    public void An_initial_node_that_has_not_started_is_repaired_and_can_still_join()
    {
        var late = _cluster.Node(3);
        foreach (var node in _cluster.Nodes.Except([late]))
            node.Start();
        WaitUntil(() => IsRebuiltWithout(late));
        Assert.True(State!.Nodes[3] is { Name: "node-3", IsAbsent: true });
        Assert.Null(Follower.Core!.Routing.Map.Node(3));

        late.Start();
        WaitUntil(() => late.IsServing && State?.Nodes[3] is { Name: "n3", IsAbsent: false });
        Assert.Equal("OK", Call(late, "SET k v"));
    }

    [Fact]
    public void A_cut_link_is_relayed_and_reported_until_it_works_again()
    {
        StartAll();
        var ends = _cluster.Alive.Where(node => node != _jobs.Controller).Take(2).ToArray();
        var service = new ServiceCheck(_cluster);
        _cluster.Network.Cut(ends[0].Number, ends[1].Number, isOneWay: true);
        service.Require([.. _cluster.Alive], "a link is cut");
        WaitUntil(() => ends[0].Core!.Health!.Report.RelayedPeer == ends[1].Number);

        _cluster.Node(ends[0].Routes!.TunnelTo(ends[1].Number)!.Via).Crash(losesPower: false, "it relays");
        service.Require([.. _cluster.Alive], "a link is cut and its relay is down");

        _cluster.Network.Heal();
        WaitUntil(() => ends[0].Routes!.TunnelTo(ends[1].Number) is null);
        service.Require([.. _cluster.Alive], "the link works again");
    }

    private void StartAll()
    {
        foreach (var node in _cluster.Nodes)
            node.Start();
        WaitUntil(() => _jobs.Missing is null && _cluster.Alive.All(node => node.Core!.Routing.LedShards.Length == 1));
    }

    private bool IsRebuiltWithout(SimulatedNode node) => State is { Shards.IsEmpty: false } state
        && state.Shards.Values.All(shard => shard.Replicas.Count(r => r.IsVoter && r.Node != node.Number) == 3);

    private void AssertRejects(SimulatedNode node, string problem) => Assert.All(
        ["AUTH default any", "HELLO 3 AUTH default any", "GET k", "SUBSCRIBE c", "CLUSTER SLOTS", "PING"],
        command => Assert.Equal(
            $"CLUSTERDOWN Connect to another node, because this node has been unable to {problem}",
            Call(node, command)));

    private string Call(SimulatedNode node, string command)
    {
        RespReply? answer = null;
        new ClientConnection(node, isStandalone: true).Send(command.Split(' '), reply => answer = reply);
        WaitUntil(() => answer is not null);
        return answer!.Value.Text;
    }

    private void Run(long micros) => _world.Events.RunUntil(_world.NowMicros + micros);

    private void WaitUntil(Func<bool> isSo, long micros = 30_000_000)
    {
        for (var deadline = _world.NowMicros + micros; !isSo(); Run(10_000))
            Assert.True(_world.NowMicros < deadline, string.Join('\n', _world.LastLines));
    }
}
