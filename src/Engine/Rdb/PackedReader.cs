using System.Numerics;
using static ShardStore.Engine.RdbReader;

namespace ShardStore.Engine;

internal enum PackedKind
{
    Listpack,
    Ziplist,
    Intset,
}

/// <summary>Reads the elements of Redis's compact encodings. Integers are returned as text, and every element stays
/// valid after further reads.</summary>
internal ref struct PackedReader
{
    private const byte End = 0xFF;

    private readonly PackedKind _kind;
    private readonly int _integerBytes;
    private RdbReader _bytes;

    public PackedReader(ReadOnlySpan<byte> packed, PackedKind kind = PackedKind.Listpack)
    {
        _kind = kind;
        _bytes = new RdbReader(packed);
        if (kind == PackedKind.Intset)
        {
            _integerBytes = (int)_bytes.ReadInteger(4);
            Require(_integerBytes is 2 or 4 or 8 && _bytes.ReadInteger(4) * _integerBytes == _bytes.Rest.Length);
            return;
        }
        Require(_bytes.ReadInteger(4) == packed.Length && packed[^1] == End);
        _bytes = new RdbReader(packed[..^1]);
        _bytes.ReadRaw(kind == PackedKind.Listpack ? 6UL : 10);
    }

    public readonly bool HasMore => !_bytes.Rest.IsEmpty;

    public ReadOnlySpan<byte> Next() => _kind switch
    {
        PackedKind.Listpack => NextOfListpack(),
        PackedKind.Ziplist => NextOfZiplist(),
        _ => TextOf(_bytes.ReadInteger(_integerBytes)),
    };

    public long NextInteger() => Token.Integer(Next(), error: BadFormat);

    private ReadOnlySpan<byte> NextOfListpack()
    {
        var before = _bytes.Rest.Length;
        var first = _bytes.ReadByte();
        var element = first switch
        {
            < 0x80 => TextOf(first),
            < 0xC0 => _bytes.ReadRaw(first & 0x3FUL),
            < 0xE0 => TextOf(((first << 8) | _bytes.ReadByte()) << 19 >> 19),
            < 0xF0 => _bytes.ReadRaw(((first & 0x0FUL) << 8) | _bytes.ReadByte()),
            0xF0 => _bytes.ReadRaw((ulong)_bytes.ReadInteger(4)),
            <= 0xF4 => TextOf(_bytes.ReadInteger(first == 0xF4 ? 8 : first - 0xEF)),
            _ => throw new CommandException(BadFormat),
        };
        // The element's size follows in groups of seven bits, for walking backward. For the largest size that fits
        // into two or more groups, Redis writes an additional group of zeros in front.
        var groups = (BitOperations.Log2((uint)(before - _bytes.Rest.Length)) / 7) + 1;
        _bytes.ReadRaw((ulong)(_bytes.Rest is [0, ..] ? groups + 1 : groups));
        return element;
    }

    private ReadOnlySpan<byte> NextOfZiplist()
    {
        // The size of the previous element.
        if (_bytes.ReadByte() == 0xFE)
            _bytes.ReadRaw(4);
        if (_bytes.Rest is [<= RdbWriter.Length32, ..])
            return _bytes.ReadRaw(_bytes.ReadLength());
        var first = _bytes.ReadByte();
        return TextOf(first switch
        {
            0xFE => _bytes.ReadInteger(1),
            0xC0 => _bytes.ReadInteger(2),
            0xF0 => _bytes.ReadInteger(3),
            0xD0 => _bytes.ReadInteger(4),
            0xE0 => _bytes.ReadInteger(8),
            >= 0xF1 and <= 0xFD => first - 0xF1,
            _ => throw new CommandException(BadFormat),
        });
    }
}
