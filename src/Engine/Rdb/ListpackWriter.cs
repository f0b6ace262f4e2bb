using System.Buffers.Binary;

namespace ShardStore.Engine;

/// <summary>Builds a listpack, which <see cref="PackedReader"/> reads.</summary>
internal sealed class ListpackWriter
{
    private readonly RdbWriter _elements = new();
    private int _count;

    public void AddIntegers(params ReadOnlySpan<long> numbers)
    {
        Span<byte> wide = stackalloc byte[sizeof(long)];
        foreach (var number in numbers)
        {
            BinaryPrimitives.WriteInt64LittleEndian(wide, number);
            if (number is >= 0 and < 0x80)
                Add((byte)number, []);
            else if (number == (int)number)
                Add(0xF3, wide[..sizeof(int)]);
            else
                Add(0xF4, wide);
        }
    }

    public void AddString(ReadOnlySpan<byte> text)
    {
        Span<byte> length = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(length, text.Length);
        if (text.Length < 64)
            Add((byte)(0x80 | text.Length), [], text);
        else
            Add(0xF0, length, text);
    }

    /// <summary>Writes the listpack as an RDB string.</summary>
    public void WriteTo(RdbWriter payload)
    {
        Span<byte> header = stackalloc byte[6];
        var bytes = header.Length + _elements.Written.Length + 1;
        BinaryPrimitives.WriteInt32LittleEndian(header, bytes);
        BinaryPrimitives.WriteUInt16LittleEndian(header[4..], ushort.CreateSaturating(_count));
        payload.WriteLength((ulong)bytes);
        payload.WriteRaw(header);
        payload.WriteRaw(_elements.Written);
        payload.WriteByte(0xFF);
    }

    private void Add(byte code, ReadOnlySpan<byte> number, ReadOnlySpan<byte> text = default)
    {
        _count++;
        _elements.WriteByte(code);
        _elements.WriteRaw(number);
        _elements.WriteRaw(text);
        // The size follows in groups of seven bits. From two groups on, Redis adds the next one a size too early.
        var size = 1 + number.Length + text.Length;
        var groups = size < 0x80 ? 1 : Varint.SizeOf(size + 1);
        for (var i = 1; i <= groups; i++)
            _elements.WriteByte((byte)((size >> (7 * (groups - i))) | (i > 1 ? 0x80 : 0)));
    }
}
