using System.Buffers.Binary;
using System.Globalization;
using System.IO.Hashing;
using ShardStore.Storage;
using ShardStore.Storage.Files;

namespace ShardStore.Node.Control.Consensus;

/// <summary>Verifies the files of DotNext's log before DotNext opens them. DotNext itself reports only that some entry
/// is corrupt, and trusts the file that says where the log ends.
/// <para>"checkpoint" holds a version u32, the commit index and the last index. "metadata/N" has 64 bytes for each
/// index: term, length and address as i64, flags u32, an id u32, and the big-endian XXH3 of the payload and those 32
/// bytes. The payloads are in "data/N".</para></summary>
internal sealed class OrderLogCheck
{
    private const int CheckpointBytes = 20;
    private const uint CheckpointVersion = 1;
    private const int MetadataFileBytes = 4096;
    private const int SlotBytes = 64;
    private const int HeaderBytes = 32;
    private const byte ConfigurationFlag = 2;

    private readonly string _directory;
    private readonly Dictionary<string, byte[]> _files = [];
    private readonly List<StoredEntry> _entries = [];
    private long _commitIndex;
    private long _lastIndex;
    private bool _isEndKnown = true;

    /// <param name="directory">The log's directory.</param>
    /// <param name="snapshot">The entries up to the newest snapshot are not used any more.</param>
    public OrderLogCheck(string directory, (long Index, long Term) snapshot)
    {
        _directory = directory;
        ReadCheckpoint();
        // Index 0 is no entry, but DotNext reads its term.
        if (snapshot.Index == 0 && SlotOf(0).Bytes.AsSpan().ContainsAnyExcept((byte)0))
            Corruption ??= new StorageCorruptException(SlotOf(0).Path, 0, "zeros before the first entry");
        var last = new StoredEntry(snapshot.Index, snapshot.Term, 0, 0, IsConfiguration: false);
        // An installed snapshot leaves any later entries in place, even those of older terms.
        var intact = last with { Term = 0 };
        while (last.Index < _lastIndex && _isEndKnown)
        {
            _entries.Add(last = Read(last.Index + 1, intact));
            intact = last.Corruption is null ? last : intact;
            Corruption ??= last.Corruption;
            _isEndKnown = SlotOf(last.Index).Bytes.Length == SlotBytes;
        }
        while (last.Corruption is null && Read(last.Index + 1, last) is { Corruption: null } next)
            _entries.Add(last = next);
        if (_commitIndex > last.Index)
            RejectCheckpoint($"a commit index of at most {last.Index}, found {_commitIndex}");
    }

    /// <summary>The first corruption that was found.</summary>
    public StorageCorruptException? Corruption { get; private set; }

    private string CheckpointPath => Path.Combine(_directory, "checkpoint");

    /// <summary>Finds a command that follows all corrupt entries, and up to which the log is no longer needed.
    /// </summary>
    /// <param name="position">The metadata has all commands up to here.</param>
    /// <param name="membersVersion">The stored voters include all changes up to here.</param>
    public StoredEntry? FindCoveringEntry(long position, long membersVersion) => !_isEndKnown ? null
        : Unneeded(position, membersVersion).Skip(_entries.FindLastIndex(entry => entry.Corruption is not null) + 1)
            .FirstOrDefault(entry => entry.IsCommand);

    /// <summary>The last command up to which an intact log is no longer needed.</summary>
    public StoredEntry? FindLastCoveringEntry(long position, long membersVersion) =>
        Unneeded(position, membersVersion).LastOrDefault(entry => entry.IsCommand);

    public bool HasCommandUpTo(long position) => _entries.Exists(entry => entry.IsCommand && entry.Index <= position);

    /// <summary>Overwrites everything in "data" with zeros, except for the payloads of the entries that are in use.
    /// </summary>
    public void EraseUnused()
    {
        Invariant.Check(Corruption is null, "all entries of a log are known before the rest is erased");
        foreach (var path in FilesOf("data"))
        {
            var start = long.Parse(Path.GetFileName(path), CultureInfo.InvariantCulture) * OrderLog.DataFileBytes;
            var (bytes, at) = (Load(path), 0);
            foreach (var entry in _entries.Where(entry => entry.Length > 0))
            {
                Erase(path, bytes, at..OffsetOf(entry.Address));
                at = OffsetOf(entry.Address + entry.Length);
            }
            Erase(path, bytes, at..);

            int OffsetOf(long address) => (int)Math.Clamp(address - start, 0, bytes.Length);
        }
    }

