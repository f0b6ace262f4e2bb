using ShardStore.Storage.Space;

namespace ShardStore.Storage;

/// <summary>The work that keeps a store's memory and disk usage in proportion to its live data. None of it changes the
/// store's content. Like the store itself, it is used by one thread at a time.</summary>
public interface IStoreMaintenance
{
    /// <summary>How much the store's files have grown since the last checkpoint began. Unit: bytes.</summary>
    long UncheckpointedBytes { get; }

    /// <summary>The part of the log that is only in memory, and that the store has claimed for its next checkpoint.
    /// Unit: bytes.</summary>
    long UnwrittenBytes => UncheckpointedBytes;

    /// <summary>The disk space that the next checkpoint frees. Unit: bytes.</summary>
    long ReclaimableBytes { get; }

    /// <summary>The store holds more than its share of the node's memory, and gives some back at each tick.</summary>
    bool IsEvicting { get; }

    /// <summary>From now on, the store claims its disk space there, and reclaims all that it can when space is scarce.
    /// Unlike the other members, it may be called from any thread.</summary>
    void UseAccount(IDiskAccount account)
    {
    }

    /// <summary>Adjusts the store to its share of the node's memory. This is quick, and must be called with a monotonic
    /// time: several times per second while the store is used or <see cref="IsEvicting"/>, otherwise every few seconds.
    /// </summary>
    /// <exception cref="IOException">A write in the background has failed, so the store cannot be used.</exception>
    void Tick(long nowMs);

    /// <summary>Whether <see cref="RunStep"/> has work to do. An idle store is compacted more thoroughly.</summary>
    bool HasWork(bool isIdle);

    /// <summary>Compacts, indexes or measures about one page of the log, which may have to be read from disk.
    /// Corruption is reported through <see cref="IKeyValueStore.Damage"/>.</summary>
    void RunStep(bool isIdle);

    /// <summary>Makes the index grow at once to the size that so many records need.</summary>
    void ExpectRecords(long records);

    /// <summary>Starts to write the log's full pages to disk, so that the next checkpoint need not. They stay in
    /// memory, but their records are no longer updated in place. It does nothing if many have been overwritten.
    /// </summary>
    void FlushFullPages();

    /// <summary>Starts to remove everything that has been deleted or overwritten so far from the store's files.
    /// </summary>
    void BeginPurge();

    /// <summary>Deletes the files that the purge has made unnecessary, and returns what it needs next.</summary>
    PurgeStage PollPurge();

    /// <summary>Rewrites about one page in the stage <see cref="PurgeStage.Rewriting"/>, and returns its size.
    /// Corruption is reported through <see cref="IKeyValueStore.Damage"/>.</summary>
    long RunPurgeStep();
}

public enum PurgeStage
{
    Done,
    Rewriting,
    AwaitsCheckpoint,

    /// <summary>A backup or a copy still reads the old files.</summary>
    AwaitsReaders,
}
