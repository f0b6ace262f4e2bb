using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Slots whose changes are captured. Those up to the floor are no longer in the outbox: they have reached the
/// stream, or were dropped. The stream tells these cases apart, because it knows how far it has come.</summary>
internal readonly record struct OutboxMark(int FirstSlot, int LastSlot, ulong Floor);

/// <summary>The changes of a shard that wait for one partition of a change stream. They are stored in chunks, usually
/// one for each log entry. This is their index, since the store cannot list records in order.</summary>
public sealed class Outbox
{
    private const int ChunkBytesMax = 128 << 10;

    /// <summary>What a chunk takes in the store and in this index, apart from its changes.</summary>
    private const int ChunkOverheadBytes = 128;

    private const int DeletionsPerTrimMax = 1024;

    private readonly byte[] _pattern;
    private readonly List<(OutboxRecord Record, long BytesBefore)> _chunks = [];
    private byte[] _encoded;
    private long _addedBytes;
    private byte[]? _open;
    private int _openBytes;
    private ulong _lastPosition;

    internal Outbox(ChangeDefinition definition, int partition)
    {
        (Definition, Partition, _encoded) = (definition, partition, definition.Encode());
        _pattern = Encoding.UTF8.GetBytes(definition.Match);
        Destination = Encoding.UTF8.GetBytes(definition.DestinationOf(partition));
    }

    public ChangeDefinition Definition { get; private set; }
    public int Partition { get; }
    public byte[] Destination { get; }

    /// <summary>The stream must have come this far, or it has a gap.</summary>
    public ulong HighestFloor { get; private set; }

    /// <summary>The size of the changes that have neither been trimmed nor dropped.</summary>
    internal long Bytes => BytesAfter(0);

    /// <summary>The size of its records, including the chunks that wait to be deleted.</summary>
    internal long StoredBytes => (Marks.Length * (OutboxRecord.KeyBytes + sizeof(ulong) + _encoded.Length))
        + (_chunks is [var first, ..]
            ? _addedBytes - first.BytesBefore - ((long)_chunks.Count * (ChunkOverheadBytes - OutboxRecord.KeyBytes))
            : 0);

    /// <summary>In the order of their slots. There are several only after a merge.</summary>
    internal OutboxMark[] Marks
    {
        get;
        set => (field, LowestFloor, HighestFloor) =
            (value, value.Min(static mark => mark.Floor), value.Max(static mark => mark.Floor));
    } = [];

    private ulong LowestFloor { get; set; }

    public long BytesAfter(ulong sent) =>
        IndexAfter(sent) is var next && next < _chunks.Count ? _addedBytes - _chunks[next].BytesBefore : 0;

    /// <summary>The time of the oldest change that follows a position, or null if there is none.</summary>
    public long? OldestMsAfter(ulong sent) =>
        IndexAfter(sent) is var next && next < _chunks.Count ? _chunks[next].Record.TimeMs : null;

    /// <summary>Whether trimming up to a position would delete a chunk or join two marks.</summary>
    public bool NeedsTrim(ulong sent) =>
        IndexAfter(sent) > 0 || (Marks.Length > 1 && Raised(sent).Length < Marks.Length);

    public bool NeedsSeveralTrims(ulong sent) => IndexAfter(sent) > DeletionsPerTrimMax;

