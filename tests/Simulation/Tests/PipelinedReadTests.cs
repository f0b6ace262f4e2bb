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
            reader.Send("SET own 1");
            for (var i = 0; i < 100; i++)
            {
                writer.Send("APPEND growing x");
                replies.Add(reader.Send("STRLEN growing"));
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
            writer.Send("SET expiring 1 PX 1");
            _calm.WaitUntil(() => writer.IsIdle);
            writer.Send($"SET k{round} 1");
            var replies = reader.Send($"EXISTS expiring k{round}", $"EXISTS k{round}");
            _calm.WaitUntil(() => reader.IsIdle && writer.IsIdle);
            Assert.NotEqual([":1", ":0"], replies);
        }
    }

    [Fact]
    public void A_client_that_never_pauses_returns_to_reads_under_the_lease()
    {
        var reader = Connect();
        reader.Send("SET own 1");
        ReadForOneSecond();
        var index = _calm.Leader!.Raft.LastIndex;
        ReadForOneSecond();
        Assert.Equal((index, false), (_calm.Leader.Raft.LastIndex, reader.MustDrain));

        void ReadForOneSecond()
        {
            for (var i = 0; i < 2_000; i++)
            {
                if (!reader.MustDrain)
                    reader.Send("GET own");
                _calm.Run(500);
            }
        }
    }

    private ShardConnection Connect() => new(_calm.NodeOf(_calm.Leader!));
}
