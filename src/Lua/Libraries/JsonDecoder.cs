using System.Buffers;
using System.Text;

namespace ShardStore.Lua;

/// <summary>cjson.decode. Its error messages name the tokens as CJSON does.</summary>
internal sealed class JsonDecoder(LuaState state, JsonSettings settings, string json)
{
    private static readonly SearchValues<char> s_numberParts =
        SearchValues.Create("0123456789+-.xXabcdefABCDEFintyINTY");

    private int _at;

    // The last token: where it starts, its name or what is wrong with it, and its value unless it is punctuation.
    private int _start;
    private string _token = "";
    private LuaValue _value;

    private ReadOnlySpan<char> Rest => json.AsSpan(_at);

    public LuaValue Decode()
    {
        state.Meter.Charge(json.Length);
        Advance();
        var value = ReadValue(depth: 1);
        return Advance() == "T_END" ? value : throw Unexpected("the end");
    }

    private LuaValue ReadValue(int depth)
    {
        if (_token is not ("T_OBJ_BEGIN" or "T_ARR_BEGIN"))
            return _value.IsNil ? throw Unexpected("value") : _value;
        if (depth > settings.DecodeDepthMax)
            throw state.Error($"Found too many nested data structures ({depth}) at character {_at}");
        state.Meter.Descend(depth);
        var isObject = _token == "T_OBJ_BEGIN";
        var closing = isObject ? "T_OBJ_END" : "T_ARR_END";
        var table = new LuaTable(state.Meter);
        if (Advance() == closing)
            return table;
        state.Push(table);
        for (var index = 1; ; index++, Advance())
        {
            table[isObject ? ReadKey() : index] = ReadValue(depth + 1);
            if (Advance() == closing)
                return state.PopFirst(state.Top - 1);
            if (_token != "T_COMMA")
                throw Unexpected(isObject ? "comma or object end" : "comma or array end");
        }
    }

    private LuaValue ReadKey()
    {
        var key = _value.String ?? throw Unexpected("object key string");
        if (Advance() != "T_COLON")
            throw Unexpected("colon");
        Advance();
        return key;
    }

    private string Advance()
    {
        state.Meter.Charge(20);
        _start = _at = json.Length - Rest.TrimStart(" \t\r\n").Length;
        _value = LuaValue.Nil;
        return _token = Rest switch
        {
            [] or ['\0', ..] => "T_END",
            ['{', ..] => Take("T_OBJ_BEGIN"),
            ['}', ..] => Take("T_OBJ_END"),
            ['[', ..] => Take("T_ARR_BEGIN"),
            [']', ..] => Take("T_ARR_END"),
            [',', ..] => Take("T_COMMA"),
            [':', ..] => Take("T_COLON"),
            ['"', ..] => ReadString(),
            ['t', 'r', 'u', 'e', ..] => Take("T_BOOLEAN", 4, true),
            ['f', 'a', 'l', 's', 'e', ..] => Take("T_BOOLEAN", 5, false),
            ['n', 'u', 'l', 'l', ..] => Take("T_NULL", 4, LuaValue.Null),
            _ => ReadNumber(),
        };
    }

    private string Take(string token, int length = 1, LuaValue value = default)
    {
        _at += length;
        _value = value;
        return token;
    }

    private string ReadNumber()
    {
        var text = Rest.IndexOfAnyExcept(s_numberParts) is >= 0 and var end ? Rest[..end] : Rest;
        var isStandard = text.TrimStart('-') is [>= '1' and <= '9', ..] or ['0'] or ['0', '.' or 'e' or 'E', ..];
        if ((isStandard || settings.DecodesInvalid.IsTrue) && text is not ['.', ..]
            && LuaNumber.TryParse(text, out var number))
            return Take("T_NUMBER", text.Length, number);
        return text is ['-' or (>= '0' and <= '9'), ..] ? "invalid number" : "invalid token";
    }

    private string ReadString()
    {
        _at++;
        if (ReadPlain() is var plain && Rest is ['"', ..])
            return Take("T_STRING", 1, state.NewString(plain));
        var text = new LuaBuffer(state.Meter);
        for (text.Append(plain); Rest is not ['"', ..]; text.Append(ReadPlain()))
        {
            if (ReadEscape(text) is { } problem)
            {
                _start = _at;
                return problem;
            }
        }
        return Take("T_STRING", 1, text.Finish());
    }

    private ReadOnlySpan<char> ReadPlain()
    {
        var plain = Rest.IndexOfAny('"', '\\', '\0') is >= 0 and var end ? Rest[..end] : Rest;
        _at += plain.Length;
        return plain;
    }

    /// <summary>Returns null, or what is wrong.</summary>
    private string? ReadEscape(LuaBuffer text)
    {
        if (Rest is not ['\\', ..])
            return "unexpected end of string";
        if (Rest.Length > 1 && JsonEncoder.EscapeLetters.IndexOf(Rest[1]) is >= 0 and var known)
        {
            text.Append(JsonEncoder.Escaped[known]);
            _at += 2;
            return null;
        }
        if (Rest is not [_, 'u', ..])
            return "invalid escape code";
        if (CodeUnit(Rest) is not { } first
            || !(Rune.TryCreate(first, out var rune) || Rune.TryCreate(first, CodeUnit(Rest[6..]) ?? '\0', out rune)))
            return "invalid unicode escape code";
        Span<byte> bytes = stackalloc byte[4];
        text.Append(LuaValue.Decode(bytes[..rune.EncodeToUtf8(bytes)]));
        _at += 6 * rune.Utf16SequenceLength;
        return null;
    }

    private static char? CodeUnit(ReadOnlySpan<char> text) =>
        text is ['\\', 'u', _, _, _, _, ..] && LuaNumber.TryParseDigits(text[2..6], 16, out var code)
            ? (char)code : null;

    private LuaException Unexpected(string expected) =>
        state.Error($"Expected {expected} but found {_token} at character {_start + 1}");
}
