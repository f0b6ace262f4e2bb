namespace ShardStore.Storage;

/// <summary>Keys of clients and keys of our own live side by side in a shard's store. On disk: never
/// renumber.</summary>
public enum KeySpace : byte
{
    /// <summary>What clients see.</summary>
    User = 1,
    /// <summary>The session table that makes retried writes apply once, and the state of the shard itself.</summary>
    Session = 2,
    /// <summary>The pages of large collections.</summary>
    Page = 3,
    /// <summary>For each hash with expiring fields, an empty record that expires with the first of them.</summary>
    Deadline = 4,
    /// <summary>The elements of blocking pops that may not have reached their clients yet.</summary>
    Delivery = 5,
    /// <summary>Captured changes that may not have reached their streams yet.</summary>
    Outbox = 6,
    /// <summary>The first of the spaces that <see cref="Databases"/> assigns.</summary>
    Numbered = 16,
}

/// <summary>Finds records by their keys.</summary>
public interface IRecordReader
{
    /// <summary>False when the key does not exist; then <paramref name="into"/> is unchanged.</summary>
    bool TryRead(KeySpace space, ReadOnlySpan<byte> key, RecordBuffer into);
}

/// <summary>Changes records by their keys.</summary>
public interface IRecordWriter
{
    /// <summary>Inserts or replaces. <paramref name="sequence"/> is the version and <see cref="RecordTag"/>.
    /// </summary>
    void Put(KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence);

    /// <summary>False when there was nothing to delete.</summary>
    bool Delete(KeySpace space, ReadOnlySpan<byte> key, ulong sequence);
}

/// <summary>What a checkpoint stands for, in the words of the consensus layer, which alone reads it.</summary>
public sealed record CheckpointState(ulong AppliedIndex, ulong AppliedTerm, byte[] Configuration, long ClockMs);

/// <summary>Receives live records of a scan. Spans are valid during the call only.</summary>
public interface IRecordVisitor
{
    void Visit(KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence);

    /// <summary>Receives a record whose value the scan has not read.</summary>
    void VisitKey(KeySpace space, ReadOnlySpan<byte> key, int valueBytes, long expireAtMs, ulong sequence) =>
        Visit(space, key, [], expireAtMs, sequence);
}

/// <summary>One shard replica's data: the state behind its Raft group. Used by one thread, the group's, except that a
/// checkpoint's files are written and read in the background and that readers are for others. It never reads a clock
/// and never expires anything by itself. Damaged data throws <see cref="StorageCorruptException"/>; other I/O errors
/// throw IOException.</summary>
public interface IKeyValueStore : IRecordReader, IRecordWriter, IDisposable
{
    /// <summary>A way in for another thread, until the next <see cref="Clear"/> or the store's end.</summary>
    IStoreReader OpenReader();

    /// <summary>Puts a client's key. Returns true if that replaced a record with a <see cref="RecordTag"/>, which is
    /// then in <paramref name="tagged"/>. A tagged record must be short enough to have no parts.</summary>
    bool Exchange(in RecordStamp stamp, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, RecordBuffer tagged)
    {
        bool wasTagged = TryRead(stamp.Space, key, tagged) && RecordTag.Of(tagged.Sequence) != 0;
        Put(stamp.Space, key, value, stamp.ExpireAtMs, stamp.Sequence);
        return wasTagged;
    }

    /// <summary>The length of a record's value, or null if there is none. A large value is not read.</summary>
    int? LengthOf(KeySpace space, ReadOnlySpan<byte> key)
    {
        RecordBuffer record = new();
        return TryRead(space, key, record) ? record.Length : null;
    }

    /// <summary>A hint that a client's key is about to be used. It accepts any bytes and never reads the disk. The
    /// result stands for the key in <see cref="PrefetchRecords"/>.</summary>
    long PrefetchIndex(KeySpace space, ReadOnlySpan<byte> key) => 0;

    /// <summary>Starts to load the records that are in memory into the processor's cache.</summary>
    void PrefetchRecords(ReadOnlySpan<long> keys)
    {
    }

    /// <summary>Deletes all records except those of <see cref="KeySpace.Session"/>.</summary>
    void Clear(ulong sequence);

