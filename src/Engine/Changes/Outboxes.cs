using System.Buffers.Binary;
using System.Text;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>The outboxes of a replica. They change only through its log, so all replicas have the same. Used by
/// whichever thread uses the store.</summary>
public sealed class Outboxes
{
    private const byte FormatVersion = 1;

    private readonly IKeyValueStore _store;

    /// <summary>The destinations of all partitions, including those that get no changes from this shard.</summary>
    private HashSet<(int Database, string Key)> _destinations = [];

    internal Outboxes(IKeyValueStore store)
    {
        _store = store;
        Load();
    }

    /// <summary>The array and its outboxes are replaced whenever a definition is installed or removed.</summary>
    public Outbox[] All { get; private set; } = [];

    internal OutboxEntry Entry { get; set; }

    /// <summary>A destination is neither captured nor evicted.</summary>
    public bool IsDestination(int database, ReadOnlySpan<byte> key) => key.StartsWith("changes:"u8)
        && _destinations.Count > 0 && _destinations.Contains((database, Encoding.Latin1.GetString(key)));

    /// <summary>Whether <see cref="Follow"/> would change nothing.</summary>
    public bool Follows(ChangeCatalog catalog, ShardRange range) =>
        !Array.Exists(All, outbox => catalog.HasDeleted(outbox.Definition.Id))
        && catalog.Definitions.All(definition => !Uncovered(definition, range).Any());

    internal ChangeDefinition? Find(long id) => Array.Find(All, outbox => outbox.Definition.Id == id)?.Definition;

    internal void Load()
    {
        var record = new RecordBuffer();
        if (!_store.TryRead(KeySpace.Outbox, OutboxRecord.FormatKey, record))
            return;
        if (record.Value[0] != FormatVersion)
            throw new InvalidDataException(
                $"The outboxes have format {record.Value[0]}; this node reads {FormatVersion}.");
        var records = FoundRecords.In(_store, KeySpace.Outbox).Where(found => found.Key.Length == OutboxRecord.KeyBytes)
            .Select(found => OutboxRecord.Read(found.Key)).Distinct()
            .OrderBy(each => (each.Definition, each.Position, each.FirstSlot));
        List<Outbox> all = [];
        var key = new byte[OutboxRecord.KeyBytes];
        foreach (var each in records)
        {
            var outbox = all.Find(known => known.Definition.Id == each.Definition
                && known.Partition == known.Definition.PartitionOf(each.FirstSlot));
            if (!_store.TryRead(KeySpace.Outbox, each.Write(key), record) || (outbox is null && !each.IsMark))
                throw new StorageCorruptException($"outbox {each.Definition}", each.FirstSlot, "a record, found none");
            if (!each.IsMark)
            {
                outbox!.Index(each, record.Value.Length);
                continue;
            }
            if (outbox is null && ChangeDefinition.Decode(record.Value[sizeof(ulong)..]) is var definition)
                all.Add(outbox = new Outbox(definition, definition.PartitionOf(each.FirstSlot)));
            var floor = BinaryPrimitives.ReadUInt64LittleEndian(record.Value);
            outbox!.Marks = [.. outbox.Marks, new(each.FirstSlot, each.LastSlot, floor)];
        }
        All = [.. all];
        _destinations = [.. all.Select(outbox => outbox.Definition).Distinct().SelectMany(definition => Enumerable
            .Range(0, definition.Partitions)
            .Select(i => (definition.DestinationDatabase(), definition.DestinationOf(i))))];
    }

    /// <summary>Removes what has been deleted, and starts to capture what is new. A leader may know an old catalog,
    /// which does not remove a later definition. No write may be pending.</summary>
    /// <param name="catalog">As the leader knew it.</param>
    /// <param name="range">The slots of this shard.</param>
    /// <param name="recoveries">Since a forced recovery, a shard may lack a definition that it once had.</param>
    internal void Follow(ChangeCatalog catalog, ShardRange range, int recoveries)
    {
        CloseChunks();
        StoreFormat();
        foreach (var outbox in All.Where(outbox => catalog.HasDeleted(outbox.Definition.Id)))
            outbox.Delete(Entry);
        foreach (var definition in catalog.Definitions)
        {
            var floor = recoveries > definition.Recoveries ? Entry.FirstPosition : 0;
            foreach (var (partition, first, last) in Uncovered(definition, range))
                new Outbox(definition, partition).Store(Entry, [new(first, last, floor)]);
        }
        Load();
    }

    internal bool AnyCaptures(int database, int slot, ReadOnlySpan<byte> key)
    {
        foreach (var outbox in All)
        {
            if (outbox.Captures(database, slot, key))
                return !IsDestination(database, key);
        }
        return false;
    }

    internal void Add(Outbox outbox, int slot, ReadOnlySpan<byte> fields)
    {
        if (outbox.Add(Entry, slot, fields))
            LimitBacklog(outbox.Definition);
    }

    internal void CloseChunks()
    {
        foreach (var outbox in All)
        {
            if (outbox.CloseChunk(Entry))
                LimitBacklog(outbox.Definition);
        }
    }

    /// <summary>The keys of a database have changed, and nobody has listed them.</summary>
    internal void Drop(int database)
    {
        foreach (var outbox in All.Where(outbox => outbox.Definition.Concerns(database)))
            outbox.Drop(Entry);
    }

    internal void DropAll() => Array.ForEach(All, outbox => outbox.Drop(Entry));

    /// <summary>The store has been cleared, together with the outboxes.</summary>
    internal void OnCleared()
    {
        StoreFormat();
        Array.ForEach(All, outbox => outbox.OnCleared(Entry));
    }

    /// <summary>The record is the same in every shard, so a merge may take it from either parent.</summary>
    private void StoreFormat() =>
        Entry.Buffer.Put(KeySpace.Outbox, OutboxRecord.FormatKey, [FormatVersion], expireAtMs: 0, sequence: 1);

    /// <summary>Only the partition that holds the most gives up its changes, since the others may be delivered.
    /// </summary>
    private void LimitBacklog(ChangeDefinition definition)
    {
        var (bytes, largest) = (0L, (Outbox?)null);
        foreach (var outbox in All)
        {
            if (outbox.Definition.Id != definition.Id)
                continue;
            bytes += outbox.Bytes;
            largest = largest is null || outbox.Bytes > largest.Bytes ? outbox : largest;
        }
        if (bytes > definition.BacklogBytesMax)
            largest!.Drop(Entry);
    }

    /// <summary>The runs of slots that have no mark, each within one partition.</summary>
    private IEnumerable<(int Partition, int First, int Last)> Uncovered(ChangeDefinition definition, ShardRange range)
    {
        var marks = All.Where(outbox => outbox.Definition.Id == definition.Id).SelectMany(outbox => outbox.Marks);
        var first = range.FirstSlot;
        foreach (var mark in marks.Append(new(range.LastSlot + 1, range.LastSlot, 0)))
        {
            while (first < mark.FirstSlot)
            {
                var partition = definition.PartitionOf(first);
                var end = Math.Min(mark.FirstSlot, definition.FirstSlotOf(partition + 1));
                yield return (partition, first, end - 1);
                first = end;
            }
            first = mark.LastSlot + 1;
        }
    }
}
