using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Tests.Moves;

/// <summary>How copies make room for clients.</summary>
public sealed class TransferPaceTests
{
    private const double Fast = 100e6;
    private readonly TransferPace _pace = new();

    [Fact]
    public void Without_clients_nothing_is_held_back()
    {
        _pace.Learn([new NodeLatency(1, 0)]);
        _pace.Adapt([new NodeLatency(1, 0), new NodeLatency(2, 0)], Fast);
        Assert.Equal(double.PositiveInfinity, _pace.BytesPerSecond);
    }

    [Fact]
    public void With_clients_it_begins_slowly_and_doubles_until_they_suffer()
    {
        _pace.Learn([new NodeLatency(1, 5_000)]);
        Assert.Equal(TransferPace.BytesPerSecondFirst, _pace.BytesPerSecond);
        _pace.Adapt([new NodeLatency(1, 5_900)], Fast);
        _pace.Adapt([new NodeLatency(1, 5_900)], Fast);
        Assert.Equal(4 * TransferPace.BytesPerSecondFirst, _pace.BytesPerSecond);
        _pace.Adapt([new NodeLatency(1, 6_100)], Fast);
        Assert.Equal(2 * TransferPace.BytesPerSecondFirst, _pace.BytesPerSecond);
        _pace.Adapt([new NodeLatency(1, 5_000)], Fast);
        Assert.Equal(2.5 * TransferPace.BytesPerSecondFirst, _pace.BytesPerSecond);
    }

    [Fact]
    public void The_receiver_s_clients_count_too_and_there_is_a_least_rate()
    {
        _pace.Learn([new NodeLatency(1, 5_000), new NodeLatency(2, 50_000)]);
        for (var second = 0; second < 10; second++)
            _pace.Adapt([new NodeLatency(1, 5_000), new NodeLatency(2, 70_000)], Fast);
        Assert.Equal(TransferPace.BytesPerSecondMin, _pace.BytesPerSecond);
        _pace.Adapt([new NodeLatency(1, 5_000), new NodeLatency(2, 50_000)], Fast);
        Assert.True(_pace.BytesPerSecond > TransferPace.BytesPerSecondMin);
    }
}