    /// <summary>Has the effect of <see cref="Clear"/> on the records if they are so few that it is cheaper to delete
    /// them one by one. Readers and scans then remain valid.</summary>
    bool TryClearInPlace() => false;

    /// <summary>Exchanges the records of two different databases, and raises them to a version.</summary>
    void Swap(int one, int other, ulong version) => DatabaseScan.Swap(this, one, other, version);

    KeyCounts CountOf(int database) => DatabaseScan.Count(this, database);

    /// <summary>For each database, the bytes of its keys, of their values and of the pages that those own. Null means
    /// that the store has to measure them first, which its <see cref="Maintenance"/> then does. Any thread may call it.
    /// </summary>
    long[]? MeasureDatabases() => DatabaseScan.Measure(this);

    /// <summary>The store does not change it, but saves it with every checkpoint.</summary>
    DeletionHistory Deletions { get; }

    /// <summary>Live user keys of all databases, expired ones included until they are deleted.</summary>
    long KeyCount { get; }

    /// <summary>User keys that have an expiry.</summary>
    long ExpiringCount { get; }

    /// <summary>Sum of key and value bytes of all live records of all spaces.</summary>
    long LiveBytes { get; }

    /// <summary>Bytes of this store's files on disk.</summary>
    long DiskBytes { get; }

    /// <summary>Order-independent hash over all live records (space, key, value, expiry, sequence) of all spaces,
    /// kept up incrementally: equal on replicas that applied the same entries.</summary>
    ulong ContentHash { get; }

    /// <summary>The same hash computed anew by reading and checking every live record.</summary>
    ulong ComputeContentHash();

    /// <summary>The same, and the visitor receives the records as from a <see cref="Scan"/>.</summary>
    ulong ComputeContentHash(IRecordVisitor visitor)
    {
        for (ulong cursor = 0; (cursor = Scan(cursor, int.MaxValue, visitor)) != 0;)
        {
        }
        return ComputeContentHash();
    }

    /// <summary>Visits about <paramref name="recordsMax"/> records from <paramref name="cursor"/> (0 = start) and
    /// returns the next cursor, 0 at the end. A record that exists during the whole scan is visited at least once, but
    /// the scan may not end while the store is being written. Cursors mean nothing to another replica or after a
    /// restart.</summary>
    ulong Scan(ulong cursor, int recordsMax, IRecordVisitor visitor);

    /// <summary>Like <see cref="Scan"/>, but with the spaces and versions that the <see cref="ContentHash"/> covers,
    /// which a <see cref="Swap"/> need not change.</summary>
    ulong ScanStored(ulong cursor, int recordsMax, IRecordVisitor visitor) => Scan(cursor, recordsMax, visitor);

    /// <summary>Like <see cref="Scan"/>, but it ends regardless of writes, and it may call
    /// <see cref="IRecordVisitor.VisitKey"/> instead of reading a value.</summary>
    KeyCursor ScanKeys(KeyCursor cursor, int keysMax, IRecordVisitor visitor);

    /// <summary>Like <see cref="ScanKeys"/>, but with cursors of its own, and it may skip everything but the keys of
    /// one database.</summary>
    KeyCursor ScanSpace(KeySpace space, KeyCursor cursor, int keysMax, IRecordVisitor visitor) =>
        ScanKeys(cursor, keysMax, visitor);

    /// <summary>Visits about <paramref name="keysMax"/> records of one space, or all if it has no more, possibly with
    /// empty values. A record is found again until it is deleted. The cost does not depend on the other spaces.
    /// </summary>
    void FindKeys(KeySpace space, int keysMax, IRecordVisitor visitor) =>
        DatabaseScan.FindKeys(this, space, keysMax, visitor);

    /// <summary>No record of any key space expires before this time, although there may be none that expires at
    /// it. Unit: Unix milliseconds.</summary>
    long EarliestExpiryMs { get; }

    /// <summary>Visits up to <paramref name="keysMax"/> records that have expired by <paramref name="nowMs"/>, possibly
    /// with empty values. Returns true if it stopped early, because the work of one call is limited unless
    /// <paramref name="keysMax"/> is <see cref="int.MaxValue"/>. A record is found again until it is deleted.
    /// </summary>
    bool FindExpired(long nowMs, int keysMax, IRecordVisitor visitor);

