using ShardStore.Storage.Space;

namespace ShardStore.Node.Shards.Replication;

/// <summary>How full the disk of the data directory is. Some of it is kept back: for the log's votes, terms and
/// compaction, for checkpoints, which free the log behind them, and for entries that are already on their way.
/// </summary>
public interface IDiskSpace : IDiskAccount
{
    /// <summary>The last measurement, without regard to what writers have claimed.</summary>
    long FreeBytes => long.MaxValue;

    /// <summary>What can be written before new writes are refused.</summary>
    long SpareBytes => IsLow ? 0 : long.MaxValue;

    /// <summary>Entries that come to more wait for room before they reach the log. Where hardly anything is left only
    /// small ones go on, deletes and a new leader's first among them; where nothing is, none. Unit: bytes.</summary>
    long EntryBytesMax { get; }

    /// <summary>Measures the disk now, for a writer that is fast or cannot survive a failed write.</summary>
    void Refresh();

    /// <summary>What a client is told whose write is refused.</summary>
    string Refusal { get; }
}

/// <summary>A disk that never fills: where stores and logs are in memory.</summary>
public sealed class AmpleSpace : IDiskSpace
{
    public static readonly AmpleSpace Instance = new();

    private AmpleSpace()
    {
    }

    public bool IsLow => false;
    public long EntryBytesMax => long.MaxValue;
    public string Refusal => "";

    public bool HasRoomFor(long bytes, DiskUse use = DiskUse.Log) => true;

    public void Refresh()
    {
    }
}
