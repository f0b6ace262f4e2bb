using System.Buffers.Binary;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>The outboxes of a replica. They change only through its log, so all replicas have the same. Used by
/// whichever thread uses the store.</summary>
public sealed class Outboxes
{
    private const byte FormatVersion = 1;

    private readonly IKeyValueStore _store;

    internal Outboxes(IKeyValueStore store)
    {
        (_store, Destinations) = (store, new Destinations(store));
        Load();
    }

    /// <summary>The array is replaced whenever a definition is installed or removed. A retired definition has
    /// outboxes too, which stay empty.</summary>
    public Outbox[] All { get; private set; } = [];

    public Destinations Destinations { get; }

    internal OutboxEntry Entry { get; set; }

    /// <summary>Whether <see cref="Follow"/> would change nothing.</summary>
    public bool Follows(ChangeCatalog catalog, ShardRange range, int level) =>
        !Array.Exists(All, outbox => catalog.HasDeleted(outbox.Definition.Id) || outbox.Definition.Level < level)
        && catalog.WithRetired().All(definition => Covers(definition, range));

    public bool Covers(ChangeDefinition definition, ShardRange range) => !Uncovered(definition, range).Any();

    /// <summary>The size of the outboxes and the streams. All writes must have reached the store.</summary>
    internal long MeasureBytes(long abandonedBytes)
    {
        Destinations.Settle();
        var bytes = 0L;
        foreach (var outbox in All)
            bytes += outbox.StoredBytes;
        return bytes + Destinations.StoredBytes(abandonedBytes, bytes);
    }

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
            var floor = BinaryPrimitives.ReadUInt64LittleEndian(record.Value);
            var definition = ChangeDefinition.Decode(record.Value[sizeof(ulong)..]);
            Index(all, definition, new(each.FirstSlot, each.LastSlot, floor));
        }
        Publish(all);
    }

    /// <summary>Removes what has been deleted, and starts to capture what is new. A leader may know an old catalog,
    /// which does not remove a later definition. No write may be pending. It updates the index in memory, because
    /// listing the records would read the hash chain of every chunk that the store has ever held.</summary>
    /// <param name="catalog">As the leader knew it.</param>
    /// <param name="range">The slots of this shard.</param>
    /// <param name="recoveries">Since a forced recovery, a shard may lack a definition that it once had.</param>
    /// <param name="level">That of the command.</param>
    internal void Follow(ChangeCatalog catalog, ShardRange range, int recoveries, int level)
    {
        CloseChunks();
        StoreFormat();
        List<Outbox> all = [.. All.Where(outbox => !catalog.HasDeleted(outbox.Definition.Id))];
        foreach (var outbox in All.Except(all))
            outbox.Delete(Entry);
        foreach (var outbox in all)
        {
            if (outbox.RaiseLevel(level))
                outbox.Store(Entry, outbox.Marks);
        }
        foreach (var definition in catalog.WithRetired().Select(definition => definition with { Level = level }))
        {
            var floor = recoveries > definition.Recoveries ? Entry.FirstPosition : 0;
            foreach (var (partition, first, last) in Uncovered(definition, range).ToArray())
            {
                new Outbox(definition, partition).Store(Entry, [new(first, last, floor)]);
                Index(all, definition, new(first, last, floor));
            }
        }
        Publish(all);
    }

    internal bool AnyCaptures(int database, int slot, ReadOnlySpan<byte> key)
    {
        foreach (var outbox in All)
        {
            if (outbox.Captures(database, slot, key))
                return !Destinations.IsAppendedTo(database, key);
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
        Destinations.BeforeChangeOfAll();
    }

    private static void Index(List<Outbox> all, ChangeDefinition definition, OutboxMark mark)
    {
        var partition = definition.PartitionOf(mark.FirstSlot);
        var outbox = all.Find(known => known.Definition.Id == definition.Id && known.Partition == partition);
        if (outbox is null)
            all.Add(outbox = new Outbox(definition, partition));
        outbox.Index(mark, definition.Level);
    }

    private void Publish(List<Outbox> all)
    {
        All = [.. all.OrderBy(outbox => (outbox.Definition.Id, outbox.Partition))];
        Destinations.Define(All.Select(outbox => outbox.Definition).Distinct());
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
        if (bytes > definition.BurstBytesMax)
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
