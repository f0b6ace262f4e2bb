namespace ShardStore.Lua;

internal static class StringLibrary
{
    public static LuaTable Table { get; } = LuaTable.Library(
        ("byte", Byte), ("char", Char), ("rep", Repeat), ("reverse", Reverse), ("format", StringFormat.Format),
        ("gmatch", StringSearch.Iterate), ("gfind", StringSearch.Iterate), ("gsub", StringSearch.Substitute),
        ("find", StringSearch.Find), ("match", StringSearch.Match),
        ("dump", _ => throw new LuaUnsupportedException("string.dump")),
        ("len", call => call.String(1).Length),
        ("sub", call => call.State.NewString(Slice(call.String(1), call.Integer(2), call.Integer(3, -1)))),
        ("lower", call => FlipCase(call, 'A')),
        ("upper", call => FlipCase(call, 'a')));

    public static LuaTable Metatable { get; } = new() { IsReadOnly = true, ["__index"] = Table };

    /// <summary>Converts a position that counts from 1, or from the end if it is negative, to an offset.</summary>
    public static int StartOffset(string text, int position) =>
        Math.Clamp(position < 0 ? text.Length + position : position - 1, 0, text.Length);

    private static ReadOnlySpan<char> Slice(string text, int first, int last)
    {
        var start = StartOffset(text, first);
        return text.AsSpan(start..Math.Clamp(last < 0 ? text.Length + last + 1 : last, start, text.Length));
    }

    private static LuaValue Byte(LuaCall call)
    {
        var first = call.Integer(2, 1);
        var bytes = Slice(call.String(1), first, call.Integer(3, first));
        if (bytes.Length > LuaCall.ResultsMax)
            throw call.State.Error("stack overflow (string slice too long)");
        foreach (var code in bytes)
            call.State.Push(code);
        return LuaValue.Pushed;
    }

    private static LuaValue Char(LuaCall call)
    {
        var text = new LuaBuffer(call.Meter);
        for (var i = 1; i <= call.Count; i++)
        {
            var code = call.Integer(i);
            text.Append(code is >= 0 and <= byte.MaxValue ? (char)code : throw call.BadArgument(i, "invalid value"));
        }
        return text.Finish();
    }

    private static LuaValue Repeat(LuaCall call)
    {
        var text = call.String(1);
        var length = (long)text.Length * Math.Max(0, call.Integer(2));
        call.Meter.AllocateString(length);
        return string.Create((int)length, text, static (result, text) =>
        {
            text.CopyTo(result);
            for (var filled = text.Length; filled < result.Length; filled *= 2)
                result[..Math.Min(filled, result.Length - filled)].CopyTo(result[filled..]);
        });
    }

    private static LuaValue Reverse(LuaCall call)
    {
        var text = call.String(1);
        call.Meter.AllocateString(text.Length);
        return string.Create(text.Length, text, static (result, text) =>
        {
            text.CopyTo(result);
            result.Reverse();
        });
    }

    /// <summary>Changes only the 26 ASCII letters from <paramref name="first"/> on, as in the C locale.</summary>
    private static LuaValue FlipCase(LuaCall call, char first)
    {
        var text = call.String(1);
        call.Meter.AllocateString(text.Length);
        return string.Create(text.Length, text, (result, text) =>
        {
            for (var i = 0; i < text.Length; i++)
                result[i] = (uint)(text[i] - first) < 26 ? (char)(text[i] ^ 0x20) : text[i];
        });
    }
}
