using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Reads what <see cref="EntryCodec"/> wrote, checking every length. An entry has passed a checksum and a
/// majority, so anything wrong here is a bug or a foreign version: it stops the replica, naming the entry.</summary>
public ref struct EntryReader
{
    private readonly ReadOnlySpan<byte> _payload;
    private readonly ulong _index;
    private int _at;

    public EntryReader(ulong index, ReadOnlySpan<byte> payload)
    {
        _index = index;
        _payload = payload;
        var version = ReadByte();
        if (version != EntryCodec.FormatVersion)
            Throw($"has format version {version}; this node reads version {EntryCodec.FormatVersion}");
        Kind = (ShardEntryKind)ReadByte();
        if (Kind is not (ShardEntryKind.Commands or ShardEntryKind.Expiry))
            Throw($"is of unknown kind {(byte)Kind}");
        ClockMs = BinaryPrimitives.ReadInt64LittleEndian(Take(8));
        Count = ReadNumber();
    }

    public ShardEntryKind Kind { get; }
    public long ClockMs { get; }
    public int Count { get; }

    /// <summary>The <see cref="CommandLevel"/> by which the last command is to be understood.</summary>
    public int Level { get; private set; }

    /// <summary>The <see cref="Invocation.MemoryBytesMax"/> of the last command.</summary>
    public int MemoryBytesMax { get; private set; }

    /// <summary>The database of the last command.</summary>
    public int Database { get; private set; }

    /// <summary>The ticket of the last command.</summary>
    public WriteTicket Ticket { get; private set; }

    /// <summary>The next command. <paramref name="ends"/> is scratch of the caller that grows as needed.</summary>
    public ArgumentList ReadCommand(ref int[] ends, out int protocol)
    {
        int flags = ReadByte();
        MemoryBytesMax = (flags & EntryCodec.FlagMemoryLimit) == 0 ? 0 : 1 << ReadByte();
        Ticket = (flags & EntryCodec.FlagTicket) == 0 ? default : ReadTicket();
        flags &= ~(EntryCodec.FlagTicket | EntryCodec.FlagMemoryLimit);
        protocol = (flags & EntryCodec.FlagResp3) != 0 ? 3 : 2;
        Level = Math.Max(flags >> EntryCodec.LevelShift, (flags & EntryCodec.FlagLevel1) != 0 ? 1 : 0);
        var count = ReadNumber();
        Database = 0;
        if (count == 0 && Features.Databases.IsEnabledAt(Level))
            (Database, count) = (ReadByte(), ReadNumber());
        if (Database >= Databases.CountMax)
            Throw($"contains a command for database {Database}");
        if (count == 0 || count > _payload.Length - _at)
            Throw($"contains a command with {count} arguments");
        if (ends.Length < count)
            ends = new int[count * 2];
        long length = 0;
        for (var i = 0; i < count; i++)
        {
            length += ReadNumber();
            if (length > _payload.Length - _at)
                Throw("contains an argument that extends past its end");
            ends[i] = (int)length;
        }
        return new ArgumentList(Take((int)length), ends.AsSpan(0, count));
    }

    public ReadOnlySpan<byte> ReadKey(out KeySpace space)
    {
        space = (KeySpace)ReadByte();
        return Take(ReadNumber());
    }

    public readonly void ExpectEnd()
    {
        if (_at != _payload.Length)
            Throw($"has {_payload.Length - _at} bytes too many");
    }

    [DoesNotReturn]
    public readonly void Throw(string what) =>
        throw new InvalidDataException($"Raft entry {_index} {what} (byte {_at} of {_payload.Length}).");

    private WriteTicket ReadTicket()
    {
        var lane = BinaryPrimitives.ReadUInt64LittleEndian(Take(8));
        var round = BinaryPrimitives.ReadInt64LittleEndian(Take(8));
        var (group, ordinal) = (0, ReadNumber());
        if (ordinal == 0)
            (group, ordinal) = (ReadNumber(), ReadNumber());
        return new WriteTicket(lane, round, ordinal, ReadNumber()) { Group = group };
    }

    private byte ReadByte() => Take(1)[0];

    private int ReadNumber()
    {
        uint value = 0;
        for (var shift = 0; shift < 35; shift += 7)
        {
            var b = ReadByte();
            value |= (uint)(b & 0x7F) << shift;
            if (b < 0x80)
                break;
        }
        if (value > int.MaxValue)
            Throw($"contains the invalid length {value}");
        return (int)value;
    }

    private ReadOnlySpan<byte> Take(int count)
    {
        if (count > _payload.Length - _at)
            Throw($"ends {count - (_payload.Length - _at)} bytes early");
        var span = _payload.Slice(_at, count);
        _at += count;
        return span;
    }
}
