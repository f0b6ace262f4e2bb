using System.Buffers;
using System.Numerics;
using System.Runtime.CompilerServices;

namespace ShardStore.Engine;

/// <summary>Unsigned LEB128: seven bits per byte, the lowest first.</summary>
public static class Varint
{
    public const int BytesMax = 10;

    public static int SizeOf(long value) => (BitOperations.Log2((ulong)value) / 7) + 1;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static long Read(ReadOnlySpan<byte> bytes, scoped ref int at)
    {
        long value = bytes[at++];
        if (value < 0x80)
            return value;
        value &= 0x7F;
        for (var shift = 7; ; shift += 7)
        {
            long next = bytes[at++];
            value |= (next & 0x7F) << shift;
            if (next < 0x80)
                return value;
        }
    }

    public static void Write(IBufferWriter<byte> into, long value)
    {
        var length = 0;
        Write(into.GetSpan(BytesMax), ref length, value);
        into.Advance(length);
    }

    public static void Write(Span<byte> bytes, scoped ref int at, long value)
    {
        var rest = (ulong)value;
        for (; rest >= 0x80; rest >>= 7)
            bytes[at++] = (byte)(rest | 0x80);
        bytes[at++] = (byte)rest;
    }
}
