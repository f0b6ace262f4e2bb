using System.Buffers.Binary;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>What is stored for a field: a varint with twice its ordinal, plus one if its expiry time follows as another
/// varint, and then its value. If the value is stored apart, that time is 0, and two varints with the real time and the
/// length of the value take its place.</summary>
internal readonly ref struct HashField
{
    private readonly Collection _collection;
    private readonly ReadOnlySpan<byte> _value;

    public HashField(Collection collection, ReadOnlySpan<byte> stored)
    {
        var at = 0;
        var first = Varint.Read(stored, ref at);
        Ordinal = first >> 1;
        ExpireAtMs = (first & 1) == 0 ? 0 : Varint.Read(stored, ref at);
        IsApart = (first & 1) == 1 && ExpireAtMs == 0;
        if (IsApart)
            ExpireAtMs = Varint.Read(stored, ref at);
        Length = IsApart ? (int)Varint.Read(stored, ref at) : stored.Length - at;
        _value = stored[at..];
        _collection = collection;
    }

    /// <summary>The number of fields that were created before this one.</summary>
    public long Ordinal { get; }

    /// <summary>0 if the field does not expire. Unit: Unix milliseconds.</summary>
    public long ExpireAtMs { get; }

    public int Length { get; }

    public bool IsApart { get; }

    public ReadOnlySpan<byte> Value => IsApart ? HashFields.ReadLongValue(_collection, Ordinal) : _value;
}

