using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Simulation.Nodes;
using Xunit;

namespace ShardStore.Simulation.Tests;

/// <summary>Shard 1 is on nodes 1 to 3, each in a zone of its own, and node 2 leads it. Node 4 is in the zone of
/// node 1.</summary>
public sealed class NearestReplicaTests
{
    private readonly CalmCluster _calm = new();

    public NearestReplicaTests() => Lead(2);

    private MetaState State => Controller.Core!.Meta.State;

    private SimulatedNode Controller => _calm.Cluster.Nodes.First(node => node.Core?.Meta.IsLeader == true);

    [Fact]
    public void A_follower_in_the_zone_of_the_destination_sends_the_copy()
    {
        var id = Propose(Move(MoveKind.ReplicaMove, from: 1, to: 4));
        AwaitEnd(id);

        Assert.Equal(0, SentBy(2));
        Assert.InRange(SentBy(1), 1, long.MaxValue);
        Assert.Equal(SentBy(1), State.Migrations[id].WireBytes);
        _calm.WaitUntil(() => _calm.IsAtRest);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_leader_sends_the_copy_itself_if_that_follower_fails(bool crashes)
    {
        var (id, source) = (Propose(Move(MoveKind.ReplicaMove, from: 1, to: 4)), _calm.Cluster.Node(1));
        var snapshots = source.Core!.Hosts.Of(CalmCluster.Shard).Snapshots;
        for (var deadline = _calm.World.NowMicros + 5_000_000; !snapshots.Sending.Any(); _calm.Run(50))
            Assert.True(_calm.World.NowMicros < deadline, "node 1 was not asked for the copy");

        if (crashes)
            source.Crash(losesPower: false, "test");
        else
            source.Pause(4_000_000);

        AwaitEnd(id);
        Assert.InRange(SentBy(2), 1, long.MaxValue);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void A_node_that_stops_hands_over_to_the_most_preferred_zone(int successor)
    {
        var zones = $"""[["{ClusterShape.RecordOf(2).Zone}"], ["{ClusterShape.RecordOf(successor).Zone}"]]""";
        Propose(new SetPolicy($$"""{ "format": 1, "mode": "off", "topology": { "leaderZones": {{zones}} } }"""));
        _calm.WaitUntil(() => _calm.IsAtRest && _calm.Cluster.Node(2).Core!.Meta.State.Policy is not null);
        _calm.Run(100_000);

        _calm.Cluster.Node(2).OnEachLoop(loop => loop.Handover.GiveAll());

        _calm.WaitUntil(() => State.Shards[CalmCluster.Shard].LeaderNode != 2);
        Assert.Equal(successor, State.Shards[CalmCluster.Shard].LeaderNode);
    }

    private static StartMigration Move(MoveKind kind, int from, int to) =>
        new(kind, CalmCluster.Shard, from, to, "test", 1);

    private long SentBy(int node) => _calm.Cluster.Node(node).Core!.Hosts.Of(CalmCluster.Shard).Snapshots.SentBytes;

    private void Lead(int node)
    {
        _calm.WaitUntil(() => State.Shards[CalmCluster.Shard].LeaderNode != 0);
        if (State.Shards[CalmCluster.Shard].LeaderNode is var leader && leader != node)
            AwaitEnd(Propose(Move(MoveKind.LeaderTransfer, leader, node)));
        _calm.WaitUntil(() => State.Shards[CalmCluster.Shard].LeaderNode == node);
    }

    /// <summary>Node 2 never fails here, although the controller may.</summary>
    private void AwaitEnd(long id)
    {
        var meta = _calm.Cluster.Node(2).Core!.Meta;
        _calm.WaitUntil(() => meta.State.Migrations.GetValueOrDefault(id)?.Stage
            is MigrationStage.Done or MigrationStage.Failed);
        Assert.True(meta.State.Migrations[id].Stage == MigrationStage.Done, meta.State.Migrations[id].Error);
    }

    private long Propose(MetaCommand command)
    {
        MetaResult? result = null;
        Controller.OnLoop(core => core.Meta.Propose(command, answer => result = answer));
        for (var deadline = _calm.World.NowMicros + 5_000_000; result is null; _calm.Run(100))
            Assert.True(_calm.World.NowMicros < deadline, $"{command} was not answered");
        Assert.True(result.Ok, result.Error);
        return result.Id;
    }
}
