namespace ShardStore.Node.Shards.Replication;

/// <summary>Limits the readers of a node to a sixteenth of its heap, because their number is the product of its shards
/// and its loops. Thread-safe.</summary>
public sealed class ReaderBudget(long heapBytes)
{
    /// <summary>A FASTER session, a latency histogram and the buffer for a small value.</summary>
    private const int ReaderBytes = 16 << 10;

    private long _free = heapBytes / 16 / ReaderBytes;

    public bool TryTake(int readers)
    {
        var free = Volatile.Read(ref _free);
        return free >= readers && Interlocked.CompareExchange(ref _free, free - readers, free) == free;
    }

    public void Return(int readers) => Interlocked.Add(ref _free, readers);
}
