namespace ShardStore.Node;

/// <summary>Limits the default numbers of loops and shards by the memory, because a small container without a CPU limit
/// sees all cores of its host.</summary>
public static class DefaultCounts
{
    private const long HeapBytesPerLoop = 64L << 20;

    /// <summary>An eighth of this cannot be evicted while the shard is being written.</summary>
    private const int MemoryMbPerReplica = 4;

    /// <summary>With shards of this size, leader transfers can relieve a node without a split.</summary>
    private const int ShardsPerNode = 4;

    public static int LoopsMax(long heapBytes) =>
        (int)Math.Clamp(heapBytes / HeapBytesPerLoop, 1, NodeOptions.LoopsMax);

    public static int Shards(int nodes, int loops, int replicas, int memoryMb)
    {
        var affordable = memoryMb / MemoryMbPerReplica / Math.Clamp(nodes, 1, replicas);
        var wanted = Math.Max(loops, nodes > 1 ? ShardsPerNode : 1);
        return Math.Clamp(nodes * Math.Clamp(affordable, 1, wanted), 1, NodeOptions.ShardsMax);
    }
}
