namespace ShardStore.Lua;

/// <summary>Decodes MessagePack. A length in the input never causes an allocation before its elements are read.
/// </summary>
internal sealed class MessagePackReader(LuaState state, string input)
{
    public int Offset { get; set; }

    public LuaValue Read(int depth)
    {
        state.Meter.Charge(10);
        int tag = Take(1)[0];
        return tag switch
        {
            < 0x80 or >= 0xe0 => (sbyte)tag,
            < 0x90 => ReadMap((uint)tag & 0xf, depth),
            < 0xa0 => ReadArray((uint)tag & 0xf, depth),
            < 0xc0 => state.NewString(Take((uint)tag & 0x1f)),
            0xc0 => LuaValue.Nil,
            0xc2 or 0xc3 => tag == 0xc3,
            0xca => BitConverter.UInt32BitsToSingle((uint)ReadInteger(4)),
            0xcb => BitConverter.UInt64BitsToDouble(ReadInteger(8)),
            >= 0xcc and <= 0xcf => ReadInteger(1 << (tag - 0xcc)),
            >= 0xd0 and <= 0xd3 => LuaBuffer.ExtendSign(ReadInteger(1 << (tag - 0xd0)), 1 << (tag - 0xd0)),
            >= 0xd9 and <= 0xdb => state.NewString(Take(ReadInteger(1 << (tag - 0xd9)))),
            0xdc or 0xdd => ReadArray(ReadInteger(2 << (tag - 0xdc)), depth),
            0xde or 0xdf => ReadMap(ReadInteger(2 << (tag - 0xde)), depth),
            _ => throw state.Error("Bad data format in input."),
        };
    }

    private LuaValue ReadArray(ulong count, int depth)
    {
        var table = PushTable(depth);
        for (var i = 1; (ulong)i <= count; i++)
            table.SetRange(i, [Read(depth + 1)]);
        return state.PopFirst(state.Top - 1);
    }

    private LuaValue ReadMap(ulong count, int depth)
    {
        var table = PushTable(depth);
        for (; count > 0; count--)
        {
            state.Push(Read(depth + 1));
            var value = Read(depth + 1);
            state.RawSet(table, state.PopFirst(state.Top - 1), value);
        }
        return state.PopFirst(state.Top - 1);
    }

    private LuaTable PushTable(int depth)
    {
        state.Meter.Descend(depth);
        var table = new LuaTable(state.Meter);
        state.Push(table);
        return table;
    }

    private ulong ReadInteger(int size) => LuaBuffer.ReadInteger(Take((ulong)size), isBigEndian: true);

    private ReadOnlySpan<char> Take(ulong count) => count <= (ulong)(input.Length - Offset)
        ? input.AsSpan(Offset..(Offset += (int)count))
        : throw state.Error("Missing bytes in input.");
}
