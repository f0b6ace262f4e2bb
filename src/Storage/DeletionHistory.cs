using ShardStore.Storage.Files;

namespace ShardStore.Storage;

/// <summary>Remembers the versions that a shard's deleted keys had, so that WATCH can tell whether a missing key has
/// come and gone. It is replicated state: all replicas make the same calls, and every checkpoint contains it. It is not
/// kept in records, because each deletion would then cost a second write.
/// <para>Its memory is bounded, so it answers with an upper bound. It forgets the lowest versions first, which means
/// that only keys that were both written and deleted during a watch can cause a false alarm. That takes more than ten
/// thousand of them within <see cref="RecentMs"/>, or about a thousand during a longer watch.</para>
/// <code>version:8 recent-version:8 mark-version:8 mark-time:8 (floor:8 for each database) buckets</code></summary>
public sealed class DeletionHistory
{
    /// <summary>The table grows rather than forget a key that was written less than this long ago.</summary>
    public const long RecentMs = 30_000;

    // These take 25 and 400 KiB.
    private const int UsualBucketsMax = 128;
    private const int BucketsMax = 2048;

    private const int DatedBuckets = 256;

    // When keys were last deleted, by their hashes. Unlike the rest, this is not replicated state.
    private ulong[]? _deletedAt;
    private ulong _allDeletedAt;

    private ulong[] _floorOfDatabase = [];
    private VersionBuckets? _buckets;
    private ulong _version;

    // The version at the last mark, and at the one before it. Marks are at least RecentMs apart.
    private ulong _markVersion;
    private ulong _recentVersion;
    private long _markMs;

    /// <summary>Nothing is remembered or stored until <see cref="Start"/>, because older releases would not.</summary>
    public bool IsStarted => _buckets is not null;

    /// <summary>Every later write gets a higher version. Any thread may read it.</summary>
    public ulong Version => Volatile.Read(ref _version);

    public static uint HashOf(int database, ReadOnlySpan<byte> key)
    {
        // A CRC is linear, so similar keys would otherwise crowd into some of the buckets.
        ulong crc = Crc32C.Append(Crc32C.Append(Crc32C.Seed, (byte)database), key);
        return (uint)((crc * 0x9E37_79B9_7F4A_7C15) >> 32);
    }

    public void Start()
    {
        if (!IsStarted)
            (_buckets, _floorOfDatabase) = (new VersionBuckets(1), new ulong[Databases.CountMax]);
    }

    /// <summary>No deleted key of this name had a higher version.</summary>
    public ulong VersionOf(int database, ReadOnlySpan<byte> key) =>
        _buckets is null ? 0 : Math.Max(_floorOfDatabase[database], _buckets.VersionOf(HashOf(database, key)));

    /// <summary>The order of the calls affects what is forgotten.</summary>
    public void Add(uint hash, ulong version)
    {
        while (_buckets is { Count: var count } && !_buckets.TryAdd(
            hash, version, count < UsualBucketsMax ? 0 : count < BucketsMax ? _recentVersion : ulong.MaxValue))
            _buckets = new VersionBuckets(2 * count).Join(_buckets);
    }

    /// <summary>Counts every name of a database as deleted.</summary>
    public void AddAll(int database, ulong version)
    {
        if (IsStarted)
            _floorOfDatabase[database] = Math.Max(_floorOfDatabase[database], version);
    }

    /// <summary>A key that is missing now has been missing since this version at the latest.</summary>
    public ulong DeletedAt(int database, ReadOnlySpan<byte> key) =>
        Math.Max(_allDeletedAt, _deletedAt?[HashOf(database, key) % DatedBuckets] ?? 0);

    /// <summary>Takes the version of the command that has deleted a key from the store.</summary>
    public void Date(int database, ReadOnlySpan<byte> key, ulong version) =>
        (_deletedAt ??= new ulong[DatedBuckets])[HashOf(database, key) % DatedBuckets] = version;

    /// <summary>The same for a command that may have deleted any key.</summary>
    public void DateAll(ulong version) => _allDeletedAt = version;

    /// <summary>Must be called after each command, with its version and the time of the log.</summary>
    public void Advance(ulong version, long nowMs)
    {
        Volatile.Write(ref _version, version);
        if (_buckets is null || nowMs - _markMs < RecentMs)
            return;
        (_recentVersion, _markVersion, _markMs) = (_markVersion, version, nowMs);
        // A quarter of the places leaves room for an uneven distribution.
        int needed = 4 * _buckets.CountAbove(_recentVersion) / VersionBuckets.PlacesPerBucket;
        int count = _buckets.Count;
        while (count > UsualBucketsMax && count / 2 >= needed)
            count /= 2;
        if (count < _buckets.Count)
            _buckets = new VersionBuckets(count).Join(_buckets);
    }

    /// <summary>Replaces the content by that of the sealed parents of a split or merge.</summary>
    public void Inherit(IEnumerable<DeletionHistory> parents)
    {
        (_buckets, _floorOfDatabase, _version, _markVersion, _recentVersion, _markMs) = (null, [], 0, 0, 0, 0);
        foreach (DeletionHistory parent in parents.Where(static parent => parent.IsStarted))
        {
            Start();
            var (own, other) = (_buckets!, parent._buckets!);
            int count = Math.Max(own.Count, other.Count) * (_version == 0 ? 1 : 2);
            _buckets = new VersionBuckets(Math.Min(BucketsMax, count)).Join(own).Join(other);
            for (int database = 0; database < Databases.CountMax; database++)
                AddAll(database, parent._floorOfDatabase[database]);
            _version = Math.Max(_version, parent._version);
        }
        DateAll(_version);
    }

    /// <summary>Returns no bytes if the history has not been started.</summary>
    internal byte[] Write()
    {
        if (_buckets is null)
            return [];
        using MemoryStream bytes = new();
        using BinaryWriter writer = new(bytes);
        foreach (ulong number in (ulong[])[_version, _recentVersion, _markVersion, (ulong)_markMs, .. _floorOfDatabase])
            writer.Write(number);
        _buckets.Write(writer);
        return bytes.ToArray();
    }

    internal static DeletionHistory Read(string name, byte[] bytes)
    {
        if (bytes.Length == 0)
            return new DeletionHistory();
        using BinaryReader reader = new(new MemoryStream(bytes));
        try
        {
            ulong version = reader.ReadUInt64();
            return new DeletionHistory
            {
                _version = version,
                _allDeletedAt = version,
                _recentVersion = reader.ReadUInt64(),
                _markVersion = reader.ReadUInt64(),
                _markMs = reader.ReadInt64(),
                _floorOfDatabase = [.. Enumerable.Range(0, Databases.CountMax).Select(_ => reader.ReadUInt64())],
                _buckets = VersionBuckets.Read(reader, BucketsMax),
            };
        }
        catch (EndOfStreamException shorter)
        {
            throw new StorageCorruptException(name, 0, "a complete history of deletions", shorter);
        }
    }
}
