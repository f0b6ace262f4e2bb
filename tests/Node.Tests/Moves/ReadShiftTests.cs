using ShardStore.Node.Control.Migration;
using ShardStore.Node.Coordination.Cluster;

namespace ShardStore.Node.Tests.Moves;

/// <summary>How reads turn to the destination of a move, and back.</summary>
public sealed class ReadShiftTests
{
    private const long Step = 1_000_000;
    private readonly ReadShift _reads = new(new MigrationTiming());

    [Fact]
    public void Where_nobody_reads_there_is_nothing_to_wait_for()
    {
        Assert.Null(_reads.Look(0, 5, readsPerSecond: 0));
        Assert.True(_reads.IsDone);
    }

    [Fact]
    public void A_destination_that_answers_well_takes_all_reads_at_once_and_is_watched_for_a_step()
    {
        Assert.Equal(100, _reads.Look(0, 5, 10));
        Assert.Null(_reads.Look(Step - 1, 5, 10));
        Assert.False(_reads.IsDone);
        Assert.Null(_reads.Look(Step, 5, 0));
        Assert.True(_reads.IsDone);
    }

    [Theory]
    [InlineData(100.0)]
    [InlineData(null)]
    public void A_busy_or_unknown_destination_takes_growing_shares(double? msP99)
    {
        int?[] given = [.. Enumerable.Range(0, 5).Select(step => _reads.Look(step * Step, msP99, 10))];
        Assert.Equal([5, 25, 50, 100, null], given);
        Assert.True(_reads.IsDone);
    }

    [Fact]
    public void A_distant_destination_may_take_a_round_trip_longer()
    {
        Assert.Equal(100, _reads.Look(0, 310, 10, roundTripMs: 300));
        Assert.Null(_reads.Look(Step, 540, 10, roundTripMs: 300));
        Assert.True(_reads.IsDone);
    }

    [Fact]
    public void A_destination_that_suffers_gives_the_reads_back_and_is_tried_again()
    {
        Assert.Equal(100, _reads.Look(0, 5, 10));
        Assert.Equal(0, _reads.Look(Step, 251, 10));
        Assert.Null(_reads.Look(Step + 1, 5, 10));
        Assert.Equal(5, _reads.Look(2 * Step, 251, 10));
        Assert.Equal(0, _reads.Look(3 * Step, 251, 10));
        Assert.False(_reads.IsDone);
    }
}
