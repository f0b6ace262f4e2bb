using System.Buffers;
using System.Buffers.Binary;
using ShardStore.Raft;
using ShardStore.Storage.Segments;

namespace ShardStore.Node.Network.Transport;

/// <summary>Consensus messages as bytes. A message is its type, a mask of what follows, the numbers that are not
/// zero (8 bytes each, little-endian, in the order of <see cref="Field"/>), and with the entry bit a count and the
/// entries (index, term, kind, length, payload). A heartbeat is 43 bytes.</summary>
internal static class RaftMessageCodec
{
    /// <summary>Of the message format; both ends speak the protocol version of the greeting, which implies it.
    /// </summary>
    public const byte Version = 1;

    private const int HeadBytes = 3;
    private const int FieldCount = 10;
    private const int EntryHeadBytes = 21;
    private const int RejectBit = 1 << 10;
    private const int ForceBit = 1 << 11;
    private const int EntriesBit = 1 << 12;
    private const int AllBits = (1 << 13) - 1;
    private const int CompressibleBytesMax = 2 << 20;

    [ThreadStatic]
    private static FrameBuffer? t_uncompressed;

    /// <summary>Upper bound of a message's bytes; exact for its entries.</summary>
    public static long BytesMax(in Message message)
    {
        var bytes = HeadBytes + (FieldCount * sizeof(ulong)) + sizeof(int) + 0L;
        foreach (var entry in message.Entries ?? [])
            bytes += EntryHeadBytes + entry.Payload.Length;
        return bytes;
    }

    public static void Write(FrameBuffer into, ulong group, in Message message)
    {
        var head = into.Length;
        into.Take(HeadBytes);
        var mask = (message.Reject ? RejectBit : 0) | (message.Force ? ForceBit : 0);
        for (var field = 0; field < FieldCount; field++)
        {
            var value = Field(group, message, field);
            if (value == 0)
                continue;
            mask |= 1 << field;
            BinaryPrimitives.WriteUInt64LittleEndian(into.Take(sizeof(ulong)), value);
        }
        if (message.Entries is { Length: > 0 } entries)
        {
            mask |= EntriesBit;
            WriteEntries(into, entries);
        }
        into.Written[head] = (byte)message.Type;
        BinaryPrimitives.WriteUInt16LittleEndian(into.Written[(head + 1)..], (ushort)mask);
    }

    /// <summary>Reads one message from the front of <paramref name="from"/> and moves it on. Throws
    /// <see cref="PeerProtocolException"/> for anything that <see cref="Write"/> cannot have made; allocates no more
    /// than a small multiple of the bytes it is given, or 2 MiB for a compressed append.
    /// Where <paramref name="kept"/> is given, which ends as
    /// <paramref name="from"/> does and never changes, entries point into it.</summary>
    public static GroupMessage Read(ref ReadOnlySpan<byte> from, ReadOnlyMemory<byte> kept = default)
    {
        var head = Take(ref from, HeadBytes);
        var type = (MessageType)head[0];
        int mask = BinaryPrimitives.ReadUInt16LittleEndian(head[1..]);
        if (type is < MessageType.Append or > MessageType.CompressedAppend || (mask & ~AllBits) != 0)
            throw new PeerProtocolException($"unknown message type {head[0]} with mask {mask:x}");
        Span<ulong> fields = stackalloc ulong[FieldCount];
        for (var field = 0; field < FieldCount; field++)
            fields[field] = (mask & (1 << field)) == 0
                ? 0
                : BinaryPrimitives.ReadUInt64LittleEndian(Take(ref from, sizeof(ulong)));
        var message = new Message
        {
            Type = type,
            From = new ReplicaId(fields[1]),
            To = new ReplicaId(fields[2]),
            Term = new Term(fields[3]),
            Index = new LogIndex(fields[4]),
            LogTerm = new Term(fields[5]),
            Commit = new LogIndex(fields[6]),
            RejectHint = new LogIndex(fields[7]),
            Context = fields[8],
            SentAt = (long)fields[9],
            Reject = (mask & RejectBit) != 0,
            Force = (mask & ForceBit) != 0,
            Entries = (mask & EntriesBit) != 0 ? ReadEntries(ref from, kept) : null,
        };
        return new GroupMessage(fields[0], type == MessageType.CompressedAppend ? Expand(message) : message);
    }

    /// <summary>Replaces the entries of an append by one that holds their bytes as an LZ4 block, with the original
    /// length as the message's context. An append that would not shrink by a tenth is returned unchanged.</summary>
    public static Message Compress(in Message append)
    {
        var raw = t_uncompressed ??= new FrameBuffer();
        raw.Reset();
        WriteEntries(raw, append.Entries!);
        if (raw.TotalLength > Math.Min(raw.Length, CompressibleBytesMax))
            return append;
        using var block = MemoryPool<byte>.Shared.Rent(raw.Length);
        var length = Lz4Block.Compress(raw.Written, block.Memory.Span[..(raw.Length * 9 / 10)]);
        return length == 0 ? append : append with
        {
            Type = MessageType.CompressedAppend,
            Context = (ulong)raw.Length,
            Entries = [new LogEntry(default, default, EntryKind.Command, block.Memory[..length].ToArray())],
        };
    }

