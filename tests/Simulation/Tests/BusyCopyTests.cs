using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Replication;
using ShardStore.Simulation.Nodes;
using Xunit;

namespace ShardStore.Simulation.Tests;

/// <summary>Copies during which the clients write many times the log that a leader normally keeps. Node 2 leads the
/// shard, and node 4 has no replica of it.</summary>
public sealed class BusyCopyTests
{
    private const int Link = 64 << 10;
    private const int ValueBytes = 16 << 10;
    private const int Keys = 64;
    private const int ShardBytes = Keys * ValueBytes;

    private readonly Random _random = new(1);
    private CalmCluster _calm = null!;
    private ShardConnection _client = null!;
    private string[] _replies = [];
    private long _writtenBytes;
    private bool _wasThrottled;

    private SimulatedNode Leader => _calm.Cluster.Node(2);

    private ReplicaHost Host => Leader.Core!.Hosts.Of(CalmCluster.Shard);

    private MigrationRecord Move => Leader.Core!.Meta.State.Migrations.Values.Last();

    private CatchUpStatus? Status => Host.Lagging.Find(_calm.Leader!, new(Move.ToReplica))?.Status;

    [Theory]
    [InlineData("aaaa", "none")]
    [InlineData("aaaa", "connection")]
    [InlineData("aaaa", "restart")]
    [InlineData("abca", "restart")]
    public void A_move_sends_everything_once_and_keeps_to_the_policy(string zones, string interruption)
    {
        Fill(zones);
        StartMove();
        Write(Link / 3, until: () => Status?.Progress > ShardBytes * 2 / 3);
        if (interruption == "connection")
            _calm.Cluster.Network.Break(2, 4);
        if (interruption == "restart")
        {
            _calm.Cluster.Node(4).Crash(losesPower: true, "test");
            _calm.Cluster.Node(4).Start();
        }
        Write(Link / 3, until: () => Move.IsOver);
        AssertDone();
        Assert.InRange(_writtenBytes, 4 * Host.Options.LogHeldBytes, long.MaxValue);
        Assert.InRange(Move.WireBytes, ShardBytes + (_writtenBytes / 2), (1.3 * ShardBytes) + _writtenBytes);
        Assert.InRange(1000 * Move.WireBytes / (Move.EndedMs - Move.StartedMs), Link / 2, 1.2 * Link);
        Assert.False(_wasThrottled);
    }

    [Fact]
    public void Only_the_compressed_size_of_the_writes_counts()
    {
        Fill();
        StartMove();
        Write(Link * 5 / 4, until: () => Move.IsOver, compresses: true);
        AssertDone();
        Assert.InRange(Move.WireBytes, ShardBytes, 1.1 * ShardBytes);
    }

    [Theory]
    [InlineData(1.15)]
    [InlineData(4)]
    public void A_move_that_the_writes_outpace_ends_with_both_rates(double factor)
    {
        Fill();
        StartMove();
        Write((int)(factor * Link), until: () => Move.IsOver);
        Assert.Equal(MigrationStage.Failed, Move.Stage);
        Assert.Matches(@"written at 0\.\d+ MB/s and copied at 0\.\d+ MB/s, limited by the policy", Move.Error);
        _calm.WaitUntil(() => _calm.IsAtRest && !Host.Snapshots.Sending.Any());
    }

    [Fact]
    public void A_repair_slows_the_writers_down_instead()
    {
        Fill();
        _calm.Cluster.Node(3).Crash(losesPower: false, "test");
        StartMove();
        Write(3 * Link, until: () => Move.IsOver);
        Assert.True(Move.Stage == MigrationStage.Done, Move.Error);
        Assert.True(_wasThrottled);
        Assert.Null(_calm.Leader!.Throttle);
    }

    [Fact]
    public void A_follower_that_returns_far_behind_needs_one_checkpoint()
    {
        Fill();
        var (follower, last) = (_calm.Cluster.Node(3), _calm.Leader!.Raft.LastIndex.Value);
        follower.Crash(losesPower: false, "test");
        Write(Link / 2, until: () => _calm.Leader.Checkpoints.CutPosition > last + 1);
        follower.Start();
        Write(3 * Link, until: () => follower.Group(CalmCluster.Shard)?.Raft.AppliedIndex >= _calm.Leader.Raft.Commit);
        Assert.InRange(Host.Snapshots.SentBytes, ShardBytes, 1.3 * ShardBytes);
        _calm.WaitUntil(() => _calm.IsAtRest);
    }

