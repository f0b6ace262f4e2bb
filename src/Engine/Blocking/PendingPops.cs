using System.Buffers.Binary;
using System.IO.Hashing;
using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Counts the unconfirmed <see cref="Deliveries"/> of a key, in a record beside them. Deleting the key deletes
/// that record, which cancels them all, because each belongs to the generation of the record that has counted it.
/// <code>
/// key:    slot:2 database:1 hash-of-the-key:16
/// value:  generation:8 count:8
/// </code></summary>
internal static class PendingPops
{
    private const int DatabaseAt = 2;
    private const int KeyBytes = 19;

    public static bool IsKey(ReadOnlySpan<byte> recordKey) => recordKey.Length == KeyBytes;

    /// <summary>Counts a delivery, and returns its generation, which is the ID of the first one.</summary>
    public static ulong Add(Keyspace keys, ReadOnlySpan<byte> key, ulong id)
    {
        var recordKey = RecordKey(keys, key, stackalloc byte[KeyBytes]);
        var (generation, count) = Read(keys, recordKey) ?? (id, 0);
        Write(keys, recordKey, generation, count + 1);
        return generation;
    }

    /// <summary>Returns false if the delivery has been canceled.</summary>
    public static bool TryRemove(Keyspace keys, ReadOnlySpan<byte> key, ulong generation)
    {
        var recordKey = RecordKey(keys, key, stackalloc byte[KeyBytes]);
        if (Read(keys, recordKey) is not var (current, count) || current != generation)
            return false;
        if (count > 1)
            Write(keys, recordKey, generation, count - 1);
        else
            keys.DeleteRecord(KeySpace.Delivery, recordKey);
        return true;
    }

    /// <summary>A transaction across shards has not fetched the record, so it deletes it in any case.</summary>
    public static void Cancel(Keyspace keys, ReadOnlySpan<byte> key)
    {
        var recordKey = RecordKey(keys, key, stackalloc byte[KeyBytes]);
        if (keys.Transaction is not null ? Features.CanceledPops.IsEnabledAt(keys.Level)
            : Read(keys, recordKey) is not null)
            keys.DeleteRecord(KeySpace.Delivery, recordKey);
    }

    /// <summary>Moves or deletes the given records with their databases. Two of them may exchange their keys.</summary>
    public static void Follow(Keyspace keys, IEnumerable<byte[]> recordKeys, DatabaseChange change)
    {
        var affected = recordKeys.Where(key => change.PartnerOf(key[DatabaseAt]) != key[DatabaseAt])
            .Select(key => (Key: key, Value: Read(keys, key)!.Value)).ToList();
        affected.ForEach(each => keys.DeleteRecord(KeySpace.Delivery, each.Key));
        foreach (var (key, (generation, count)) in change.Other == DatabaseChange.None ? [] : affected)
        {
            key[DatabaseAt] = (byte)change.PartnerOf(key[DatabaseAt]);
            Write(keys, key, generation, count);
        }
    }

    private static (ulong Generation, long Count)? Read(Keyspace keys, ReadOnlySpan<byte> recordKey) =>
        keys.Buffer.TryRead(KeySpace.Delivery, recordKey, keys.PopsRecord) && keys.PopsRecord.Value is var value
            ? (BinaryPrimitives.ReadUInt64LittleEndian(value), BinaryPrimitives.ReadInt64LittleEndian(value[8..]))
            : null;

    private static void Write(Keyspace keys, ReadOnlySpan<byte> recordKey, ulong generation, long count)
    {
        Span<byte> value = stackalloc byte[16];
        BinaryPrimitives.WriteUInt64LittleEndian(value, generation);
        BinaryPrimitives.WriteInt64LittleEndian(value[8..], count);
        keys.PutRecord(KeySpace.Delivery, recordKey, value, expireAtMs: 0);
    }

    private static Span<byte> RecordKey(Keyspace keys, scoped ReadOnlySpan<byte> key, Span<byte> into)
    {
        BinaryPrimitives.WriteUInt16BigEndian(into, (ushort)HashSlot.Of(key));
        into[DatabaseAt] = (byte)keys.Database;
        XxHash128.Hash(key, into[(DatabaseAt + 1)..]);
        return into;
    }
}
