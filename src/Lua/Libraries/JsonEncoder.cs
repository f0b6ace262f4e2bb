using System.Buffers;

namespace ShardStore.Lua;

/// <summary>cjson.encode.</summary>
internal readonly struct JsonEncoder(LuaState state, JsonSettings settings)
{
    /// <summary>The characters that have a short escape, and the letters that stand for them.</summary>
    public const string Escaped = "\"\\/\b\f\n\r\t";
    public const string EscapeLetters = "\"\\/bfnrt";

    private static readonly SearchValues<char> s_special =
        SearchValues.Create([.. Enumerable.Range(0, ' ').Select(code => (char)code), .. Escaped, '\x7f']);

    private readonly LuaBuffer _json = new(state.Meter);

    public string Encode(LuaValue value)
    {
        Write(value, depth: 1);
        return _json.Finish();
    }

    private void Write(LuaValue value, int depth)
    {
        state.Meter.Charge(30);
        if (value.String is { } text)
            WriteString(text);
        else if (value.Table is { } table)
            WriteTable(table, depth);
        else if (value.Function is not null)
            throw Failure(value, "type not supported");
        else if (value.IsNumber)
            _json.Append(Format(value.Number));
        else
            _json.Append(!value.IsBoolean ? "null" : value.IsTrue ? "true" : "false");
    }

    private string Format(double number)
    {
        if (!double.IsFinite(number) && settings.EncodesInvalid is not { IsBoolean: true, IsTrue: true })
            return settings.EncodesInvalid.String ?? throw Failure(number, "must not be NaN or Inf");
        return double.IsNaN(number) ? "nan" : LuaNumber.Format(number, settings.Precision);
    }

    private void WriteString(ReadOnlySpan<char> text)
    {
        _json.Append('"');
        for (; text.IndexOfAny(s_special) is >= 0 and var at; text = text[(at + 1)..])
        {
            _json.Append(text[..at]);
            _json.Append('\\');
            _json.Append(Escaped.IndexOf(text[at]) is >= 0 and var known
                ? EscapeLetters.AsSpan(known, 1) : $"u{(int)text[at]:x4}");
        }
        _json.Append(text);
        _json.Append('"');
    }

    private void WriteTable(LuaTable table, int depth)
    {
        if (depth > settings.EncodeDepthMax)
            throw state.Error($"Cannot serialise, excessive nesting ({depth})");
        state.Meter.Descend(depth);
        var length = ArrayLength(table);
        if (length == 0)
        {
            WriteObject(table, depth);
            return;
        }
        for (var i = 1d; i <= length; i++)
        {
            _json.Append(i == 1 ? '[' : ',');
            Write(table[i], depth + 1);
        }
        _json.Append(']');
    }

    private void WriteObject(LuaTable table, int depth)
    {
        _json.Append('{');
        var separator = "";
        for (var position = 0; table.MoveNext(ref position, out var key, out var value); separator = ",")
        {
            _json.Append(separator);
            WriteString(key.IsNumber ? Format(key.Number)
                : key.String ?? throw Failure(key, "table key must be a number or string"));
            _json.Append(':');
            Write(value, depth + 1);
        }
        _json.Append('}');
    }

    /// <summary>Returns 0 if the table must be written as an object.</summary>
    private double ArrayLength(LuaTable table)
    {
        if (table.Shape() is not (var count, { } highest))
            return 0;
        if (settings.SparseRatio == 0 || highest <= (double)count * settings.SparseRatio
            || highest <= settings.SparseLengthSafe)
            return highest;
        return settings.ConvertsSparse.IsTrue ? 0 : throw Failure(table, "excessively sparse array");
    }

    private LuaException Failure(LuaValue value, string reason) =>
        state.Error($"Cannot serialise {value.TypeName}: {reason}");
}
