using System.Numerics;

namespace ShardStore.Engine;

/// <summary>A collection as a JSON document. A scalar or a small container is stored as canonical text. A larger
/// container has a section with one entry for each child, so that a change rewrites only that entry. In its place
/// stands a reference: its opening bracket, a zero byte and the section's id (varint).
/// <para>The first tree has only the root value. The second has the sections. Each begins with a header, whose key is
/// the id and whose value is the number of children (varint). The key of a member is the id and an increasing ordinal,
/// and its value is "name":value. All elements of an array have the ordinal 0 and are found by rank. The third tree
/// maps an id and a name to the member's key. The counters are the size of the text and the last id.</para></summary>
internal readonly struct JsonStore(Collection collection)
{
    private const int InlineBytesMax = 4000;
    private const int KeyBytesMax = 2 * (1 + sizeof(long));
    private const int ReferenceBytesMax = 2 + Varint.BytesMax;

    public Collection Collection => collection;

    public ref long TextBytes => ref collection.Counters[0];

    public ReadOnlySpan<byte> Root => collection.Elements[0].Value;

    private CountedTree Entries => collection.Tree(1);

    private CountedTree Names => collection.Tree(2);

    public static bool IsReference(ReadOnlySpan<byte> stored) => stored is [_, 0, ..];

    public ReadOnlySpan<byte> EntryAt(JsonSection section, int index) => Entries[section.FirstRank + index].Value;

    public JsonSection Resolve(ReadOnlySpan<byte> reference)
    {
        var (at, countAt) = (2, 0);
        var id = Varint.Read(reference, ref at);
        Entries.Find(KeyOf(id, null, stackalloc byte[KeyBytesMax]), out var rank);
        return new(id, (int)rank + 1, (int)Varint.Read(Entries[rank].Value, ref countAt));
    }

    /// <summary>Returns -1 if the object has no such member.</summary>
    public int IndexOf(JsonSection section, ReadOnlySpan<byte> name) =>
        Names.TryGet(NameKey(section.Id, name), out var key) && Entries.Find(key, out var rank)
            ? (int)rank - section.FirstRank : -1;

    /// <summary>The sections of the previous value must have been freed.</summary>
    public void SetRoot(ReadOnlySpan<byte> text) => collection.Elements.Set(
        [], text.Length <= InlineBytesMax ? text : Pack(text, stackalloc byte[ReferenceBytesMax], out _));

    /// <inheritdoc cref="SetRoot"/>
    public void Replace(JsonSection section, int index, ReadOnlySpan<byte> name, ReadOnlySpan<byte> text)
    {
        var stored = text.Length <= InlineBytesMax ? text : Pack(text, stackalloc byte[ReferenceBytesMax], out _);
        Entries.ReplaceAt(section.FirstRank + index, Labeled(name, stored));
    }

    /// <summary>Inserts children that are separated by commas, up to the end of the text or a closing bracket, and
    /// returns their length. Members can only be appended.</summary>
    public int Insert(JsonSection section, int index, ReadOnlySpan<byte> children, bool areMembers)
    {
        Span<byte> keyRoom = stackalloc byte[KeyBytesMax];
        Span<byte> reference = stackalloc byte[ReferenceBytesMax];
        var (rank, count, at) = (section.FirstRank + index - 1, section.Count, -1);
        var ordinal = OrdinalOf(Entries[rank].Key);
        do
        {
            var name = areMembers ? children.Slice(at + 1, JsonText.LengthOf(children[(at + 1)..])) : [];
            at += areMembers ? name.Length + 2 : 1;
            var stored = Pack(children[at..], reference, out var length);
            var key = KeyOf(section.Id, areMembers ? ++ordinal : 0, keyRoom);
            if (areMembers)
            {
                Entries.Set(key, Labeled(name, stored));
                Names.Set(NameKey(section.Id, name), key);
            }
            else
            {
                Entries.InsertAfter(rank++, key, stored);
            }
            (at, count) = (at + length, count + 1);
        }
        while (at < children.Length && children[at] == ',');
        SetCount(section.Id, count);
        return at;
    }

    /// <summary>Removes children, and returns by how much the text has shrunk.</summary>
    public long Remove(JsonSection section, int index, int count, bool areMembers)
    {
        long bytes = count == section.Count ? Math.Max(0, count - 1) : count;
        for (var i = index; i < index + count; i++)
        {
            var entry = EntryAt(section, i);
            var valueAt = areMembers ? JsonText.LengthOf(entry) + 1 : 0;
            if (areMembers)
                Names.Remove(NameKey(section.Id, entry[..(valueAt - 1)]));
            var isObject = entry[valueAt] == '{';
            bytes += IsReference(entry[valueAt..]) ? valueAt + Free(Resolve(entry[valueAt..]), isObject) : entry.Length;
        }
        Entries.RemoveRange(section.FirstRank + index, count);
        SetCount(section.Id, section.Count - count);
        return bytes;
    }

    /// <summary>Removes a section and those below it, and returns the size of their text.</summary>
    public long Free(JsonSection section, bool isObject)
    {
        var bytes = Remove(section, 0, section.Count, isObject);
        Entries.RemoveRange(section.FirstRank - 1, 1);
        return bytes + "[]".Length;
    }

    /// <summary>A number in a key is its length and its big-endian bytes, which preserves the order.</summary>
    private static int Encode(long number, Span<byte> into)
    {
        var length = into[0] = (byte)((71 - BitOperations.LeadingZeroCount((ulong)number)) / 8);
        for (int at = length; at > 0; at--, number >>= 8)
            into[at] = (byte)number;
        return length + 1;
    }

    private static ReadOnlySpan<byte> KeyOf(long id, long? ordinal, Span<byte> into)
    {
        var length = Encode(id, into);
        return into[..(ordinal is { } number ? length + Encode(number, into[length..]) : length)];
    }

    private static long OrdinalOf(ReadOnlySpan<byte> key)
    {
        long ordinal = 0;
        for (var at = key[0] + 2; at < key.Length; at++)
            ordinal = (ordinal << 8) | key[at];
        return ordinal;
    }

    /// <summary>Returns the stored form of the value at the start of the text. A new section follows all others, so it
    /// does not change their ranks.</summary>
    private ReadOnlySpan<byte> Pack(ReadOnlySpan<byte> text, Span<byte> reference, out int length)
    {
        length = JsonText.LengthOf(text[0] == '"' ? text : text[..Math.Min(text.Length, InlineBytesMax)]);
        if (length >= 0)
            return text[..length];
        var (id, at) = (++collection.Counters[1], 2);
        SetCount(id, 0);
        length = Insert(new(id, (int)Entries.Count, 0), 0, text[1..], text[0] == '{') + "[]".Length;
        (reference[0], reference[1]) = (text[0], 0);
        Varint.Write(reference, ref at, id);
        return reference[..at];
    }

    private void SetCount(long id, int count)
    {
        Span<byte> header = stackalloc byte[Varint.BytesMax];
        var length = 0;
        Varint.Write(header, ref length, count);
        Entries.Set(KeyOf(id, null, stackalloc byte[KeyBytesMax]), header[..length]);
    }

    private ReadOnlySpan<byte> NameKey(long id, scoped ReadOnlySpan<byte> name)
    {
        var key = collection.KeyRoom(KeyBytesMax + name.Length);
        var length = Encode(id, key);
        name.CopyTo(key[length..]);
        return key[..(length + name.Length)];
    }

    private ReadOnlySpan<byte> Labeled(ReadOnlySpan<byte> name, ReadOnlySpan<byte> stored)
    {
        if (name.IsEmpty)
            return stored;
        var entry = collection.ValueRoom(name.Length + 1 + stored.Length);
        name.CopyTo(entry);
        entry[name.Length] = (byte)':';
        stored.CopyTo(entry[(name.Length + 1)..]);
        return entry;
    }
}
