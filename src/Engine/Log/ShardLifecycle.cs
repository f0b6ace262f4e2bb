using System.Buffers.Binary;
using System.Collections.Immutable;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Whether a shard executes commands. A shard that a split or merge creates is closed until its Open entry,
/// and the shards that it replaces are sealed for good by their Seal entries. The state is a record in the store, so
/// checkpoints carry it; a bootstrap shard has no such record until it is sealed or its versions are raised.
/// <code>
/// Open entry:  version:1 kind:1 clock:8 version-base:8 content-hash:8
/// Seal entry:  version:1 kind:1 successors
/// Floor entry: version:1 kind:1 lowest-version:8
/// record:      version:1 version-base:8 version-end:8 successors
/// successor:   id:4 first-slot:2 last-slot:2
/// </code></summary>
public sealed class ShardLifecycle
{
    private const int HeadBytes = 2;
    private const int OpenBytes = HeadBytes + 24;
    private const int RecordHeadBytes = 17;
    private const int RangeBytes = 8;
    private readonly IKeyValueStore _store;

    internal ShardLifecycle(IKeyValueStore store, bool startsClosed)
    {
        _store = store;
        var record = new RecordBuffer();
        var exists = store.TryRead(KeySpace.Session, Key, record);
        IsClosed = startsClosed && !exists;
        if (!exists)
            return;
        VersionBase = BinaryPrimitives.ReadUInt64LittleEndian(record.Value[1..]);
        VersionEnd = BinaryPrimitives.ReadUInt64LittleEndian(record.Value[9..]);
        Successors = ReadRanges(record.Value[RecordHeadBytes..]);
    }

    /// <summary>The store holds at most a part of the parents' records.</summary>
    public bool IsClosed { get; private set; }

    public bool IsSealed => VersionEnd > 0;

    public bool IsServing => !IsClosed && !IsSealed;

    /// <summary>Is added to every version, so that versions and fencing tokens never fall below the parents'.</summary>
    public ulong VersionBase { get; private set; }

    /// <summary>Above every version that a sealed shard has assigned; 0 before the seal.</summary>
    public ulong VersionEnd { get; private set; }

    /// <summary>The shards that replace a sealed one.</summary>
    public ImmutableArray<ShardRange> Successors { get; private set; } = [];

    /// <summary>The key of a session has another length.</summary>
    internal static ReadOnlySpan<byte> Key => "state"u8;

    public static byte[] EncodeOpen(ShardOpening opening)
    {
        var entry = NewEntry(ShardEntryKind.Open, OpenBytes);
        BinaryPrimitives.WriteInt64LittleEndian(entry.AsSpan(HeadBytes), opening.ClockMs);
        BinaryPrimitives.WriteUInt64LittleEndian(entry.AsSpan(HeadBytes + 8), opening.VersionBase);
        BinaryPrimitives.WriteUInt64LittleEndian(entry.AsSpan(HeadBytes + 16), opening.ContentHash);
        return entry;
    }

    public static byte[] EncodeSeal(ImmutableArray<ShardRange> successors)
    {
        for (var i = 1; i < successors.Length; i++)
            Invariant.Check(successors[i].FirstSlot == successors[i - 1].LastSlot + 1, "successors leave out no slot");
        var entry = NewEntry(ShardEntryKind.Seal, HeadBytes + (successors.Length * RangeBytes));
        WriteRanges(successors, entry.AsSpan(HeadBytes));
        return entry;
    }

    public static byte[] EncodeVersionFloor(ulong floor)
    {
        var entry = NewEntry(ShardEntryKind.VersionFloor, HeadBytes + sizeof(ulong));
        BinaryPrimitives.WriteUInt64LittleEndian(entry.AsSpan(HeadBytes), floor);
        return entry;
    }

    /// <summary>Lets a sealed shard serve again, when a forced recovery has lost its successors.</summary>
    public void Unseal()
    {
        if (IsSealed)
            Save(VersionEnd = 0, Successors = []);
    }

