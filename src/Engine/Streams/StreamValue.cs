using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>A collection seen as a stream. Each consumer group and each consumer has a number that is never reused, and
/// the keys of the second to fifth trees begin with such a number:
/// <code>
/// entries    ID                  -> the fields and values, each preceded by its length
/// names      0, name             -> a group: its number, last delivered ID and count of entries read
///            group, name         -> a consumer: its number, and the times at which it was last seen and active
///            consumer            -> its name
/// pending    group, ID           -> the consumer, the time of the last delivery and the number of deliveries
/// owned      consumer, ID        -> nothing
/// </code>
/// From level 4 on, <see cref="IdleIndex"/> and <see cref="StreamProducers"/> use two more trees, and
/// <see cref="StreamPositions"/> has the last one.</summary>
internal readonly struct StreamValue(Collection collection)
{
    /// <summary>The default of stream-node-max-entries in Redis, which trims and dumps in such blocks.</summary>
    public const int BlockEntries = 100;

    /// <summary>A count of entries that deletions have made impossible to determine.</summary>
    public const long Unknown = -1;

    public Collection Collection => collection;
    public bool Exists => collection.Exists;
    public long Count => collection.Count;
    public long BlockCount => (Count + BlockEntries - 1) / BlockEntries;
    public CountedTree Entries => collection.Elements;
    public TreeSection Groups => Names(0);
    public StreamPositions Positions => new(collection);

    public StreamId LastId { get => IdIn(0); set => PutId(0, value); }
    public StreamId MaxDeletedId { get => IdIn(4); set => PutId(4, value); }

    /// <summary>The number of entries that the stream has ever had.</summary>
    public ref long AddedCount => ref collection.Counters[2];

    /// <summary>The pending entries of all groups.</summary>
    public long PendingCount => collection.Tree(2).Count;

    public StreamId FirstId => Count > 0 ? IdAt(0) : StreamId.Zero;

    public static StreamValue Open(ReadContext context, ReadOnlySpan<byte> key) =>
        new(context.Open(key, KeyType.Stream));

    public void Save(ReadOnlySpan<byte> key, ReadOnlySpan<byte> eventName = default) => collection.Save(key, eventName);

    /// <summary>Saves the stream after a consumer has read from it. A read that has only updated the time at which a
    /// known consumer was seen is no change, or an idle worker would cause endless ones.</summary>
    public void SaveRead(ReadOnlySpan<byte> key, bool isIdle) => collection.Save(key, [], isChange: !isIdle);

    public TreeSection Names(long number) => new(collection, collection.Tree(1), number);

    public TreeSection PendingOf(long group) => new(collection, collection.Tree(2), group);

    public TreeSection OwnedBy(long consumer) => new(collection, collection.Tree(3), consumer);

    public IdleIndex IdleOf(long group) => new(new TreeSection(collection, collection.Tree(4), group));

    public long NewNumber() => ++collection.Counters[3];

    public StreamId IdAt(long rank) => StreamId.Decode(Entries[rank].Key);

    /// <summary>The rank is the number of smaller IDs in any case.</summary>
    public bool Find(StreamId id, out long rank) => Entries.Find(id.Encode(stackalloc byte[StreamId.Bytes]), out rank);

    public long RankAfter(StreamId id) => Find(id, out var rank) ? rank + 1 : rank;

    public void Append(StreamId id, ArgumentList fields)
    {
        var (bytes, at) = (0, 0);
        for (var i = 0; i < fields.Count; i++)
            bytes += Varint.SizeOf(fields.LengthOf(i)) + fields.LengthOf(i);
        var encoded = collection.ValueRoom(bytes);
        for (var i = 0; i < fields.Count; at += fields.LengthOf(i++))
        {
            Varint.Write(encoded, ref at, fields.LengthOf(i));
            fields[i].CopyTo(encoded[at..]);
        }
        Append(id, encoded);
    }

    public void Append(StreamId id, ReadOnlySpan<byte> encoded)
    {
        Entries.Set(id.Encode(stackalloc byte[StreamId.Bytes]), encoded);
        LastId = id;
        AddedCount++;
    }

    /// <summary>Returns whether the entry existed.</summary>
    public bool Delete(StreamId id)
    {
        if (!Find(id, out var rank))
            return false;
        Entries.RemoveRange(rank, 1);
        if (id > MaxDeletedId)
            MaxDeletedId = id;
        return true;
    }

    /// <summary>Whether XDEL may have left a gap at or after an ID.</summary>
    public bool HasGapFrom(StreamId id) =>
        Count > 0 && MaxDeletedId > StreamId.Zero && MaxDeletedId >= id && MaxDeletedId >= FirstId;

    /// <summary>Returns how many entries were ever added up to an ID. Like Redis, it returns <see cref="Unknown"/>
    /// except at the two ends of the stream.</summary>
    public long AddedUpTo(StreamId id)
    {
        if (AddedCount == 0 || id == LastId || (Count == 0 && id < LastId))
            return AddedCount;
        return id > FirstId || HasGapFrom(StreamId.Zero) ? Unknown : AddedCount - Count + (id == FirstId ? 1 : 0);
    }

    private StreamId IdIn(int at) => new((ulong)collection.Counters[at], (ulong)collection.Counters[at + 1]);

    private void PutId(int at, StreamId id) =>
        (collection.Counters[at], collection.Counters[at + 1]) = ((long)id.Ms, (long)id.Sequence);
}