    private static Message Expand(in Message compressed)
    {
        if (compressed is not { Entries: [var block], Context: > 0 and <= CompressibleBytesMax })
            throw new PeerProtocolException($"a compressed append of {compressed.Context} bytes is malformed");
        using var buffer = MemoryPool<byte>.Shared.Rent((int)compressed.Context);
        var raw = buffer.Memory.Span[..(int)compressed.Context];
        if (Lz4Block.Decompress(block.Payload.Span, raw) != raw.Length)
            throw new PeerProtocolException($"a compressed append does not expand to {raw.Length} bytes");
        ReadOnlySpan<byte> entries = raw;
        return compressed with { Type = MessageType.Append, Context = 0, Entries = ReadEntries(ref entries, default) };
    }

    private static ulong Field(ulong group, in Message message, int field) => field switch
    {
        0 => group,
        1 => message.From.Value,
        2 => message.To.Value,
        3 => message.Term.Value,
        4 => message.Index.Value,
        5 => message.LogTerm.Value,
        6 => message.Commit.Value,
        7 => message.RejectHint.Value,
        8 => message.Context,
        _ => (ulong)message.SentAt,
    };

    private static void WriteEntries(FrameBuffer into, LogEntry[] entries)
    {
        BinaryPrimitives.WriteInt32LittleEndian(into.Take(sizeof(int)), entries.Length);
        foreach (ref readonly var entry in entries.AsSpan())
        {
            var head = into.Take(EntryHeadBytes);
            BinaryPrimitives.WriteUInt64LittleEndian(head, entry.Index.Value);
            BinaryPrimitives.WriteUInt64LittleEndian(head[8..], entry.Term.Value);
            head[16] = (byte)entry.Kind;
            BinaryPrimitives.WriteInt32LittleEndian(head[17..], entry.Payload.Length);
            into.Add(entry.Payload);
        }
    }

    private static LogEntry[] ReadEntries(ref ReadOnlySpan<byte> from, ReadOnlyMemory<byte> kept)
    {
        var count = BinaryPrimitives.ReadInt32LittleEndian(Take(ref from, sizeof(int)));
        if (count <= 0 || count > from.Length / EntryHeadBytes)
            throw new PeerProtocolException($"{count} entries do not fit into {from.Length} bytes");
        var payloadBytes = MeasurePayloads(from, count);
        var payloads = kept.IsEmpty ? EntryMemory.Take(payloadBytes) : default;
        var entries = EntryMemory.TakeArray(count);
        var used = 0;
        for (var i = 0; i < count; i++)
        {
            var head = Take(ref from, EntryHeadBytes);
            var length = BinaryPrimitives.ReadInt32LittleEndian(head[17..]);
            var payload = kept.IsEmpty
                ? Copy(from, length, payloads, ref used)
                : kept.Slice(kept.Length - from.Length, length);
            Take(ref from, length);
            entries[i] = new LogEntry(
                new LogIndex(BinaryPrimitives.ReadUInt64LittleEndian(head)),
                new Term(BinaryPrimitives.ReadUInt64LittleEndian(head[8..])),
                (EntryKind)head[16],
                payload);
        }
        return entries;
    }

    private static ReadOnlyMemory<byte> Copy(ReadOnlySpan<byte> from, int length, Memory<byte> payloads, ref int used)
    {
        from[..length].CopyTo(payloads.Span[used..]);
        used += length;
        return payloads.Slice(used - length, length);
    }

    // One piece of memory for all payloads of a message: they are used and forgotten together.
    private static int MeasurePayloads(ReadOnlySpan<byte> from, int count)
    {
        var total = 0;
        for (var i = 0; i < count; i++)
        {
            var head = Take(ref from, EntryHeadBytes);
            if ((EntryKind)head[16] is < EntryKind.Command or > EntryKind.Membership)
                throw new PeerProtocolException($"unknown entry kind {head[16]}");
            var length = BinaryPrimitives.ReadInt32LittleEndian(head[17..]);
            Take(ref from, length);
            total += length;
        }
        return total;
    }

    private static ReadOnlySpan<byte> Take(ref ReadOnlySpan<byte> from, int count)
    {
        if (count < 0 || count > from.Length)
            throw new PeerProtocolException($"expected {count} bytes, but only {from.Length} remain");
        var taken = from[..count];
        from = from[count..];
        return taken;
    }
}