    internal void RaiseVersions(ulong index, ReadOnlySpan<byte> entry, ulong version)
    {
        if (entry.Length != HeadBytes + sizeof(ulong))
            throw new InvalidDataException($"Raft entry {index} raises the versions with {entry.Length} bytes.");
        var floor = Math.Min(BinaryPrimitives.ReadUInt64LittleEndian(entry[HeadBytes..]), VersionBound.FloorMax);
        if (!IsServing || floor <= version)
            return;
        // The versions of an entry start at a multiple of this.
        const ulong step = ShardStateMachine.CommandsPerEntryMax;
        VersionBase += (floor - version + step - 1) / step * step;
        Save(VersionEnd, Successors);
    }

    /// <summary>Returns the parents' time, or 0 if an earlier entry has opened the shard.</summary>
    internal long Open(ulong index, ReadOnlySpan<byte> entry)
    {
        if (entry.Length != OpenBytes)
            throw new InvalidDataException($"Raft entry {index} opens a shard with {entry.Length} bytes.");
        if (!IsClosed)
            return 0;
        var hash = BinaryPrimitives.ReadUInt64LittleEndian(entry[(HeadBytes + 16)..]);
        if (hash != _store.ContentHash)
        {
            throw new StorageCorruptException(
                "the copy for a split or merge", 0, $"content hash {hash:x}, found {_store.ContentHash:x}");
        }
        VersionBase = BinaryPrimitives.ReadUInt64LittleEndian(entry[(HeadBytes + 8)..]);
        Save(VersionEnd, Successors);
        IsClosed = false;
        return BinaryPrimitives.ReadInt64LittleEndian(entry[HeadBytes..]);
    }

    internal void Seal(ulong index, ReadOnlySpan<byte> entry, ulong version)
    {
        if (entry.Length == HeadBytes || (entry.Length - HeadBytes) % RangeBytes != 0)
            throw new InvalidDataException($"Raft entry {index} seals a shard with {entry.Length} bytes.");
        if (!IsServing)
            return;
        var successors = ReadRanges(entry[HeadBytes..]);
        Invariant.Check(version > VersionBase, "successors continue above the versions of their parents");
        Save(version, successors);
        (Successors, VersionEnd) = (successors, version);
    }

    private void Save(ulong versionEnd, ImmutableArray<ShardRange> successors)
    {
        var value = new byte[RecordHeadBytes + (successors.Length * RangeBytes)];
        value[0] = EntryCodec.FormatVersion;
        BinaryPrimitives.WriteUInt64LittleEndian(value.AsSpan(1), VersionBase);
        BinaryPrimitives.WriteUInt64LittleEndian(value.AsSpan(9), versionEnd);
        WriteRanges(successors, value.AsSpan(RecordHeadBytes));
        _store.Put(KeySpace.Session, Key, value, expireAtMs: 0, Math.Max(VersionBase, versionEnd));
    }

    private static byte[] NewEntry(ShardEntryKind kind, int bytes)
    {
        var entry = new byte[bytes];
        (entry[0], entry[1]) = (EntryCodec.FormatVersion, (byte)kind);
        return entry;
    }

    private static void WriteRanges(ImmutableArray<ShardRange> ranges, Span<byte> into)
    {
        foreach (var range in ranges)
        {
            BinaryPrimitives.WriteInt32LittleEndian(into, range.Id);
            BinaryPrimitives.WriteUInt16LittleEndian(into[4..], (ushort)range.FirstSlot);
            BinaryPrimitives.WriteUInt16LittleEndian(into[6..], (ushort)range.LastSlot);
            into = into[RangeBytes..];
        }
    }

    private static ImmutableArray<ShardRange> ReadRanges(ReadOnlySpan<byte> bytes)
    {
        var ranges = ImmutableArray.CreateBuilder<ShardRange>(bytes.Length / RangeBytes);
        for (; !bytes.IsEmpty; bytes = bytes[RangeBytes..])
        {
            ranges.Add(new ShardRange(
                BinaryPrimitives.ReadInt32LittleEndian(bytes), BinaryPrimitives.ReadUInt16LittleEndian(bytes[4..]),
                BinaryPrimitives.ReadUInt16LittleEndian(bytes[6..])));
        }
        return ranges.MoveToImmutable();
    }
}

/// <summary>What a new shard takes over from its sealed parents, and the content hash that each copy must have.
/// </summary>
public readonly record struct ShardOpening(long ClockMs, ulong VersionBase, ulong ContentHash);
