using ShardStore.Node.Shards.Replication;
using ShardStore.Raft;
using ShardStore.Resp;
using ShardStore.Simulation.Clients;
using ShardStore.Simulation.Nodes;
using Xunit;

namespace ShardStore.Simulation.Tests;

public sealed class HibernationTests
{
    private const long ElectionMicros = ClusterShape.ElectionMs * 1000L;
    private const string KeyOfShard = "b";

    // The shard has a loop of its own, because the metadata group never sleeps.
    private readonly CalmCluster _calm = new(loops: 3);
    private readonly ReplicaGroup _leader;
    private readonly Term _term;

    public HibernationTests()
    {
        _calm.WaitUntil(() => AreAllAsleep);
        _leader = _calm.Leader!;
        _term = _leader.Raft.Term;
    }

    private SimulatedNode Node => _calm.NodeOf(_leader);

    private IEnumerable<ReplicaGroup> Replicas =>
        _calm.Cluster.Alive.Select(node => node.Group(CalmCluster.Shard)).OfType<ReplicaGroup>();

    private SimulatedNode Follower => _calm.NodeOf(Replicas.First(group => group != _leader));

    private bool AreAllAsleep => Replicas.All(group => group.Raft.IsAsleep);

    private bool HasNewLeader => Replicas.Any(group => group != _leader && group.IsReadyLeader);

    [Fact]
    public void An_idle_shard_stays_asleep_and_its_loop_rarely_ticks()
    {
        var host = Node.Core!.Hosts.Of(_leader.Id);
        var ticks = 0;
        host.Ticked += _ => ticks++;
        for (var look = 0; look < 100; look++)
        {
            _calm.Run(100_000);
            Assert.True(AreAllAsleep);
        }

        // A loop with a group that is awake ticks 1,000 times in these ten seconds.
        Assert.InRange(ticks, 100, 300);
        Assert.All(_calm.Cluster.Nodes, node => Assert.False(node.Group(0)!.Raft.IsAsleep));
    }

    [Fact]
    public void A_write_that_waits_for_a_lock_continues_on_time_although_its_shard_is_asleep()
    {
        var locks = Node.Core!.Loops.SelectMany(loop => loop.Requests.Shards)
            .Single(each => each.Group == _leader).Locks;
        var connection = new ShardConnection(Node);
        locks.PauseWrites();
        var replies = connection.Send($"set {KeyOfShard} 1");
        _calm.Run(1_000_000);
        for (; locks.IsPaused; _calm.Run(50_000))
            Assert.True(AreAllAsleep && _leader.IsTicked && !connection.IsIdle);

        _calm.Run(200_000);
        Assert.Equal("+OK", replies[0]);
    }

    [Fact]
    public void Reads_wake_a_shard_without_a_log_entry_and_keep_it_awake()
    {
        var last = _leader.Raft.LastIndex;
        Assert.False(Call("GET", KeyOfShard).IsError);
        _calm.WaitUntil(() => !_leader.Raft.IsAsleep);
        for (var read = 0; read < 100; read++)
        {
            Assert.False(Call("GET", KeyOfShard).IsError);
            _calm.Run(10_000);
            Assert.False(_leader.Raft.IsAsleep);
        }
        Assert.Equal(last, _leader.Raft.LastIndex);
    }

    [Fact]
    public void A_key_of_a_sleeping_shard_expires_on_time()
    {
        Assert.False(Call("SET", KeyOfShard, "v", "PX", "3000").IsError);
        var written = _calm.World.NowMicros;
        _calm.WaitUntil(() => AreAllAsleep);
        Assert.Equal(1, _leader.Machine.Store.KeyCount);
        _calm.WaitUntil(() => _leader.Machine.Store.KeyCount == 0);
        Assert.InRange(_calm.World.NowMicros - written, 2_800_000, 3_300_000);
    }

    [Theory]
    [InlineData("crash", 1)]
    [InlineData("pause", 2)]
    [InlineData("partition", 2)]
    public void A_lost_leader_is_replaced_as_soon_as_if_the_shard_were_awake(string fault, int electionTimeouts)
    {
        var failed = _calm.World.NowMicros;
        if (fault == "crash")
            Node.Crash(losesPower: false, "test");
        else if (fault == "pause")
            Node.Pause(20 * ElectionMicros);
        else
            Isolate(Node);

        _calm.WaitUntil(() => HasNewLeader);

        Assert.InRange(_calm.World.NowMicros - failed, 0, (electionTimeouts * ElectionMicros) + 100_000);
    }

    [Fact]
    public void A_leader_that_hangs_on_a_healthy_node_is_replaced()
    {
        _calm.Cluster.Network.Mute.Add((Node.Number, _leader.Id));
        _calm.WaitUntil(() => HasNewLeader);
        Assert.Contains(Replicas, group => group.Raft.Term > _term);
    }

    [Fact]
    public void A_follower_that_restarts_causes_no_election()
    {
        var follower = Follower;
        follower.Crash(losesPower: false, "test");
        follower.Start();
        _calm.Run(10 * ElectionMicros);
        _calm.WaitUntil(() => AreAllAsleep);
        Assert.All(Replicas, group => Assert.Equal(_term, group.Raft.Term));
    }

    [Fact]
    public void A_follower_that_cannot_reach_the_leader_causes_no_election()
    {
        _calm.Cluster.Network.Block(Node.Number, Follower.Number);
        _calm.Cluster.Network.Block(Follower.Number, Node.Number);
        _calm.Run(20 * ElectionMicros);
        Assert.All(Replicas, group => Assert.Equal(_term, group.Raft.Term));
    }

    private void Isolate(SimulatedNode node)
    {
        foreach (var other in _calm.Cluster.Nodes.Where(other => other != node))
        {
            _calm.Cluster.Network.Block(node.Number, other.Number);
            _calm.Cluster.Network.Block(other.Number, node.Number);
        }
    }

    private RespReply Call(params string[] words)
    {
        RespReply? reply = null;
        new ClientConnection(Node, isStandalone: false).Send(words, answer => reply = answer);
        _calm.WaitUntil(() => reply is not null);
        return reply!.Value;
    }
}
