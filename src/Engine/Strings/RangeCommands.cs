using ShardStore.Resp;
using static ShardStore.Engine.KeySpec;

namespace ShardStore.Engine;

/// <summary>Parts of values.</summary>
internal static class RangeCommands
{
    private const CommandFlags Write =
        CommandFlags.Write | CommandFlags.DenyOutOfMemory | CommandFlags.Rewrites | CommandFlags.Metered;

    public static CommandSpec[] All =>
    [
        new("append", 3, Write | CommandFlags.Fast, "Append to a value")
            { Keys = [Key(1, KeyPermissions.Write)], OnShard = Append },
        new("strlen", 2, CommandFlags.ReadOnly | CommandFlags.Fast, "Get the length of a value")
            { Keys = [Key(1, KeyPermissions.Any)], OnKeys = StrLen },
        new("getrange", 4, CommandFlags.ReadOnly, "Get a part of a value")
            { Keys = [Key(1, KeyPermissions.Read)], OnKeys = GetRange },
        new("substr", 4, CommandFlags.ReadOnly, "Get a part of a value (old name of GETRANGE)")
            { Keys = [Key(1, KeyPermissions.Read)], OnKeys = GetRange },
        new("setrange", 4, Write, "Overwrite a part of a value")
            { Keys = [Key(1, KeyPermissions.Write)], OnShard = SetRange },
    ];

    private static void StrLen(ReadContext context, ArgumentList arguments) =>
        context.Reply.WriteInteger(StringValue.Open(context, arguments[1]).Length);

    private static void Append(ShardContext context, ArgumentList arguments)
    {
        var edit = new StringEdit(context, arguments[1]);
        Overwrite(context, ref edit, edit.Length, arguments[2]);
        context.NotifyString("append"u8, arguments[1]);
    }

    private static void SetRange(ShardContext context, ArgumentList arguments)
    {
        if (!Token.TryInteger(context.Reply, arguments[2], out var offset))
            return;
        if (offset < 0)
        {
            context.Reply.WriteError(RespErrorText.OffsetOutOfRange);
            return;
        }
        var part = arguments[3];
        if (part.Length == 0)
        {
            StrLen(context, arguments);
            return;
        }
        var edit = new StringEdit(context, arguments[1]);
        Overwrite(context, ref edit, (int)Math.Min(offset, int.MaxValue), part);
        context.NotifyString("setrange"u8, arguments[1]);
    }

    private static void Overwrite(ShardContext context, ref StringEdit edit, int offset, scoped ReadOnlySpan<byte> part)
    {
        edit.Extend((long)offset + part.Length, isBitmap: false);
        edit.Write(offset, part);
        edit.Save();
        context.Reply.WriteInteger(edit.Length);
    }

    private static void GetRange(ReadContext context, ArgumentList arguments)
    {
        if (!Token.TryInteger(context.Reply, arguments[2], out var start)
            || !Token.TryInteger(context.Reply, arguments[3], out var end))
            return;
        var value = StringValue.Open(context, arguments[1]);
        var isBackwards = start < 0 && end < 0 && start > end;
        start = Math.Max(start < 0 ? value.Length + start : start, 0);
        end = Math.Min(Math.Max(end < 0 ? value.Length + end : end, 0), value.Length - 1);
        if (isBackwards || start > end || value.Length == 0)
            context.Reply.WriteBulk([]);
        else
            value.Reply((int)start, (int)(end + 1 - start));
    }
}
