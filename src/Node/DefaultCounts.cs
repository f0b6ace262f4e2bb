namespace ShardStore.Node;

/// <summary>Limits the default numbers of loops and shards by the memory, because a small container without a CPU limit
/// sees all cores of its host.</summary>
public static class DefaultCounts
{
    private const long HeapBytesPerLoop = 64L << 20;

    /// <summary>An eighth of this cannot be evicted while the shard is being written.</summary>
    private const int MemoryMbPerReplica = 4;

    public static int LoopsMax(long heapBytes) =>
        (int)Math.Clamp(heapBytes / HeapBytesPerLoop, 1, NodeOptions.LoopsMax);

    public static int Shards(int nodes, int loops, int replicas, int memoryMb)
    {
        var affordable = memoryMb / MemoryMbPerReplica / Math.Clamp(nodes, 1, replicas);
        return Math.Clamp(nodes * Math.Clamp(affordable, 1, loops), 1, NodeOptions.ShardsMax);
    }
}
