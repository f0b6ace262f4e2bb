namespace ShardStore.Storage;

/// <summary>What a reader can say of a key.</summary>
public enum StoreRead
{
    Found,

    /// <summary>There was no such record at some moment of the read.</summary>
    Missing,

    /// <summary>The record lies on disk, or more than <see cref="StoreLimits.QuickValueBytesMax"/> of it is wanted, and
    /// the caller may not wait.</summary>
    Slow,

    /// <summary>The record was written, moved or damaged meanwhile, or the store was cleared or disposed: only its own
    /// thread can tell.</summary>
    Unsure,
}

/// <summary>A second way into a store, for one other thread at a time, while the store's own thread writes, takes
/// checkpoints, clears and disposes. What is found was written at some time and whole, but a moment later the store may
/// hold something else: whether the answer still counts is for the caller to know.</summary>
public interface IStoreReader : IDisposable
{
    /// <summary>The store was cleared or disposed: this reader will be <see cref="StoreRead.Unsure"/> for
    /// ever.</summary>
    bool IsClosed { get; }

    /// <summary>Never blocks unless <paramref name="mayWait"/>. What <paramref name="into"/> holds counts only after
    /// <see cref="StoreRead.Found"/>.</summary>
    StoreRead TryRead(KeySpace space, ReadOnlySpan<byte> key, RecordBuffer into, bool mayWait);

    /// <summary>Whether <see cref="TryRead"/> would be <see cref="StoreRead.Slow"/>.</summary>
    bool IsSlow(KeySpace space, ReadOnlySpan<byte> key);

    /// <summary>Whether looking up the key would have to wait for the disk. Never blocks.</summary>
    bool IsOnDisk(KeySpace space, ReadOnlySpan<byte> key);

    /// <summary>Waits for the disk to bring the key's record into the read cache, where it stays for a while. Errors
    /// are left to whoever reads the key next.</summary>
    void Prefetch(KeySpace space, ReadOnlySpan<byte> key);

    /// <summary>Asks the disk for what <see cref="Prefetch"/> will read, so that one thread can wait for many keys.
    /// </summary>
    void BeginPrefetch(KeySpace space, ReadOnlySpan<byte> key)
    {
    }

    /// <inheritdoc cref="IKeyValueStore.PrefetchIndex"/>
    long PrefetchIndex(KeySpace space, ReadOnlySpan<byte> key) => 0;

    /// <summary>Starts to load a record into the processor's cache, given the result of <see cref="PrefetchIndex"/>.
    /// </summary>
    void PrefetchRecord(long key)
    {
    }
}
