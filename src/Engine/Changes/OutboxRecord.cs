using System.Buffers;
using System.Buffers.Binary;

namespace ShardStore.Engine;

/// <summary>The key of a record in <see cref="Storage.KeySpace.Outbox"/>. Each record concerns a range of slots, which
/// a split narrows to those of the child. A position is a version of the shard, so the positions of a slot only grow,
/// and the records of two shards that are merged never have the same key.
/// <code>
/// key:    definition:8 first-slot:2 last-slot:2 position:8 time:8
/// mark:   floor:8 definition              (at position 0)
/// chunk:  (slot length stream-fields)*
/// </code>
/// One more record, with a key of one byte, holds the format and shows that the space is worth listing.</summary>
internal readonly record struct OutboxRecord(long Definition, int FirstSlot, int LastSlot, ulong Position, long TimeMs)
{
    public const int KeyBytes = 28;

    public static ReadOnlySpan<byte> FormatKey => [0];

    public bool IsMark => Position == 0;

    public static OutboxRecord Read(ReadOnlySpan<byte> key) => new(
        BinaryPrimitives.ReadInt64LittleEndian(key), BinaryPrimitives.ReadUInt16LittleEndian(key[8..]),
        BinaryPrimitives.ReadUInt16LittleEndian(key[10..]), BinaryPrimitives.ReadUInt64LittleEndian(key[12..]),
        BinaryPrimitives.ReadInt64LittleEndian(key[20..]));

    /// <summary>Leaves only what concerns a range. Returns false if that is nothing.</summary>
    public static bool TryNarrow(ShardRange range, ref ReadOnlySpan<byte> key, ref ReadOnlySpan<byte> value)
    {
        if (key.SequenceEqual(FormatKey))
            return true;
        var whole = Read(key);
        var part = whole with
        {
            FirstSlot = Math.Max(whole.FirstSlot, range.FirstSlot),
            LastSlot = Math.Min(whole.LastSlot, range.LastSlot),
        };
        if (part.FirstSlot > part.LastSlot)
            return false;
        key = part.Write(new byte[KeyBytes]);
        if (part == whole || whole.IsMark || value.IsEmpty)
            return true;
        var kept = new ArrayBufferWriter<byte>(value.Length);
        for (var changes = new FieldReader(value); changes.HasMore;)
        {
            var slot = changes.Number();
            var fields = changes.Bytes();
            if (!range.Holds((int)slot))
                continue;
            kept.Number(slot);
            kept.Bytes(fields);
        }
        value = kept.WrittenSpan;
        return !value.IsEmpty;
    }

    public ReadOnlySpan<byte> Write(Span<byte> key)
    {
        BinaryPrimitives.WriteInt64LittleEndian(key, Definition);
        BinaryPrimitives.WriteUInt16LittleEndian(key[8..], (ushort)FirstSlot);
        BinaryPrimitives.WriteUInt16LittleEndian(key[10..], (ushort)LastSlot);
        BinaryPrimitives.WriteUInt64LittleEndian(key[12..], Position);
        BinaryPrimitives.WriteInt64LittleEndian(key[20..], TimeMs);
        return key[..KeyBytes];
    }
}
