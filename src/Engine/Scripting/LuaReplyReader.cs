using System.Globalization;
using ShardStore.Lua;

namespace ShardStore.Engine;

/// <summary>Converts a command's reply to a Lua value. The reply comes from this node, so it is well-formed.</summary>
internal ref struct LuaReplyReader(LuaState state, ReadOnlySpan<byte> reply)
{
    private ReadOnlySpan<byte> _rest = reply;

    public LuaValue Read()
    {
        var end = _rest.IndexOf((byte)'\r');
        var type = (char)_rest[0];
        var line = _rest[1..end];
        _rest = _rest[(end + 2)..];
        state.Meter.Charge(10);
        return type switch
        {
            ':' => long.Parse(line, CultureInfo.InvariantCulture),
            '+' => state.Tagged("ok", state.NewString(line)),
            '-' => state.Tagged("err", state.NewString(line)),
            '$' or '*' when line[0] == '-' => false,
            '$' => state.NewString(ReadBulk(line)),
            '*' => ReadElements(type, line),
            '%' => state.Tagged("map", ReadElements(type, line)),
            '~' => state.Tagged("set", ReadElements(type, line)),
            ',' when LuaNumber.TryParse(LuaValue.Decode(line), out var number) => state.Tagged("double", number),
            '#' => line[0] == 't',
            '_' => LuaValue.Nil,
            _ => throw new InvalidDataException($"A script cannot receive a reply of type '{type}'."),
        };
    }

    private ReadOnlySpan<byte> ReadBulk(ReadOnlySpan<byte> header)
    {
        var bulk = _rest[..int.Parse(header, CultureInfo.InvariantCulture)];
        _rest = _rest[(bulk.Length + 2)..];
        return bulk;
    }

    private LuaTable ReadElements(char type, ReadOnlySpan<byte> header)
    {
        var count = int.Parse(header, CultureInfo.InvariantCulture);
        var table = new LuaTable(state.Meter, type == '*' ? count : 0);
        state.Push(table);
        for (var i = 1; i <= count; i++)
            table[type == '*' ? i : Read()] = type == '~' ? true : Read();
        state.Top--;
        return table;
    }
}