    /// <summary>Adds the arguments of <see cref="ChangeDestination"/> for the changes that follow a position, and
    /// returns the position that the batch reaches.</summary>
    /// <param name="into">Has the name of the command.</param>
    /// <param name="store">May be read from the disk.</param>
    /// <param name="sent">What the stream has acknowledged.</param>
    /// <param name="applied">The last position of the last entry that the shard has applied.</param>
    /// <param name="bytesMax">The batch ends with the chunk that reaches this size.</param>
    public ulong WriteBatch(RespArguments into, IKeyValueStore store, ulong sent, ulong applied, int bytesMax)
    {
        var first = IndexAfter(sent);
        var end = first;
        // After a merge, two chunks may have the same position.
        while (end < _chunks.Count && (_chunks[end].BytesBefore - _chunks[first].BytesBefore < bytesMax
            || (end > first && _chunks[end].Record.Position == _chunks[end - 1].Record.Position)))
            end++;
        Invariant.Check(
            _chunks.Count == 0 || _chunks[^1].Record.Position <= applied, "an outbox sends only what is applied");
        var reached = end == _chunks.Count ? applied : _chunks[end].Record.Position - 1;
        into.Add(Destination);
        into.Add(Definition.Id);
        into.Add((long)reached);
        into.Add(Marks.Length);
        foreach (var mark in Marks)
        {
            into.Add(mark.FirstSlot);
            into.Add(mark.LastSlot);
            into.Add((long)Math.Max(mark.Floor, sent));
        }
        var chunk = new RecordBuffer();
        Span<byte> key = stackalloc byte[OutboxRecord.KeyBytes];
        for (var i = first; i < end; i++)
        {
            var record = _chunks[i].Record;
            if (!store.TryRead(KeySpace.Outbox, record.Write(key), chunk))
                throw new StorageCorruptException(
                    $"outbox {Definition.Name}", (long)record.Position, "a chunk, found none");
            into.Add((long)record.Position);
            into.Add(chunk.Value);
        }
        chunk.Release();
        return reached;
    }

    internal bool Captures(int database, int slot, ReadOnlySpan<byte> key) =>
        Definition.Concerns(database) && Covers(slot) && Glob.IsMatch(_pattern, key);

    internal bool Covers(int slot)
    {
        foreach (var mark in Marks)
        {
            if (slot >= mark.FirstSlot && slot <= mark.LastSlot)
                return true;
        }
        return false;
    }

    /// <summary>Adds a mark that has been stored. After a merge, the marks may be of different levels.</summary>
    internal void Index(OutboxMark added, int level)
    {
        Invariant.Check(
            Array.TrueForAll(Marks, mark => mark.LastSlot < added.FirstSlot || mark.FirstSlot > added.LastSlot),
            "the marks of an outbox do not overlap");
        Invariant.Check(
            Definition.PartitionOf(added.FirstSlot) == Partition && Definition.PartitionOf(added.LastSlot) == Partition,
            "a mark lies within its partition");
        Marks = [.. Marks.Append(added).OrderBy(mark => mark.FirstSlot)];
        RaiseLevel(level);
    }

    /// <summary>Returns true if the marks must be stored again.</summary>
    internal bool RaiseLevel(int level)
    {
        if (level <= Definition.Level)
            return false;
        Definition = Definition with { Level = level };
        _encoded = Definition.Encode();
        return true;
    }

    internal void Index(OutboxRecord chunk, int bytes)
    {
        Invariant.Check(
            _chunks.Count == 0 || _chunks[^1].Record.Position <= chunk.Position,
            "the chunks of an outbox are in the order of their positions");
        _chunks.Add((chunk, _addedBytes));
        _addedBytes += bytes + ChunkOverheadBytes;
    }

    /// <summary>Returns true if that has completed a chunk.</summary>
    internal bool Add(in OutboxEntry entry, int slot, ReadOnlySpan<byte> fields)
    {
        var bytes = (2 * Varint.BytesMax) + fields.Length;
        var hasClosed = _openBytes + bytes > ChunkBytesMax && CloseChunk(entry);
        _open ??= ArrayPool<byte>.Shared.Rent(Math.Max(bytes, ChunkBytesMax));
        Varint.Write(_open, ref _openBytes, slot);
        Varint.Write(_open, ref _openBytes, fields.Length);
        fields.CopyTo(_open.AsSpan(_openBytes));
        _openBytes += fields.Length;
        return hasClosed;
    }

    /// <summary>Returns false if no change has been added since the last chunk.</summary>
    internal bool CloseChunk(in OutboxEntry entry)
    {
        if (_open is null)
            return false;
        // The entry's last position is kept for dropping what does not fit.
        if (NextPosition(entry) == entry.LastPosition)
        {
            Drop(entry);
            return true;
        }
        var chunk = new OutboxRecord(
            Definition.Id, Marks[0].FirstSlot, Marks[^1].LastSlot, _lastPosition, entry.TimeMs);
        Invariant.Check(chunk.Position > HighestFloor, "a new chunk lies above all that was sent or dropped");
        entry.Put(chunk, _open.AsSpan(0, _openBytes));
        Index(chunk, _openBytes);
        DiscardOpen();
        return true;
    }

