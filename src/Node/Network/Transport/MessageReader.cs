using ShardStore.Engine;
using ShardStore.Resp;

namespace ShardStore.Node.Network.Transport;

/// <summary>Reads the numbers and byte strings of a <see cref="PeerMessenger"/> message. It throws a
/// <see cref="PeerProtocolException"/> if the message is malformed.</summary>
internal ref struct MessageReader(ReadOnlySpan<byte> message)
{
    private readonly ReadOnlySpan<byte> _message = message;
    private int _at;

    public readonly bool HasMore => _at < _message.Length;

    public long ReadNumber()
    {
        long value = 0;
        for (var shift = 0; shift < 64 && HasMore; shift += 7)
        {
            long part = _message[_at++];
            value |= (part & 0x7F) << shift;
            if (part < 0x80)
                return value;
        }
        throw new PeerProtocolException("a message has an unterminated number");
    }

    public int ReadInt(int max = int.MaxValue) => ReadNumber() is var value && (ulong)value <= (ulong)max
        ? (int)value
        : throw new PeerProtocolException($"a message has the number {value} where 0 to {max} is allowed");

    public ReadOnlySpan<byte> ReadBytes()
    {
        var length = ReadInt();
        if (length > _message.Length - _at)
            throw new PeerProtocolException($"a message ends within a string of {length} bytes");
        _at += length;
        return _message.Slice(_at - length, length);
    }

    public void ReadList(RespArguments into)
    {
        into.Clear();
        for (var left = ReadInt(); left > 0; left--)
            into.Add(ReadBytes());
    }
}

/// <summary>Writes what <see cref="MessageReader"/> reads.</summary>
internal static class MessageWriting
{
    extension(FrameBuffer message)
    {
        public void WriteNumber(long value)
        {
            var at = 0;
            Varint.Write(message.Take(Varint.SizeOf(value)), ref at, value);
        }

        public void WriteBytes(ReadOnlySpan<byte> bytes)
        {
            message.WriteNumber(bytes.Length);
            bytes.CopyTo(message.Take(bytes.Length));
        }

        public void WriteList(ArgumentList list)
        {
            message.WriteNumber(list.Count);
            for (var i = 0; i < list.Count; i++)
                message.WriteBytes(list[i]);
        }
    }
}
