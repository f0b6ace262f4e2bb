using System.Text;
using ShardStore.Lua;
using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>Converts a script's result to a reply. It calls no metamethods. A table can occur many times in a result,
/// so the conversion is subject to the script's limits.</summary>
/// <param name="meter">The script's meter.</param>
/// <param name="reply">Its protocol is the client's.</param>
/// <param name="scriptProtocol">The protocol that the script has chosen with redis.setresp.</param>
internal readonly struct LuaReplyWriter(LuaMeter meter, RespWriter reply, int scriptProtocol)
{
    private const int DepthMax = 1_000;

    private bool IsResp3 => reply.Protocol >= 3;

    public void Write(LuaValue value, int depth = 0)
    {
        meter.Descend(depth);
        if (reply.Length > LuaProgram.MemoryBytesMax)
            throw new LuaLimitException(LuaLimit.Memory);
        if (depth > DepthMax)
            reply.WriteError("ERR reached lua stack limit");
        else if (value.IsNumber)
            reply.WriteInteger(LuaNumber.ToInteger(value.Number));
        else if (value.String is { } text)
            WriteBulk('$', text);
        else if (value.Table is { } table)
            WriteTable(table, depth + 1);
        else if (value.IsBoolean && scriptProtocol == 3 && IsResp3)
            WriteLine('#', value.IsTrue ? "t" : "f");
        else if (value.IsBoolean && (scriptProtocol == 3 || value.IsTrue))
            reply.WriteInteger(value.IsTrue ? 1 : 0);
        else
            reply.WriteNull();
    }

    private void WriteLine(char type, string text)
    {
        reply.WriteRaw([(byte)type]);
        WriteTerminated(OneLine(text));
    }

    private static string OneLine(string text) => text.Replace('\r', ' ').Replace('\n', ' ');

    /// <summary>Replicas never run a script, so the text need not depend on the cluster's level.</summary>
    private static string TextOf(double number) => double.IsNaN(number) ? "nan"
        : number == 0 && double.IsNegative(number) ? "-0" : Score.ToText(number, CommandLevel.Current);

    private void WriteTable(LuaTable table, int depth)
    {
        if (table["err"].String is { } error)
            WriteLine('-', error);
        else if (table["ok"].String is { } status)
            WriteLine('+', status);
        else if (table["double"] is { IsNumber: true } number)
            WriteNumber(',', TextOf(number.Number));
        else if (table["big_number"].String is { } digits)
            WriteNumber('(', OneLine(digits));
        else if (table["verbatim_string"].Table is { } verbatim
            && (verbatim["format"].String, verbatim["string"].String) is ({ } format, { } text))
            WriteBulk(IsResp3 ? '=' : '$', IsResp3 ? $"{format.PadRight(3)[..3]}:{text}" : text);
        else if (table["map"].Table is { } map)
            WritePairs(map, depth, hasValues: true);
        else if (table["set"].Table is { } set)
            WritePairs(set, depth, hasValues: false);
        else
            WriteArray(table, depth);
    }

    /// <summary>The array ends before the first nil.</summary>
    private void WriteArray(LuaTable table, int depth)
    {
        var count = 0;
        while (!table[count + 1].IsNil)
            count++;
        meter.Charge(count);
        reply.WriteArrayHeader(count);
        for (var i = 1; i <= count; i++)
            Write(table[i], depth);
    }

    private void WritePairs(LuaTable table, int depth, bool hasValues)
    {
        if (hasValues)
            reply.WriteMapHeader(table.Shape().Count);
        else
            reply.WriteSetHeader(table.Shape().Count);
        for (var position = 0; table.MoveNext(ref position, out var key, out var value);)
        {
            Write(key, depth);
            if (hasValues)
                Write(value, depth);
        }
    }

    private void WriteNumber(char type, string text)
    {
        if (IsResp3)
            WriteLine(type, text);
        else
            WriteBulk('$', text);
    }

    private void WriteBulk(char type, string text)
    {
        WriteLine(type, LuaNumber.Format(text.Length));
        WriteTerminated(text);
    }

    private void WriteTerminated(string text)
    {
        meter.Charge(text.Length / 2);
        reply.Advance(Encoding.Latin1.GetBytes(text, reply.GetSpan(text.Length)));
        reply.WriteRaw("\r\n"u8);
    }
}
