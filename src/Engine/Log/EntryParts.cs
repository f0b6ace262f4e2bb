namespace ShardStore.Engine;

/// <summary>Splits a large entry into small ones, so that it does not hold up other writes, and puts it together again.
/// It takes effect at the index of its last part. Other entries may lie between interleaved parts, which only a
/// <see cref="Cancellation"/> or a new term discards. Any other entry discards parts that are not interleaved.
/// <code>version:1 kind:1 flags:1 bytes</code></summary>
public sealed class EntryParts
{
    private const int HeadBytes = 3;
    private const byte FlagFirst = 1;
    private const byte FlagLast = 2;
    private const byte FlagInterleaved = 4;
    private const byte FlagCancel = 8;

    private readonly List<ReadOnlyMemory<byte>> _parts = [];

    public static ReadOnlyMemory<byte> Cancellation { get; } =
        new byte[] { EntryCodec.FormatVersion, (byte)ShardEntryKind.Part, FlagCancel };

    public bool IsEmpty => _parts.Count == 0;

    /// <summary>Some interleaved parts have been added, but not their last one.</summary>
    public bool IsInterleaving { get; private set; }

    /// <summary>The leader's time in the entry whose parts have been added.</summary>
    public long? TimeMs => _parts is [{ Length: >= EntryCodec.TimedHeadBytes } first, ..]
        ? EntryCodec.TimeOf(first.Span) : null;

    public static bool IsInterleaved(ReadOnlySpan<byte> payload) =>
        payload is [_, _, var flags, ..] && IsPart(payload) && (flags & FlagInterleaved) != 0;

    public static bool IsFirst(ReadOnlySpan<byte> part) => part is [_, _, var flags, ..] && (flags & FlagFirst) != 0;

    public static bool IsLast(ReadOnlySpan<byte> part) => part is [_, _, var flags, ..] && (flags & FlagLast) != 0;

    public static bool IsPart(ReadOnlySpan<byte> payload) => EntryCodec.KindOf(payload) == ShardEntryKind.Part;

    public static ReadOnlyMemory<byte>[] Split(ReadOnlySpan<byte> payload, int partBytes, bool interleaves = false)
    {
        var parts = new ReadOnlyMemory<byte>[(payload.Length + partBytes - 1) / partBytes];
        for (var i = 0; i < parts.Length; i++)
        {
            var length = Math.Min(partBytes, payload.Length);
            // With a common array, any part that is still cached or queued would keep the whole entry in memory.
            var part = GC.AllocateUninitializedArray<byte>(HeadBytes + length);
            (part[0], part[1]) = (EntryCodec.FormatVersion, (byte)ShardEntryKind.Part);
            part[2] = (byte)((i == 0 ? FlagFirst : 0) | (i == parts.Length - 1 ? FlagLast : 0)
                | (interleaves ? FlagInterleaved : 0));
            payload[..length].CopyTo(part.AsSpan(HeadBytes));
            parts[i] = part;
            payload = payload[length..];
        }
        return parts;
    }

    /// <summary>Copies what <see cref="Add"/> has returned into one payload.</summary>
    public static byte[] Join(ReadOnlyMemory<byte>[] pieces)
    {
        var payload = GC.AllocateUninitializedArray<byte>(pieces.Sum(piece => piece.Length));
        var at = 0;
        foreach (var piece in pieces)
        {
            piece.CopyTo(payload.AsMemory(at));
            at += piece.Length;
        }
        return payload;
    }

    /// <summary>Keeps a part, which must never change. Returns all pieces after the last part, and null before it.
    /// </summary>
    public ReadOnlyMemory<byte>[]? Add(ulong index, ReadOnlyMemory<byte> part)
    {
        if (part.Span is not [_, _, <= FlagCancel and var flags, ..])
            throw new InvalidDataException($"Raft entry {index} is a part without valid flags.");
        if (flags == FlagCancel)
        {
            Discard();
            return null;
        }
        if ((flags & FlagFirst) != 0)
            _parts.Clear();
        else if (_parts.Count == 0)
            throw new InvalidDataException($"Raft entry {index} is a part that follows no first part.");
        _parts.Add(part[HeadBytes..]);
        IsInterleaving = (flags & FlagInterleaved) != 0;
        if ((flags & FlagLast) == 0)
            return null;
        ReadOnlyMemory<byte>[] pieces = [.. _parts];
        Discard();
        return pieces;
    }

    public void Discard()
    {
        _parts.Clear();
        IsInterleaving = false;
    }
}