    /// <summary>Gives up all changes so far, which the stream will announce. Later trims delete their chunks.</summary>
    internal void Drop(in OutboxEntry entry)
    {
        DiscardOpen();
        Store(entry, Raised(NextPosition(entry)));
    }

    /// <summary>The store has lost all records of this outbox.</summary>
    internal void OnCleared(in OutboxEntry entry)
    {
        _chunks.Clear();
        Drop(entry);
    }

    /// <summary>The writes may exceed their budget and be rolled back, so the index changes last.</summary>
    internal void Trim(in OutboxEntry entry, ulong sent)
    {
        Invariant.Check(sent < entry.FirstPosition, "a trim covers only earlier entries");
        var count = Math.Min(IndexAfter(sent), DeletionsPerTrimMax);
        for (var i = 0; i < count; i++)
            entry.Delete(_chunks[i].Record);
        Store(entry, Raised(sent));
        _chunks.RemoveRange(0, count);
        if (_chunks.Count == 0 && _chunks.Capacity > DeletionsPerTrimMax)
            _chunks.TrimExcess();
    }

    internal void Delete(in OutboxEntry entry)
    {
        DiscardOpen();
        foreach (var (chunk, _) in _chunks)
            entry.Delete(chunk);
        foreach (var mark in Marks)
            entry.Delete(RecordOf(mark));
    }

    internal void Store(in OutboxEntry entry, OutboxMark[] marks)
    {
        foreach (var old in Marks)
        {
            if (!Array.Exists(marks, mark => RecordOf(mark) == RecordOf(old)))
                entry.Delete(RecordOf(old));
        }
        var value = new byte[sizeof(ulong) + _encoded.Length];
        _encoded.CopyTo(value, sizeof(ulong));
        foreach (var mark in marks)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(value, mark.Floor);
            entry.Put(RecordOf(mark), value);
        }
        Marks = marks;
    }

    private OutboxRecord RecordOf(OutboxMark mark) => new(Definition.Id, mark.FirstSlot, mark.LastSlot, 0, 0);

    private ulong NextPosition(in OutboxEntry entry) =>
        _lastPosition = Math.Clamp(_lastPosition + 1, entry.FirstPosition, entry.LastPosition);

    private void DiscardOpen()
    {
        if (_open is not null)
            ArrayPool<byte>.Shared.Return(_open);
        (_open, _openBytes) = (null, 0);
    }

    /// <summary>The marks with at least the given floor. Neighbors that then agree are joined.</summary>
    private OutboxMark[] Raised(ulong floor)
    {
        List<OutboxMark> marks = [];
        foreach (var mark in Marks.Select(mark => mark with { Floor = Math.Max(mark.Floor, floor) }))
        {
            if (marks is [.., var last] && last.Floor == mark.Floor && last.LastSlot + 1 == mark.FirstSlot)
                marks[^1] = last with { LastSlot = mark.LastSlot };
            else
                marks.Add(mark);
        }
        return [.. marks];
    }

    /// <summary>The first chunk that is neither sent nor dropped.</summary>
    private int IndexAfter(ulong sent)
    {
        var (low, high, position) = (0, _chunks.Count, Math.Max(sent, LowestFloor));
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = _chunks[middle].Record.Position <= position ? (middle + 1, high) : (low, middle);
        }
        return low;
    }
}

/// <summary>The log entry that is being applied. Its versions are the positions of what it puts into an outbox.
/// </summary>
internal readonly record struct OutboxEntry(WriteBuffer Buffer, ulong FirstPosition, long TimeMs)
{
    public ulong LastPosition => FirstPosition + ShardStateMachine.CommandsPerEntryMax - 1;

    public void Put(OutboxRecord record, ReadOnlySpan<byte> value) => Buffer.Put(
        KeySpace.Outbox, record.Write(stackalloc byte[OutboxRecord.KeyBytes]), value, expireAtMs: 0, FirstPosition);

    public void Delete(OutboxRecord record) =>
        Buffer.Delete(KeySpace.Outbox, record.Write(stackalloc byte[OutboxRecord.KeyBytes]), FirstPosition);
}
