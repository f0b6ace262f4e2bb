using System.Numerics;
using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Node.Shards.Requests;

/// <summary>The limits that follow from the size of a heap, which the container or DOTNET_GCHeapHardLimit sets.
/// </summary>
public sealed class HeapLimits(long heapBytes)
{
    /// <summary>Every element, and every value that fits into a command, can be popped and written.</summary>
    private const int WriteBytesMin = 32 << 20;

    public static HeapLimits OfThisProcess { get; } = new(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);

    public long HeapBytes => heapBytes;

    public ReplyBudget Replies { get; } = new(Math.Max(heapBytes / 4, 4L * WriteBytesMin));

    /// <summary>What one write command may pop, sort or build, of which a replica holds a few copies. It is about a
    /// sixteenth of the heap. The margin keeps an inexact report of another node's heap from halving it.</summary>
    public int WriteBytesMax { get; } =
        1 << BitOperations.Log2((ulong)Math.Clamp(heapBytes / 15, WriteBytesMin, StoreLimits.ValueBytesMax));

    /// <summary>How many entries may be applied in the background at a time, and likewise how many reads may run
    /// there. Each of them may hold large values.</summary>
    public int LargeTasksMax { get; } = (int)Math.Clamp(heapBytes / (512 << 20), 2, 1024);
}