    /// <summary>No read has to wait for the disk.</summary>
    bool IsInMemory { get; }

    /// <summary>Null if the store needs none.</summary>
    IStoreMaintenance? Maintenance { get; }

    /// <summary>Starts a checkpoint that holds exactly the writes made before this call. Writes may go on at once.
    /// One at a time: false while another is running.</summary>
    bool TryBeginCheckpoint(CheckpointState state);

    /// <summary>Called now and then by the owner. Returns the state of a checkpoint that has become durable since
    /// the last call (its log entries may then be compacted), else null. Throws <see cref="StorageCorruptException"/>
    /// when the checkpoint would have covered damaged bytes: then there is none, and the one before stands.</summary>
    CheckpointState? PollCheckpoint();

    /// <summary>Opens the newest durable checkpoint for streaming; its files stay until it is disposed. Null when
    /// there is none yet.</summary>
    ISnapshotSource? OpenSnapshot();

    /// <summary>Opens the newest durable checkpoint for reading it again. Unlike a snapshot, a scrub keeps no
    /// files, and skips what has been freed meanwhile.</summary>
    IScrub? OpenScrub();

    /// <summary>Damage that this store met by itself where it could go on without the damaged bytes; null when none.
    /// </summary>
    StorageCorruptException? Damage { get; }

    /// <summary>Not null if this is an <see cref="UnreadableStore"/>.</summary>
    StorageCorruptException? OpenFailure => null;
}

/// <summary>A durable checkpoint as numbered, self-checking chunks. Thread-safe: chunks may be read in the
/// background while the store is used.</summary>
public interface ISnapshotSource : IDisposable
{
    CheckpointState State { get; }
    ulong ContentHash { get; }

    /// <summary>Bytes before compression.</summary>
    long TotalBytes { get; }
    int ChunkCount { get; }

    /// <summary>Appends chunk <paramref name="number"/> (0-based), framed, CRC32C-protected, LZ4-compressed where
    /// that pays, to <paramref name="into"/>. Returns its bytes before compression.</summary>
    /// <exception cref="StorageCorruptException">The store's files are corrupt.</exception>
    int ReadChunk(int number, System.Buffers.IBufferWriter<byte> into);
}

/// <summary>Takes the chunks of an <see cref="ISnapshotSource"/>, in order of their numbers, into a new directory.
/// May be abandoned and resumed by another receiver on the same directory at <see cref="NextChunk"/>.</summary>
public interface ISnapshotReceiver : IDisposable
{
    int NextChunk { get; }

    /// <summary>Throws <see cref="StorageCorruptException"/> when the chunk is damaged or not the next.</summary>
    void WriteChunk(int number, ReadOnlySpan<byte> chunk);

    /// <summary>The most disk space that writing the chunk takes. Any thread.</summary>
    int DiskBytesOf(ReadOnlySpan<byte> chunk) => chunk.Length;

    /// <summary>Makes everything durable; afterwards the engine can open the directory.</summary>
    void Complete();
}

/// <summary>Makes, opens and deletes the stores of one node. The real one is FASTER; the simulator's is in memory
/// over the same file system as its log.</summary>
public interface IStoreEngine
{
    /// <summary>The share of the stores' memory that their indexes need, which cannot be evicted. It includes the
    /// larger table of each index that grows with a quarter more keys, so it may exceed 1. Any thread.</summary>
    double IndexShare => 0;

    /// <summary>An empty store in a directory that does not exist yet.</summary>
    IKeyValueStore Create(string directory);

    /// <summary>The same, but the store's tables are allocated by the thread that first writes to it.</summary>
    IKeyValueStore CreateLazily(string directory) => Create(directory);

    /// <summary>Opens the newest complete checkpoint; an existing directory without one gives an empty store and a
    /// null state.</summary>
    IKeyValueStore Open(string directory, out CheckpointState? state);

    bool Exists(string directory);

    /// <summary>Durable: after it returns the directory does not come back after a crash.</summary>
    void Delete(string directory);

    ISnapshotReceiver Receive(string directory);
}
