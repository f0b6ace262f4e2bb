using System.Collections.Immutable;

namespace ShardStore.Node.Shards.Telemetry;

/// <summary>A node's work for its own clients, per second; see <see cref="Balancer.EntryLoad"/>.</summary>
public readonly record struct EntryWork(float Requests, float Forwarded, float FollowerReads, float Transactions);

/// <summary>The totals of a node's standalone port since the node started.</summary>
public readonly record struct EntryCounts(long Requests, long Forwarded, long FollowerReads, long Transactions);

/// <summary>Measures the <see cref="EntryWork"/> of each sample. One thread.</summary>
public sealed class EntrySampler(Func<EntryCounts> read)
{
    private (EntryCounts Counts, long AtMs)? _last;
    private ImmutableArray<int> _ledBefore = [];

    /// <param name="sample">Has the demand of all the node's replicas.</param>
    /// <param name="led">The shards that the node leads, in ascending order.</param>
    public EntryWork Sample(NodeSample sample, ImmutableArray<int> led)
    {
        var (now, last, ledBefore) = (read(), _last, _ledBefore);
        (_last, _ledBefore) = ((now, sample.MonotonicMs), led);
        if (last is not var (before, beforeMs) || sample.MonotonicMs <= beforeMs)
            return default;
        // The reads of a shard whose leadership has just left were still served as the leader.
        var followerReads = sample.Demands
            .Where(demand => led.BinarySearch(demand.ShardId) < 0 && ledBefore.BinarySearch(demand.ShardId) < 0)
            .Sum(demand => demand.ReadsPerSecond);
        var standaloneReads = Rate(now.FollowerReads - before.FollowerReads);
        var clusterReads = Math.Max(0, followerReads - standaloneReads);
        return new EntryWork(
            Rate(now.Requests - before.Requests) + clusterReads, Rate(now.Forwarded - before.Forwarded),
            standaloneReads + clusterReads, Rate(now.Transactions - before.Transactions));

        float Rate(long count) => Math.Max(0, count) * 1000f / (sample.MonotonicMs - beforeMs);
    }
}
