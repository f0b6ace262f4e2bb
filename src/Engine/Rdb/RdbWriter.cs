using System.Buffers;
using System.Buffers.Binary;

namespace ShardStore.Engine;

/// <summary>Writes the lengths and strings of the RDB format.</summary>
public sealed class RdbWriter(int capacity = 256)
{
    // The first byte of a length or a string: how long the length is, or how the string is encoded.
    public const byte Length14 = 0x40;
    public const byte Length32 = 0x80;
    public const byte Length64 = 0x81;
    public const byte Int8 = 0xC0;
    public const byte Int16 = 0xC1;
    public const byte Int32 = 0xC2;
    public const byte Compressed = 0xC3;

    private const int SparseBytesMin = 256;

    private readonly ArrayBufferWriter<byte> _bytes = new(capacity);

    public ReadOnlySpan<byte> Written => _bytes.WrittenSpan;

    public static bool IsSparse(ReadOnlySpan<byte> value) =>
        value.Length >= SparseBytesMin && value.Count((byte)0) > value.Length / 2;

    public void WriteByte(byte value) => WriteRaw([value]);

    public void WriteRaw(ReadOnlySpan<byte> bytes) => _bytes.Write(bytes);

    public void WriteInt64(long value) => WriteLittleEndian(value, sizeof(long));

    public void WriteLength(ulong length)
    {
        var (first, following) = length switch
        {
            < 1 << 6 => ((byte)length, 0),
            < 1 << 14 => ((byte)(Length14 | (length >> 8)), 1),
            <= uint.MaxValue => (Length32, 4),
            _ => (Length64, 8),
        };
        WriteByte(first);
        while (following-- > 0)
            WriteByte((byte)(length >> (8 * following)));
    }

    /// <summary>A number is stored as such if that gives back the same text.</summary>
    public void WriteString(ReadOnlySpan<byte> value)
    {
        if (Token.TryInteger(value, out var number) && number == (int)number)
        {
            var code = number == (sbyte)number ? Int8 : number == (short)number ? Int16 : Int32;
            WriteByte(code);
            WriteLittleEndian(number, 1 << (code - Int8));
            return;
        }
        WriteLength((ulong)value.Length);
        WriteRaw(value);
    }

    /// <summary>Compresses a string that consists mostly of zeros, such as a bitmap. This is not for DUMP, whose reply
    /// a script may store, so that it must be the same in all releases.</summary>
    public void WriteSparseString(ReadOnlySpan<byte> value)
    {
        if (IsSparse(value))
        {
            var packed = new RdbWriter();
            Lzf.PackZeros(value, packed);
            if (packed.Written.Length < value.Length)
            {
                WriteByte(Compressed);
                WriteLength((ulong)packed.Written.Length);
                WriteLength((ulong)value.Length);
                WriteRaw(packed.Written);
                return;
            }
        }
        WriteString(value);
    }

    /// <summary>Writes a value that is in the RDB format already, and compresses it if it is a sparse string.</summary>
    public void WriteValue(RdbType type, ReadOnlySpan<byte> encoded)
    {
        if (type == RdbType.String && encoded is [< Int8, ..])
            WriteSparseString(new RdbReader(encoded).ReadString());
        else
            WriteRaw(encoded);
    }

    private void WriteLittleEndian(long value, int bytes)
    {
        BinaryPrimitives.WriteInt64LittleEndian(_bytes.GetSpan(sizeof(long)), value);
        _bytes.Advance(bytes);
    }
}
