using System.Buffers.Binary;
using static ShardStore.Engine.RdbReader;

namespace ShardStore.Engine;

/// <summary>Converts the binary form in which Redis 8.8 stores a JSON document to text. It is CBOR (RFC 8949) with
/// definite lengths. An array of numbers may be a tag and a byte string of little-endian elements (RFC 8746).
/// <para>Numbers keep their exact values. Redis prints the elements of a 16-bit or 32-bit array with fewer digits, but
/// those would be other numbers as doubles.</para></summary>
internal ref struct CborJson
{
    /// <summary>The work of printing a number, in the units of <see cref="WorkBudget"/>.</summary>
    private const int ValueWork = 4 * WorkBudget.Element;

    /// <summary>Escapes can make a string six times as long, so the size is checked after each part.</summary>
    private const int StringPartBytes = 16 << 10;

    private readonly TextBuffer _text = new();
    private readonly WorkBudget? _budget;
    private RdbReader _input;

    private CborJson(ReadOnlySpan<byte> cbor, WorkBudget? budget)
    {
        _input = new RdbReader(cbor);
        _budget = budget;
    }

    private enum Major
    {
        Unsigned,
        Negative,
        Bytes,
        Text,
        Array,
        Map,
        Tag,
        Simple,
    }

    private enum Element
    {
        Unsigned,
        Signed,
        Float,
        BrainFloat,
    }

    /// <summary>The strings of the result have not been checked for valid UTF-8.</summary>
    /// <exception cref="CommandException">The input is malformed, or exceeds the <see cref="JsonLimits"/>.</exception>
    public static ReadOnlySpan<byte> ToText(ReadOnlySpan<byte> cbor, WorkBudget? budget)
    {
        var converter = new CborJson(cbor, budget);
        converter.ReadValue(depth: 0);
        Require(converter._input.Rest.IsEmpty);
        JsonLimits.CheckSize(converter._text.Length);
        return converter._text.From(0).Span;
    }

    /// <summary>The last tag is RedisJSON's own, because the standard has none for bfloat16.</summary>
    private static (Element Kind, int Bytes) ElementOf(ulong tag) => tag switch
    {
        64 => (Element.Unsigned, 1),
        69 or 70 or 71 => (Element.Unsigned, 1 << (int)(tag - 68)),
        72 => (Element.Signed, 1),
        77 or 78 or 79 => (Element.Signed, 1 << (int)(tag - 76)),
        84 or 85 or 86 => (Element.Float, 2 << (int)(tag - 84)),
        0x10000 => (Element.BrainFloat, 2),
        _ => throw new CommandException(BadFormat),
    };

    private static double FloatOf(ulong bits, int bytes) => bytes switch
    {
        2 => (double)BitConverter.UInt16BitsToHalf((ushort)bits),
        4 => BitConverter.UInt32BitsToSingle((uint)bits),
        _ => BitConverter.UInt64BitsToDouble(bits),
    };

    private void ReadValue(int depth)
    {
        Account(ValueWork);
        switch (ReadHead(out var argument, out var argumentBytes))
        {
            case Major.Unsigned:
                AddInteger(argument);
                break;
            case Major.Negative when argument <= long.MaxValue:
                AddInteger(~(long)argument);
                break;
            case Major.Text:
                AddString(_input.ReadRaw(argument));
                break;
            case var major and (Major.Array or Major.Map):
                ReadContainer(argument, major == Major.Map, depth + 1);
                break;
            case Major.Tag:
                ReadNumbers(ElementOf(argument));
                break;
            case Major.Simple when argumentBytes > 1:
                AddReal(FloatOf(argument, argumentBytes));
                break;
            case Major.Simple when argumentBytes == 0 && argument is >= 20 and <= 22:
                _text.Add(argument == 20 ? "false"u8 : argument == 21 ? "true"u8 : "null"u8);
                break;
            default:
                throw new CommandException(BadFormat);
        }
    }

    /// <summary>The low five bits of the first byte are the argument, or say how many bytes it has.</summary>
    private Major ReadHead(out ulong argument, out int argumentBytes)
    {
        var first = _input.ReadByte();
        var low = first & 31;
        Require(low < 28);
        (argument, argumentBytes) = low < 24 ? ((ulong)low, 0) : (0, 1 << (low - 24));
        foreach (var part in _input.ReadRaw((ulong)argumentBytes))
            argument = (argument << 8) | part;
        return (Major)(first >> 5);
    }

    private ReadOnlySpan<byte> ReadString(Major expected)
    {
        Require(ReadHead(out var length, out _) == expected);
        return _input.ReadRaw(length);
    }

    private void ReadContainer(ulong count, bool isMap, int depth)
    {
        JsonLimits.CheckDepth(depth);
        _text.Add(isMap ? '{' : '[');
        for (ulong i = 0; i < count; i++)
        {
            _text.Add(i > 0 ? ","u8 : []);
            if (isMap)
            {
                AddString(ReadString(Major.Text));
                _text.Add(':');
            }
            ReadValue(depth);
        }
        _text.Add(isMap ? '}' : ']');
    }

    private void ReadNumbers((Element Kind, int Bytes) element)
    {
        var packed = ReadString(Major.Bytes);
        Require(packed.Length % element.Bytes == 0);
        Span<byte> padded = stackalloc byte[sizeof(ulong)];
        padded.Clear();
        _text.Add('[');
        for (int at = 0, unusedBits = 64 - (8 * element.Bytes); at < packed.Length; at += element.Bytes)
        {
            Account(ValueWork);
            _text.Add(at > 0 ? ","u8 : []);
            packed.Slice(at, element.Bytes).CopyTo(padded);
            var bits = BinaryPrimitives.ReadUInt64LittleEndian(padded);
            if (element.Kind == Element.Unsigned)
                AddInteger(bits);
            else if (element.Kind == Element.Signed)
                AddInteger((long)bits << unusedBits >> unusedBits);
            else
                AddReal(element.Kind == Element.Float ? FloatOf(bits, element.Bytes) : FloatOf(bits << 16, 4));
        }
        _text.Add(']');
    }

    private readonly void AddInteger(Int128 number) => new JsonNumber(number, 0).Write(_text);

    /// <summary>JSON has no infinity and no NaN, and Redis also loads them as null.</summary>
    private readonly void AddReal(double number)
    {
        if (double.IsFinite(number))
            new JsonNumber(null, number).Write(_text);
        else
            _text.Add("null"u8);
    }

    private readonly void AddString(ReadOnlySpan<byte> content)
    {
        _text.Add('"');
        for (var at = 0; at < content.Length; at += StringPartBytes)
        {
            var part = content[at..Math.Min(content.Length, at + StringPartBytes)];
            Account(part.Length);
            JsonText.Escape(part, _text);
        }
        _text.Add('"');
    }

    private readonly void Account(int work)
    {
        _budget?.Charge(work);
        JsonLimits.CheckSize(_text.Length);
    }
}