    [Theory]
    [InlineData(false, null, 8.4)]
    [InlineData(false, 3600, 8.4)]
    [InlineData(false, 60, 20)]
    [InlineData(false, 5, 100)]
    [InlineData(true, null, 100)]
    public void A_copy_yields_to_clients_only_as_far_as_its_purpose_allows(bool repairs, int? seconds, double megabytes)
    {
        _calm = new CalmCluster();
        for (var second = 0; second < 2; second++)
            Host.Snapshots.Pace.Adapt([new(2, MicrosP99: 100_000)], TransferPace.BytesPerSecondMin);
        Host.Snapshots.PurposeOf = _ => new(default, IsRepair: false, Host.Clock.WallMs + (1000 * seconds));
        var replica = repairs ? _calm.Cluster.Node(3).Group(CalmCluster.Shard)!.Raft.Self : new(4);
        var allowance = new CopyAllowance(Host, Leader.Group(CalmCluster.Shard)!, replica);
        allowance.Update(bytesLeft: 1_000_000_000);
        Assert.Equal(megabytes, allowance.BytesPerSecond / 1e6, precision: 1);
    }

    private void Fill(string zones = "aaaa")
    {
        _calm = new CalmCluster(zones: zones);
        _calm.MoveLeader(CalmCluster.Shard, Leader);
        Propose(new SetPolicy($$"""{ "format": 1, "mode": "off", "limits": { "bytesPerSecondMax": {{Link}} } }"""));
        _client = new ShardConnection(Leader);
        _replies = _client.Send([.. Enumerable.Range(0, Keys).Select(key => Set(key, compresses: false))]);
        _calm.WaitUntil(() => _client.IsIdle && _calm.IsAtRest);
    }

    private string Set(int key, bool compresses)
    {
        var value = new byte[ValueBytes * 3 / 4];
        _random.NextBytes(compresses ? value.AsSpan(0, 8) : value);
        return $"set {{b}}{key} {Convert.ToBase64String(value)}";
    }

    private void StartMove()
    {
        Propose(new StartMigration(MoveKind.ReplicaMove, CalmCluster.Shard, 3, 4, "test", 1));
        _calm.WaitUntil(() => Leader.Core!.Meta.State.Migrations.Count > 0);
    }

    private void Write(int bytesPerSecond, Func<bool> until, bool compresses = false)
    {
        for (var deadline = _calm.World.NowMicros + 120_000_000; !until();)
        {
            Assert.True(_calm.World.NowMicros < deadline, "the copy has neither finished nor ended with a reason");
            if (_client.IsIdle)
            {
                Assert.All(_replies, reply => Assert.Equal("+OK", reply));
                _replies = _client.Send(Set(_random.Next(Keys), compresses));
                _writtenBytes += ValueBytes;
            }
            _calm.Run(1_000_000L * ValueBytes / bytesPerSecond);
            var leader = _calm.Leader!;
            _wasThrottled |= leader.Throttle is not null;
            Assert.InRange(leader.Checkpoints.Growth.BytesAfter(leader.Checkpoints.CutPosition), 0, 2.5 * ShardBytes);
        }
    }

    private void AssertDone()
    {
        Assert.True(Move.Stage == MigrationStage.Done, Move.Error);
        _calm.WaitUntil(() => _calm.IsAtRest);
    }

    private void Propose(MetaCommand command)
    {
        MetaResult? result = null;
        _calm.WaitUntil(() => _calm.Cluster.Nodes.Any(node => node.Core?.Meta.IsLeader == true));
        _calm.Cluster.Nodes.First(node => node.Core?.Meta.IsLeader == true)
            .OnLoop(core => core.Meta.Propose(command, answer => result = answer));
        _calm.WaitUntil(() => result is not null);
        Assert.True(result!.Ok, result.Error);
    }
}
