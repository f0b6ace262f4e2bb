namespace ShardStore.Balancer;

/// <summary>
/// The storage that shards need and that nodes have, for evening out. The size of a shard in a full cache says little,
/// because eviction shrinks it until it fits. Such a shard counts with the size that it would have if all shards kept
/// their keys equally long, which is proportional to the data that it receives. When those sizes are even, all nodes
/// evict at the same rate for their maxmemory.
/// </summary>
internal static class StorageNeeds
{
    /// <summary>Evictions count fully if they replace all data within this time, and less if they are slower.</summary>
    private const double TurnoverSeconds = 6 * 3600;

    private const double NegligibleShare = 0.05;

    /// <summary>The bytes by shard, which add up to the real total, and whether they follow mostly from evictions.
    /// </summary>
    public static (double[] Bytes, bool AreEvictions) Of(ShardLoad[] shards)
    {
        double stored = 0, evicted = 0, received = 0;
        foreach (var shard in shards)
        {
            stored += shard.SizeBytes;
            evicted += shard.EvictedBytesPerSecond;
            received += Inflow(shard);
        }
        if (evicted <= 0 || stored <= 0)
            return (Array.ConvertAll(shards, shard => (double)shard.SizeBytes), false);
        var part = Math.Min(1, evicted * TurnoverSeconds / stored);
        return (
            Array.ConvertAll(shards, shard => double.Lerp(shard.SizeBytes, stored * Inflow(shard) / received, part)),
            part > 0.5);
    }

    /// <summary>The smaller of the node's disk and its maxmemory; infinite if neither is known.</summary>
    public static double RoomOf(NodeLoad node) => Math.Min(
        Known(node.Capacity.DiskBytes), Math.Min(Known(node.Capacity.MaxMemoryBytes), Known(node.CacheBytes)));

    /// <summary>Lowers a size below which data is not worth spreading, if that size is much for one of the nodes.
    /// </summary>
    public static double Negligible(double bytes, IEnumerable<NodeLoad> nodes) =>
        nodes.Select(node => NegligibleShare * RoomOf(node)).Append(bytes).Min();

    /// <summary>A shard on nodes that still have room grows instead of evicting.</summary>
    private static double Inflow(ShardLoad shard) =>
        shard.EvictedBytesPerSecond + Math.Max(0, shard.GrowthBytesPerSecond);

    private static double Known(double bytes) => bytes > 0 ? bytes : double.PositiveInfinity;
}
