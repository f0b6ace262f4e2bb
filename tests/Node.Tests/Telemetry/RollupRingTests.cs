using ShardStore.Node.Shards.Telemetry;
using ShardStore.Tests;

namespace ShardStore.Node.Tests.Telemetry;

public sealed class RollupRingTests
{
    /// <summary>Thousands of series take the same step in one turn of a loop.</summary>
    [Fact]
    public void No_step_of_a_series_allocates_more_than_a_kilobyte()
    {
        var code = LoadCode.Of(1);
        RollupRing[] rings = [.. Enumerable.Range(0, 3).Select(_ => new RollupRing(RollupLevel.StepBucketsMax))];
        for (var bucket = 0; bucket < RollupLevel.StepBucketsMax; bucket++)
            Assert.InRange(rings.Min(ring => Allocation.Once(() => ring.Put(bucket, code))), 0, 1_024);
    }

    [Fact]
    public void A_ring_holds_the_first_value_of_each_of_its_newest_buckets_in_whatever_order_they_come()
    {
        const int bucketsMax = 600;
        var (ring, random) = (new RollupRing(bucketsMax), new Random(1));
        var held = new Dictionary<long, LoadCode>();
        var newest = 10_000L;
        ring.Put(newest, held[newest] = LoadCode.Of(1));
        for (var turn = 1; turn <= 5_000; turn++)
        {
            var bucket = newest + (turn % 200 == 0 ? random.Next(900) : random.Next(-700, 40));
            newest = Math.Max(newest, bucket);
            var code = LoadCode.Of(turn);
            Assert.Equal(bucket > newest - bucketsMax && held.TryAdd(bucket, code), ring.Put(bucket, code));
            var asked = newest + random.Next(-700, 40);
            Assert.Equal(asked > newest - bucketsMax ? held.GetValueOrDefault(asked) : LoadCode.None, ring.At(asked));
        }
    }
}
