namespace ShardStore.Lua;

/// <summary>struct.pack, unpack and size, with the sizes and byte order of x86-64.</summary>
internal static class StructLibrary
{
    public static LuaTable Table { get; } = LuaTable.Library(("pack", Pack), ("unpack", Unpack), ("size", Size));

    private static LuaValue Pack(LuaCall call)
    {
        var result = new LuaBuffer(call.Meter);
        var argument = 1;
        for (var field = new Fields(call); field.MoveNext();)
        {
            result.Append('\0', field.PaddingAt(result.Length));
            if (field.Code is 'c' or 's')
            {
                var text = call.String(++argument);
                if (text.Length < field.Size)
                    throw call.BadArgument(argument, "string too short");
                result.Append(field.Size == 0 ? text : text.AsSpan(0, field.Size));
                result.Append('\0', field.Code == 's' ? 1 : 0);
                continue;
            }
            var bits = field.Code switch
            {
                'x' => 0UL,
                'f' => BitConverter.SingleToUInt32Bits((float)call.Number(++argument)),
                'd' => BitConverter.DoubleToUInt64Bits(call.Number(++argument)),
                _ => LuaNumber.ToUnsigned(call.Number(++argument)),
            };
            result.AppendInteger(bits, field.Size, field.IsBigEndian);
        }
        return result.Finish();
    }

    private static LuaValue Unpack(LuaCall call)
    {
        var (state, resultsAt, input) = (call.State, call.State.Top, call.String(2));
        var at = call.Integer(3, 1) - 1L;
        if (at < 0)
            throw call.BadArgument(3, "offset must be 1 or greater");
        for (var field = new Fields(call); field.MoveNext();)
        {
            at += field.PaddingAt(at);
            var size = field is { Code: 'c', Size: 0 } ? PopSize(state, resultsAt) : field.Size;
            if (size < 0 || at + size > input.Length)
                throw call.BadArgument(2, "data string too short");
            var rest = input.AsSpan((int)at);
            if (field.Code == 's' && (size = rest.IndexOf('\0') + 1) == 0)
                throw state.Error("unfinished string in data");
            if (field.Code is 'c' or 's')
                state.Push(state.NewString(rest[..(field.Code == 's' ? size - 1 : size)]));
            else if (field.Code != 'x')
                state.Push(ToNumber(field, LuaBuffer.ReadInteger(rest[..size], field.IsBigEndian)));
            at += size;
        }
        return call.Return(at + 1);
    }

    private static int PopSize(LuaState state, int resultsAt) =>
        state.Top > resultsAt && state.TryNumber(state.PopFirst(state.Top - 1), out var size)
            ? (int)size : throw state.Error("format 'c0' needs a previous size");

    private static double ToNumber(Fields field, ulong bits) => field.Code switch
    {
        'f' => BitConverter.UInt32BitsToSingle((uint)bits),
        'd' => BitConverter.UInt64BitsToDouble(bits),
        >= 'a' => LuaBuffer.ExtendSign(bits, field.Size),
        _ => bits,
    };

    private static LuaValue Size(LuaCall call)
    {
        var size = 0L;
        for (var field = new Fields(call); field.MoveNext();)
        {
            if (field is { Code: 'c' or 's', Size: 0 })
                throw call.BadArgument(1, $"option '{(field.Code == 's' ? "s" : "c0")}' has no fixed size");
            size += field.PaddingAt(size) + field.Size;
        }
        return size;
    }

    /// <summary>Enumerates the fields of the format in a call's first argument.</summary>
    private sealed class Fields(LuaCall call)
    {
        private const int IntegerBytesMax = 32;

        private readonly string _format = call.String(1);
        private int _at;
        private int _alignment = 1;

        public char Code { get; private set; }
        public int Size { get; private set; }
        public bool IsBigEndian { get; private set; }

        public int PaddingAt(long offset)
        {
            var unit = Math.Min(Size, _alignment);
            return Code == 'c' || unit == 0 ? 0 : (int)((unit - (offset & (unit - 1))) & (unit - 1));
        }

        public bool MoveNext()
        {
            while (_at < _format.Length)
            {
                call.Meter.Charge(10);
                Code = _format[_at++];
                if (Code is '<' or '>' or '=')
                    IsBigEndian = Code == '>';
                if (Code == '!' && !int.IsPow2(_alignment = ReadCount(fallback: 8)))
                    throw call.State.Error($"alignment {_alignment} is not a power of 2");
                if (Code is '<' or '>' or '=' or '!' or ' ')
                    continue;
                Size = ReadSize();
                return true;
            }
            return false;
        }

        private int ReadSize() => Code switch
        {
            's' => 0,
            'b' or 'B' or 'x' => 1,
            'h' or 'H' => 2,
            'f' => 4,
            'l' or 'L' or 'T' or 'd' => 8,
            'c' => ReadCount(fallback: 1),
            'i' or 'I' => ReadCount(fallback: 4) is var size && size <= IntegerBytesMax ? size
                : throw call.State.Error($"integral size {size} is larger than limit of {IntegerBytesMax}"),
            _ => throw call.BadArgument(1, $"invalid format option '{Code}'"),
        };

        private int ReadCount(int fallback)
        {
            var start = _at;
            for (; _at < _format.Length && char.IsAsciiDigit(_format[_at]); _at++)
                call.Meter.Charge(1);
            return _at == start ? fallback
                : int.TryParse(_format.AsSpan(start.._at), out var count) ? count
                : throw call.State.Error("integral size overflow");
        }
    }
}
