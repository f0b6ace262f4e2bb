using System.Buffers.Text;
using System.Text;
using ShardStore.Resp;
using static ShardStore.Engine.KeySpec;

namespace ShardStore.Engine;

/// <summary>Values that are numbers.</summary>
internal static class CounterCommands
{
    private const CommandFlags Flags = CommandFlags.Write | CommandFlags.DenyOutOfMemory | CommandFlags.Fast;

    public static CommandSpec[] All =>
    [
        new("incr", 2, Flags, "Increment an integer by one")
            { Keys = [Key(1, KeyPermissions.All)], OnShard = (context, a) => Add(context, a[1], 1) },
        new("decr", 2, Flags, "Decrement an integer by one")
            { Keys = [Key(1, KeyPermissions.All)], OnShard = (context, a) => Add(context, a[1], -1) },
        new("incrby", 3, Flags, "Increment an integer by a given amount")
            { Keys = [Key(1, KeyPermissions.All)], OnShard = IncrBy },
        new("decrby", 3, Flags, "Decrement an integer by a given amount")
            { Keys = [Key(1, KeyPermissions.All)], OnShard = DecrBy },
        new("incrbyfloat", 3, Flags, "Increment a floating-point number by a given amount")
            { Keys = [Key(1, KeyPermissions.All)], OnShard = IncrByFloat },
    ];

    private static void IncrBy(ShardContext context, ArgumentList arguments)
    {
        if (Token.TryInteger(context.Reply, arguments[2], out var by))
            Add(context, arguments[1], by);
    }

    private static void DecrBy(ShardContext context, ArgumentList arguments)
    {
        if (!Token.TryInteger(context.Reply, arguments[2], out var by))
            return;
        if (by == long.MinValue)
            context.Reply.WriteError(RespErrorText.DecrementOverflow);
        else
            Add(context, arguments[1], -by);
    }

    private static void Add(ShardContext context, ReadOnlySpan<byte> key, long by)
    {
        long value = 0;
        var stored = StringValue.Open(context, key);
        if (stored.Exists && !Token.TryInteger(context.Reply, stored.ReadNumber(), out value))
            return;
        if ((by > 0 && value > long.MaxValue - by) || (by < 0 && value < long.MinValue - by))
        {
            context.Reply.WriteError(RespErrorText.Overflow);
            return;
        }
        Span<byte> digits = stackalloc byte[20];
        Utf8Formatter.TryFormat(value + by, digits, out var count);
        context.Keys.Put(key, digits[..count], stored.ExpireAtMs);
        context.NotifyString("incrby"u8, key);
        context.Reply.WriteInteger(value + by);
    }

    private static void IncrByFloat(ShardContext context, ArgumentList arguments)
    {
        var old = ExtendedFloat.Zero;
        var stored = StringValue.Open(context, arguments[1]);
        if ((stored.Exists && !ExtendedFloat.TryParse(stored.ReadNumber(), context.Level, out old))
            || !ExtendedFloat.TryParse(arguments[2], context.Level, out var by))
        {
            context.Reply.WriteError(RespErrorText.NotAFloat);
            return;
        }
        var sum = old.Add(by);
        if (!sum.IsFinite)
        {
            context.Reply.WriteError(RespErrorText.NotFinite);
            return;
        }
        var text = Encoding.ASCII.GetBytes(sum.ToString());
        context.Keys.Put(arguments[1], text, stored.ExpireAtMs);
        context.NotifyString("incrbyfloat"u8, arguments[1]);
        context.Reply.WriteBulk(text);
    }
}
