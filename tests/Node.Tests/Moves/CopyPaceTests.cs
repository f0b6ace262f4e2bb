using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Tests.Moves;

public sealed class CopyPaceTests
{
    private readonly CopyPace _pace = new();

    public CopyPaceTests() => _pace.Observe([new(1, 0), new(2, 1000), new(3, 1000)]);

    [Fact]
    public void The_clients_of_any_node_count()
    {
        Assert.True(_pace.HasClients);
        _pace.Observe([new(1, 0), new(2, 0)]);
        Assert.False(_pace.HasClients);
    }

    [Fact]
    public void Only_a_copy_without_a_deadline_slows_down_for_clients()
    {
        CopyForSixSeconds(slowNode: 2);
        Assert.Equal(TransferPace.BytesPerSecondMin, _pace.BytesPerSecond(hasDeadline: false));
        Assert.Equal(CopyPace.BytesPerSecondMax, _pace.BytesPerSecond(hasDeadline: true));
    }

    [Fact]
    public void A_slow_node_without_a_replica_does_not_slow_the_copy()
    {
        CopyForSixSeconds(slowNode: 3);
        Assert.Equal(CopyPace.BytesPerSecondMax, _pace.BytesPerSecond(hasDeadline: false));
    }

    private void CopyForSixSeconds(int slowNode)
    {
        for (var second = 0; second < 6; second++)
        {
            _pace.Add((long)_pace.BytesPerSecond(hasDeadline: false), [1, 2]);
            _pace.Observe([new(2, slowNode == 2 ? 50_000 : 1000), new(3, slowNode == 3 ? 50_000 : 1000)]);
        }
    }
}
