using System.Buffers;
using System.Buffers.Binary;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>What an entry in a shard's log contains. The values are stored.</summary>
public enum ShardEntryKind : byte
{
    Commands = 1,
    Expiry = 2,

    /// <summary>A piece of a large entry. See <see cref="EntryParts"/>.</summary>
    Part = 3,

    /// <summary>Ends a shard that a split or merge replaces. See <see cref="ShardLifecycle"/>.</summary>
    Seal = 4,

    /// <summary>Starts a shard that a split or merge has created.</summary>
    Open = 5,

    /// <summary>Raises the versions of all later writes.</summary>
    VersionFloor = 6,

    /// <summary>Changes nothing. The replicas record their content hashes at its index.</summary>
    Marker = 0xFE,
}

/// <summary>Encodes the entries of a shard's log: the format version, the kind, the leader's time and a count, followed
/// by the expired keys or by the commands (flags, the optional logarithm of a memory limit, an optional ticket,
/// argument lengths and argument bytes). A database other than 0 precedes the number of arguments, behind a zero, and
/// a ticket's group precedes its ordinal in the same way. A marker is its kind alone.</summary>
public static class EntryCodec
{
    public const byte FormatVersion = 1;

    internal const int TimedHeadBytes = 10;

    // The flags of a command. Release 1.1 reads only whether the level is at least 1, and 1.0 only the protocol.
    internal const int FlagResp3 = 1;
    internal const int FlagLevel1 = 2;
    internal const int LevelShift = 2;
    internal const int FlagMemoryLimit = 0x40;
    internal const int FlagTicket = 0x80;

    public static ReadOnlyMemory<byte> Marker { get; } = new[] { (byte)ShardEntryKind.Marker };

    /// <summary>Returns null if the payload is not a shard's entry in this format.</summary>
    public static ShardEntryKind? KindOf(ReadOnlySpan<byte> payload) => payload switch
    {
        [(byte)ShardEntryKind.Marker, ..] => ShardEntryKind.Marker,
        [FormatVersion, var kind, ..] => (ShardEntryKind)kind,
        _ => null,
    };

    /// <summary>The leader's time in an entry, or null if its kind has none.</summary>
    public static long? TimeOf(ReadOnlySpan<byte> payload) =>
        KindOf(payload) is ShardEntryKind.Commands or ShardEntryKind.Expiry
            ? BinaryPrimitives.ReadInt64LittleEndian(payload[2..]) : null;

    /// <summary>Reads among the requests keep their place in the order but take no room: only the proposer serves
    /// them.</summary>
    internal static void WriteCommands(IReadOnlyList<Invocation> requests, long nowMs, IBufferWriter<byte> into)
    {
        var writes = 0;
        for (var i = 0; i < requests.Count; i++)
            writes += requests[i].IsWrite ? 1 : 0;
        WriteHead(ShardEntryKind.Commands, nowMs, writes, into);
        for (var i = 0; i < requests.Count; i++)
        {
            if (requests[i].IsWrite)
                WriteCommand(requests[i], into);
        }
    }

    internal static void WriteExpiry(
        IReadOnlyList<(KeySpace Space, byte[] Key)> keys, long nowMs, IBufferWriter<byte> into)
    {
        WriteHead(ShardEntryKind.Expiry, nowMs, keys.Count, into);
        for (var i = 0; i < keys.Count; i++)
        {
            WriteByte((byte)keys[i].Space, into);
            Varint.Write(into, keys[i].Key.Length);
            into.Write(keys[i].Key);
        }
    }

    private static void WriteHead(ShardEntryKind kind, long nowMs, int count, IBufferWriter<byte> into)
    {
        var head = into.GetSpan(TimedHeadBytes);
        head[0] = FormatVersion;
        head[1] = (byte)kind;
        BinaryPrimitives.WriteInt64LittleEndian(head[2..], nowMs);
        into.Advance(TimedHeadBytes);
        Varint.Write(into, count);
    }

    private static void WriteCommand(Invocation request, IBufferWriter<byte> into)
    {
        var arguments = request.Logged.List;
        var level = (request.Level << LevelShift) | (request.Level >= 1 ? FlagLevel1 : 0);
        var hasTicket = !request.Ticket.IsNone;
        var limit = request.LoggedMemoryBytesMax;
        var optional = (hasTicket ? FlagTicket : 0) | (limit > 0 ? FlagMemoryLimit : 0);
        WriteByte((byte)((request.Reply.Protocol >= 3 ? FlagResp3 : 0) | level | optional), into);
        if (limit > 0)
            WriteByte((byte)int.Log2(limit), into);
        if (hasTicket)
            WriteTicket(request.Ticket, into);
        if (request.Database != 0)
            into.Write<byte>([0, (byte)request.Database]);
        Varint.Write(into, arguments.Count);
        for (var i = 0; i < arguments.Count; i++)
            Varint.Write(into, arguments.LengthOf(i));
        into.Write(arguments.Bytes);
    }

    private static void WriteTicket(WriteTicket ticket, IBufferWriter<byte> into)
    {
        var bytes = into.GetSpan(16);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, ticket.Lane);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[8..], ticket.Round);
        into.Advance(16);
        if (ticket.Group != 0)
        {
            WriteByte(0, into);
            Varint.Write(into, ticket.Group);
        }
        Varint.Write(into, ticket.Ordinal);
        Varint.Write(into, ticket.After);
    }

    private static void WriteByte(byte value, IBufferWriter<byte> into)
    {
        into.GetSpan(1)[0] = value;
        into.Advance(1);
    }
}
