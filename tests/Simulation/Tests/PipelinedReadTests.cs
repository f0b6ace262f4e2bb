using ShardStore.Node.Shards.Requests;
using Xunit;

namespace ShardStore.Simulation.Tests;

public sealed class PipelinedReadTests
{
    private readonly CalmCluster _calm = new();

    [Fact]
    public void Reads_behind_a_write_never_go_back_to_an_older_value()
    {
        var (reader, writer) = (Connect(), Connect());
        List<string[]> replies = [];
        for (var round = 0; round < 20; round++)
        {
            reader.Send("SET b 1");
            for (var i = 0; i < 100; i++)
            {
                writer.Send("APPEND {b}growing x");
                replies.Add(reader.Send("STRLEN {b}growing"));
                _calm.Run(_calm.World.Between(100, 1_000));
            }
            _calm.WaitUntil(() => reader.IsIdle && writer.IsIdle);
        }
        var lengths = replies.ConvertAll(reply => int.Parse(reply[0][1..], provider: null));
        Assert.Equal(lengths.Order(), lengths);
        Assert.InRange(lengths[^1], 1_900, 2_000);
    }

    [Fact]
    public void A_read_does_not_overtake_one_that_finds_an_expired_key()
    {
        var (reader, writer) = (Connect(), Connect());
        for (var round = 0; round < 20; round++)
        {
            writer.Send("SET b 1 PX 1");
            _calm.WaitUntil(() => writer.IsIdle);
            writer.Send($"SET {{b}}{round} 1");
            var replies = reader.Send($"EXISTS b {{b}}{round}", $"EXISTS {{b}}{round}");
            _calm.WaitUntil(() => reader.IsIdle && writer.IsIdle);
            Assert.NotEqual([":1", ":0"], replies);
        }
    }

    [Theory]
    [InlineData("SET b old", "GET b", "SET b new", "old")]
    [InlineData("RPUSH b old", "LLEN b", "RPUSH b new", ":1")]
    [InlineData("SET b old", "DBSIZE", "DEL b", ":1")]
    public void A_read_that_waits_for_its_shard_does_not_see_the_write_behind_it(
        string setUp, string read, string write, string expected)
    {
        var client = Connect();
        client.Send(setUp);
        _calm.World.Events.RunUntil(_calm.World.NowMicros + 1_000_000, () => client.IsIdle);
        var (group, leader) = (_calm.Leader!, _calm.NodeOf(_calm.Leader!));
        // The connection cannot answer the read itself, because its first attempt finds the key on disk.
        var attempts = 0;
        (leader.Stores!.IsOnDisk, leader.Stores.IsPartlyOnDisk) = (() => attempts++ == 0, () => false);
        var hasWaited = false;
        // The shard is busy in the turn that accepts the pipeline.
        leader.OnLoopOf(CalmCluster.Shard, _ =>
        {
            group.Applier.RunInBackground(() => { }, _ => { });
            _calm.World.Events.After(0, () =>
            {
                hasWaited = leader.Core!.Loops.SelectMany(loop => loop.Requests.Shards)
                    .Any(shard => shard.WaitingFor(WaitReason.ReadIndex).Count > 0);
                leader.Pause(250_000);
            });
            // Otherwise, a heartbeat could confirm the leader before the read is examined again.
            _calm.Cluster.Network.Mute.Add((leader.Number, group.Id));
            _calm.World.Events.After(280_000, _calm.Cluster.Network.Mute.Clear);
        });
        var replies = client.Send(read, write);
        _calm.WaitUntil(() => client.IsIdle);
        Assert.True(hasWaited);
        Assert.Equal(expected, replies[0]);
        Assert.DoesNotMatch("^-", replies[1]);
    }

    [Fact]
    public void A_repeated_read_that_follows_its_shard_precedes_a_later_write_to_another_slot()
    {
        var (group, previous) = (_calm.Leader!, _calm.NodeOf(_calm.Leader!));
        var next = _calm.Cluster.Node((previous.Number % 3) + 1);
        var client = Connect();
        client.Send("HELLO 3", "CLIENT MAINT_NOTIFICATIONS ON", "SET b old", "SET c old");
        _calm.WaitUntil(() => client.IsIdle);
        previous.OnLoopOf(CalmCluster.Shard, host =>
        {
            group.Raft.TransferLeadership(next.Group(CalmCluster.Shard)!.Raft.Self, host.NowMicros);
            host.MarkDirty(group);
        });
        _calm.WaitUntil(() => group.LeaderNode == next.Number && _calm.Leader is not null);

        _calm.Cluster.Network.Block(next.Number, previous.Number);
        var replies = client.Send("GET b", "SET c new");
        _calm.Run(50_000);
        var observer = Connect();
        var seen = observer.Send("GET c", "SET b late");
        _calm.WaitUntil(() => observer.IsIdle);
        _calm.Cluster.Network.Break(next.Number, previous.Number);
        _calm.Cluster.Network.Unblock(next.Number, previous.Number);
        _calm.WaitUntil(() => client.IsIdle);

        Assert.Equal("late", replies[0]);
        Assert.DoesNotMatch("^-", replies[1]);
        Assert.Equal("old", seen[0]);
    }

    [Fact]
    public void A_client_that_never_pauses_returns_to_reads_without_the_log()
    {
        var reader = Connect();
        reader.Send("SET b 1");
        ReadForOneSecond();
        var index = _calm.Leader!.Raft.LastIndex;
        ReadForOneSecond();
        Assert.Equal(index, _calm.Leader.Raft.LastIndex);
        _calm.WaitUntil(() => reader.IsIdle);

        void ReadForOneSecond()
        {
            for (var i = 0; i < 2_000; i++)
            {
                reader.Send("GET b");
                _calm.Run(500);
            }
        }
    }

    private ShardConnection Connect() => new(_calm.NodeOf(_calm.Leader!));
}
