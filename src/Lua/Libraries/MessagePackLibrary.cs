namespace ShardStore.Lua;

/// <summary>The interface of lua-cmsgpack, which has no binary and extension types.</summary>
internal static class MessagePackLibrary
{
    /// <summary>Deeper tables are written as nil, which also ends a cycle.</summary>
    private const int NestingMax = 16;

    public static LuaTable Table { get; } = LuaTable.Library(
        ("pack", Pack),
        ("unpack", call => Unpack(call, countMax: 0, offset: 0)),
        ("unpack_one", call => Unpack(call, countMax: 1, call.Integer(2, 0))),
        ("unpack_limit", call => Unpack(call, call.Integer(2), call.Integer(3, 0))));

    /// <summary>With a limit or an offset, the first result is the next offset, or -1 at the end.</summary>
    private static LuaValue Unpack(LuaCall call, int countMax, int offset)
    {
        var (state, at, input) = (call.State, call.State.Top, call.String(1));
        if (offset < 0 || countMax < 0)
            throw state.Error($"Invalid request to unpack with offset of {offset} and limit of {countMax}.");
        if (offset > input.Length)
            throw state.Error($"Start offset {offset} greater than input length {input.Length}.");
        var isPartial = countMax > 0 || offset > 0;
        var reader = new MessagePackReader(state, input) { Offset = offset };
        state.Resize(isPartial ? at + 1 : at);
        for (var count = 0; reader.Offset < input.Length && (!isPartial || count < countMax); count++)
            state.Push(reader.Read(depth: 1));
        if (isPartial)
            state.Stack[at] = reader.Offset == input.Length ? -1 : reader.Offset;
        return LuaValue.Pushed;
    }

    private static LuaValue Pack(LuaCall call)
    {
        if (call.Count == 0)
            throw call.BadArgument(0, "MessagePack pack needs input.");
        var output = new LuaBuffer(call.Meter);
        for (var i = 1; i <= call.Count; i++)
            Write(output, call[i], nesting: 0);
        return output.Finish();
    }

    private static void Write(LuaBuffer output, LuaValue value, int nesting)
    {
        if (value.IsNumber)
            WriteNumber(output, value.Number);
        else if (value.String is { } text)
            WriteString(output, text);
        else if (value.Table is { } table && nesting < NestingMax)
            WriteTable(output, table, nesting + 1);
        else
            output.Append(!value.IsBoolean ? '\xc0' : value.IsTrue ? '\xc3' : '\xc2');
    }

    private static void WriteNumber(LuaBuffer output, double number)
    {
        var integer = LuaNumber.ToInteger(number);
        if (integer == number)
            WriteHeader(output, integer, FormatOf(integer));
        else if ((float)number == number)
            WriteHeader(output, BitConverter.SingleToUInt32Bits((float)number), (0xca, 4));
        else
            WriteHeader(output, BitConverter.DoubleToInt64Bits(number), (0xcb, 8));
    }

    private static (int Tag, int Size) FormatOf(long integer) => integer switch
    {
        > uint.MaxValue => (0xcf, 8),
        > ushort.MaxValue => (0xce, 4),
        > byte.MaxValue => (0xcd, 2),
        > sbyte.MaxValue => (0xcc, 1),
        >= -32 => ((byte)integer, 0),
        >= sbyte.MinValue => (0xd0, 1),
        >= short.MinValue => (0xd1, 2),
        >= int.MinValue => (0xd2, 4),
        _ => (0xd3, 8),
    };

    private static void WriteString(LuaBuffer output, string text)
    {
        WriteHeader(output, text.Length, text.Length switch
        {
            < 32 => (0xa0 + text.Length, 0),
            <= byte.MaxValue => (0xd9, 1),
            <= ushort.MaxValue => (0xda, 2),
            _ => (0xdb, 4),
        });
        output.Append(text);
    }

    private static void WriteTable(LuaBuffer output, LuaTable table, int nesting)
    {
        var (count, highest) = table.Shape();
        var isArray = highest == count;
        WriteHeader(output, count, count switch
        {
            < 16 => ((isArray ? 0x90 : 0x80) + count, 0),
            <= ushort.MaxValue => (isArray ? 0xdc : 0xde, 2),
            _ => (isArray ? 0xdd : 0xdf, 4),
        });
        for (var position = 0; table.MoveNext(ref position, out var key, out var value);)
        {
            if (!isArray)
                Write(output, key, nesting);
            Write(output, value, nesting);
        }
    }

    private static void WriteHeader(LuaBuffer output, long bits, (int Tag, int Size) format)
    {
        output.Append((char)format.Tag);
        output.AppendInteger((ulong)bits, format.Size, isBigEndian: true);
    }
}