/// <summary>A collection as a hash. The first tree maps each <see cref="MemberKey"/> to a <see cref="HashField"/>. The
/// keys of the second are the expiry times (big-endian) and names of the fields that expire. The third has the long
/// values by the ordinals of their fields (big-endian), so that only a command that needs such a value reads it.
/// </summary>
internal readonly struct HashFields(Collection collection, KeyReader keys)
{
    public const int LongValuesTree = 2;

    private const int InlineBytesMax = 16 << 10;

    public Collection Collection => collection;

    /// <summary>The number of fields that have not expired.</summary>
    public long Count => collection.Count - CountExpired();

    private CountedTree ByExpiry => collection.Tree(1);

    private CountedTree LongValues => collection.Tree(LongValuesTree);

    /// <summary>It may have expired.</summary>
    public HashField this[long rank] => new(collection, collection.Elements[rank].Value);

    public static HashFields Open(ReadContext context, ReadOnlySpan<byte> key) =>
        new(context.Open(key, KeyType.Hash), context.Keys);

    public static ReadOnlySpan<byte> ReadLongValue(Collection collection, long ordinal) =>
        collection.Tree(LongValuesTree).TryGet(OrdinalKey(ordinal, stackalloc byte[sizeof(long)]), out var value)
            ? value : throw new StorageCorruptException($"hash {collection.Id}", ordinal, "a value, found none");

    public bool TryGet(scoped ReadOnlySpan<byte> name, out HashField field) =>
        TryGetStored(collection.KeyOf(name), out field) && !keys.IsExpired(field.ExpireAtMs);

    /// <summary>Returns true if the field is new.</summary>
    public bool Set(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, long expireAtMs = 0)
    {
        var key = collection.KeyOf(name);
        var isNew = !TryGetStored(key, out var old) || keys.IsExpired(old.ExpireAtMs);
        var ordinal = isNew ? collection.Counters[0]++ : old.Ordinal;
        var isApart = value.Length > InlineBytesMax && Features.LongValues.IsEnabledAt(keys.Level);
        if (isNew || !isApart)
            RemoveLongValue(old);
        if (isApart)
        {
            LongValues.Set(OrdinalKey(ordinal, stackalloc byte[sizeof(long)]), value);
            StoreReference(key, ordinal, expireAtMs, value.Length);
        }
        else
        {
            StoreInline(key, ordinal, expireAtMs, value);
        }
        Reschedule(name, old.ExpireAtMs, expireAtMs);
        return isNew;
    }

    /// <summary>The field must be the one that was found last.</summary>
    public void SetExpiry(ReadOnlySpan<byte> name, HashField field, long expireAtMs)
    {
        if (!field.IsApart)
        {
            Set(name, field.Value, expireAtMs);
            return;
        }
        StoreReference(collection.KeyOf(name), field.Ordinal, expireAtMs, field.Length);
        Reschedule(name, field.ExpireAtMs, expireAtMs);
    }

    public bool Remove(ReadOnlySpan<byte> name)
    {
        if (!TryGet(name, out var old))
            return false;
        collection.Elements.Remove(collection.KeyOf(name));
        RemoveLongValue(old);
        Reschedule(name, old.ExpireAtMs, 0);
        return true;
    }

    /// <summary>Returns <see cref="long.MaxValue"/> if no field expires after that time.</summary>
    public long FirstExpiryAfter(long timeMs)
    {
        ByExpiry.Find(ExpiryKey(timeMs + 1, []), out var rank);
        return rank < ByExpiry.Count ? ExpiryAt(rank) : long.MaxValue;
    }

    public void DeleteExpired(ReadOnlySpan<byte> key, int countMax)
    {
        var count = Math.Min(CountExpired(), countMax);
        for (var rank = 0; rank < count; rank++)
        {
            var fieldKey = collection.KeyOf(ByExpiry[rank].Key[sizeof(long)..]);
            if (TryGetStored(fieldKey, out var field))
                RemoveLongValue(field);
            collection.Elements.Remove(fieldKey);
        }
        ByExpiry.RemoveRange(0, count);
        UpdateDueTime();
        collection.Save(key, "hexpired"u8);
    }

    private static ReadOnlySpan<byte> OrdinalKey(long ordinal, Span<byte> into)
    {
        BinaryPrimitives.WriteInt64BigEndian(into, ordinal);
        return into;
    }

    private void StoreInline(ReadOnlySpan<byte> key, long ordinal, long expireAtMs, ReadOnlySpan<byte> value)
    {
        var stored = collection.ValueRoom((2 * Varint.BytesMax) + value.Length);
        var at = 0;
        Varint.Write(stored, ref at, (2 * ordinal) + (expireAtMs == 0 ? 0 : 1));
        if (expireAtMs != 0)
            Varint.Write(stored, ref at, expireAtMs);
        value.CopyTo(stored[at..]);
        collection.Elements.Set(key, stored[..(at + value.Length)]);
    }

    private void StoreReference(ReadOnlySpan<byte> key, long ordinal, long expireAtMs, int length)
    {
        var stored = collection.ValueRoom(4 * Varint.BytesMax);
        var at = 0;
        foreach (var number in (ReadOnlySpan<long>)[(2 * ordinal) + 1, 0, expireAtMs, length])
            Varint.Write(stored, ref at, number);
        collection.Elements.Set(key, stored[..at]);
    }

    private void RemoveLongValue(HashField field)
    {
        if (field.IsApart)
            LongValues.Remove(OrdinalKey(field.Ordinal, stackalloc byte[sizeof(long)]));
    }

    private bool TryGetStored(scoped ReadOnlySpan<byte> key, out HashField field)
    {
        var isFound = collection.Elements.TryGet(key, out var stored);
        field = isFound ? new HashField(collection, stored) : default;
        return isFound;
    }

    private long CountExpired()
    {
        if (!keys.IsExpired(collection.DueAtMs))
            return 0;
        ByExpiry.Find(ExpiryKey(keys.NowMs + 1, []), out var count);
        // The reader must see the latest of these times, to know whether the result depends on this node's clock.
        return keys.IsExpired(ExpiryAt(count - 1)) ? count : 0;
    }

    private void Reschedule(ReadOnlySpan<byte> name, long fromMs, long toMs)
    {
        if (fromMs == toMs)
            return;
        if (fromMs != 0)
            ByExpiry.Remove(ExpiryKey(fromMs, name));
        if (toMs != 0)
            ByExpiry.Set(ExpiryKey(toMs, name), []);
        UpdateDueTime();
    }

    private void UpdateDueTime() => collection.DueAtMs = ByExpiry.Count == 0 ? 0 : ExpiryAt(0);

    private long ExpiryAt(long rank) => BinaryPrimitives.ReadInt64BigEndian(ByExpiry[rank].Key);

    private ReadOnlySpan<byte> ExpiryKey(long expireAtMs, scoped ReadOnlySpan<byte> name)
    {
        var key = collection.KeyRoom(sizeof(long) + name.Length);
        BinaryPrimitives.WriteInt64BigEndian(key, expireAtMs);
        name.CopyTo(key[sizeof(long)..]);
        return key;
    }
}