    /// <summary>The two indexes have no checksum, so each is moved in its safe direction. Intact entries beyond the
    /// last index may have been acknowledged, and are kept. The commit index is lowered to what is known to be
    /// committed, and the leader raises it again.</summary>
    public void CorrectIndexes(long knownCommitted)
    {
        var last = _entries.Count > 0 ? _entries[^1].Index : _lastIndex;
        if (last <= _lastIndex && _commitIndex <= knownCommitted)
            return;
        var bytes = new byte[CheckpointBytes];
        BinaryPrimitives.WriteUInt32LittleEndian(bytes, CheckpointVersion);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(4), Math.Min(_commitIndex, knownCommitted));
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(12), last);
        if (last > _lastIndex)
            DurableFile.SyncTree(_directory);
        DurableFile.Overwrite(CheckpointPath, bytes);
    }

    /// <summary>Writes "data" and "metadata" to another directory, with each command replaced by a payload that is at
    /// least as long. The payloads of the entries that are not used any more become zeros.</summary>
    public void CopyTo(string target, Func<byte[], byte[]> replace)
    {
        if (Corruption is not null)
            throw Corruption;
        var (data, metadata) = (new Dictionary<string, byte[]>(), FilesOf("metadata").ToDictionary(path => path, Load));
        var address = _entries.FirstOrDefault()?.Address ?? 0;
        foreach (var entry in _entries)
        {
            var payload = PayloadOf(entry)!;
            payload = entry.IsCommand ? replace(payload) : payload;
            var (path, offset, _) = SlotOf(entry.Index);
            var slot = metadata[path].AsSpan(offset, SlotBytes);
            BinaryPrimitives.WriteInt64LittleEndian(slot[8..], payload.Length);
            BinaryPrimitives.WriteInt64LittleEndian(slot[16..], address);
            BinaryPrimitives.WriteUInt64BigEndian(slot[HeaderBytes..], HashOf(payload, slot[..HeaderBytes]));
            for (var rest = payload.AsSpan(); !rest.IsEmpty;)
            {
                var (number, at) = Math.DivRem(address, OrderLog.DataFileBytes);
                var count = (int)Math.Min(rest.Length, OrderLog.DataFileBytes - at);
                rest[..count].CopyTo(DataFile(PathOf("data", number)).AsSpan((int)at));
                rest = rest[count..];
                address += count;
            }
        }
        Array.ForEach(FilesOf("data"), path => DataFile(path));
        Directory.CreateDirectory(target);
        foreach (var (path, bytes) in metadata.Concat(data))
        {
            var copy = new FileInfo(Path.Combine(target, Path.GetRelativePath(_directory, path)));
            copy.Directory!.Create();
            File.WriteAllBytes(copy.FullName, bytes);
        }

        byte[] DataFile(string path) => data.GetValueOrDefault(path) ?? (data[path] = new byte[OrderLog.DataFileBytes]);
    }

    /// <summary>The files are sparse, so the zeros at the end are not written.</summary>
    private static void Erase(string path, byte[] bytes, Range range)
    {
        var length = bytes.AsSpan(range).LastIndexOfAnyExcept((byte)0) + 1;
        if (length == 0)
            return;
        using var file = File.OpenHandle(
            path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite, FileOptions.WriteThrough);
        RandomAccess.Write(file, new byte[length], range.Start.Value);
    }

    private IEnumerable<StoredEntry> Unneeded(long position, long membersVersion) => _entries.TakeWhile(entry =>
        entry.Index <= Math.Min(position, _commitIndex) && (!entry.IsConfiguration || entry.Index <= membersVersion));

    private static ulong HashOf(byte[] payload, ReadOnlySpan<byte> header)
    {
        var hash = new XxHash3();
        hash.Append(payload);
        hash.Append(header);
        return hash.GetCurrentHashAsUInt64();
    }

    private string[] FilesOf(string kind) =>
        Path.Combine(_directory, kind) is var path && Directory.Exists(path) ? Directory.GetFiles(path) : [];

    private void ReadCheckpoint()
    {
        var bytes = Load(CheckpointPath).AsSpan();
        if (bytes.Length == CheckpointBytes && BinaryPrimitives.ReadUInt32LittleEndian(bytes) == CheckpointVersion)
        {
            _commitIndex = BinaryPrimitives.ReadInt64LittleEndian(bytes[4..]);
            _lastIndex = BinaryPrimitives.ReadInt64LittleEndian(bytes[12..]);
        }
        else if (!bytes.IsEmpty)
        {
            RejectCheckpoint($"{CheckpointBytes} bytes of version {CheckpointVersion}");
        }
    }

    private void RejectCheckpoint(string expected)
    {
        Corruption ??= new StorageCorruptException(CheckpointPath, 0, expected);
        _isEndKnown = false;
    }

    /// <summary>The hash does not cover the index, so the entry must also follow the last intact one. That rejects a
    /// misplaced sector, and the entries that a leader has truncated, which lie before their replacements.</summary>
    private StoredEntry Read(long index, StoredEntry earlier)
    {
        var (path, offset, slot) = SlotOf(index);
        var bytes = slot.Length == SlotBytes ? slot.AsSpan() : new byte[SlotBytes];
        var entry = new StoredEntry(
            index, Term: BinaryPrimitives.ReadInt64LittleEndian(bytes),
            Length: BinaryPrimitives.ReadInt64LittleEndian(bytes[8..]),
            Address: BinaryPrimitives.ReadInt64LittleEndian(bytes[16..]), (bytes[24] & ConfigurationFlag) != 0);
        if (entry.Term >= earlier.Term && entry.Address >= earlier.Address + earlier.Length
            && PayloadOf(entry) is { } payload
            && HashOf(payload, bytes[..HeaderBytes]) == BinaryPrimitives.ReadUInt64BigEndian(bytes[HeaderBytes..]))
            return entry;
        var expected = $"the checksum of entry {index} in {PathOf("data", entry.Address / OrderLog.DataFileBytes)}";
        return entry with { Corruption = new StorageCorruptException(path, offset, expected) };
    }

    /// <summary>Null if the payload is not in the files.</summary>
    private byte[]? PayloadOf(StoredEntry entry)
    {
        using var payload = new MemoryStream();
        for (var (address, left) = (entry.Address, entry.Length); left > 0;)
        {
            var (number, offset) = Math.DivRem(address, OrderLog.DataFileBytes);
            var file = Load(PathOf("data", number));
            var count = (int)Math.Min(left, file.Length - offset);
            if (offset < 0 || count <= 0)
                return null;
            payload.Write(file.AsSpan((int)offset, count));
            (address, left) = (address + count, left - count);
        }
        return payload.ToArray();
    }

    /// <summary>The bytes are empty if the file is missing or too short.</summary>
    private (string Path, int Offset, byte[] Bytes) SlotOf(long index)
    {
        var path = PathOf("metadata", index * SlotBytes / MetadataFileBytes);
        var (file, offset) = (Load(path), (int)(index * SlotBytes % MetadataFileBytes));
        return (path, offset, file.Length < offset + SlotBytes ? [] : file[offset..(offset + SlotBytes)]);
    }

    private string PathOf(string kind, long number) =>
        Path.Combine(_directory, kind, number.ToString(CultureInfo.InvariantCulture));

    private byte[] Load(string path) => _files.TryGetValue(path, out var bytes)
        ? bytes : _files[path] = File.Exists(path) ? File.ReadAllBytes(path) : [];

    internal sealed record StoredEntry(long Index, long Term, long Length, long Address, bool IsConfiguration)
    {
        public bool IsCommand => Length > 0 && !IsConfiguration;

        /// <summary>If this is set, only the index is certain.</summary>
        public StorageCorruptException? Corruption { get; init; }
    }
}
