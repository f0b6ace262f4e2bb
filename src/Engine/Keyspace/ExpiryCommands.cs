using ShardStore.Resp;
using static ShardStore.Engine.KeySpec;

namespace ShardStore.Engine;

/// <summary>Times to live. Only the leader's clock, as carried by the entry, decides.</summary>
internal static class ExpiryCommands
{
    private const CommandFlags Write = CommandFlags.Write | CommandFlags.Fast | CommandFlags.Rewrites;
    private const CommandFlags Read = CommandFlags.ReadOnly | CommandFlags.Fast;

    public static CommandSpec[] All =>
    [
        Expire("expire", ExpiryUnit.Seconds, "Set a time to live in seconds"),
        Expire("pexpire", ExpiryUnit.Milliseconds, "Set a time to live in milliseconds"),
        Expire("expireat", ExpiryUnit.UnixSeconds, "Set the Unix time in seconds at which a key expires"),
        Expire("pexpireat", ExpiryUnit.UnixMilliseconds, "Set the Unix time in milliseconds at which a key expires"),
        Time("ttl", ExpiryUnit.Seconds, "Get the time to live in seconds"),
        Time("pttl", ExpiryUnit.Milliseconds, "Get the time to live in milliseconds"),
        Time("expiretime", ExpiryUnit.UnixSeconds, "Get the Unix time in seconds at which a key expires"),
        Time("pexpiretime", ExpiryUnit.UnixMilliseconds, "Get the Unix time in milliseconds at which a key expires"),
        new("persist", 2, Write, "Remove the time to live of a key")
            { Keys = [Key(1, KeyPermissions.Write)], OnShard = Persist },
    ];

    private static CommandSpec Expire(string name, ExpiryUnit unit, string summary) => new(name, -3, Write, summary)
    {
        Keys = [Key(1, KeyPermissions.Write)],
        OnShard = (context, a) => SetExpiry(context, a, unit, name),
    };

    private static CommandSpec Time(string name, ExpiryUnit unit, string summary) => new(name, 2, Read, summary)
    {
        Keys = [Key(1, KeyPermissions.Read)],
        OnKeys = (context, a) => ReplyTime(context, a[1], unit),
    };

    private static void SetExpiry(ShardContext context, ArgumentList arguments, ExpiryUnit unit, string name)
    {
        var error = ExpiryCondition.TryParse(arguments, out var condition);
        if (error != null)
        {
            context.Reply.WriteError(error);
            return;
        }
        if (!Token.TryInteger(context.Reply, arguments[2], out var time))
            return;
        if (!ExpiryTime.TryAbsolute(time, unit, context.NowMs, out var expireAtMs))
        {
            context.Reply.WriteError(RespErrorText.InvalidExpire(name));
            return;
        }
        var record = context.Keys.Record;
        if (!context.Keys.TryRead(arguments[1]) || !condition.Allows(record.ExpireAtMs, expireAtMs))
        {
            context.Reply.WriteInteger(0);
            return;
        }
        if (expireAtMs <= context.NowMs)
            context.Keys.Delete(arguments[1]);
        else
            context.Keys.SetExpiry(arguments[1], expireAtMs);
        context.NotifyGeneric(expireAtMs <= context.NowMs ? "del"u8 : "expire"u8, arguments[1]);
        context.Reply.WriteInteger(1);
    }

    private static void ReplyTime(ReadContext context, ReadOnlySpan<byte> key, ExpiryUnit unit)
    {
        if (!context.Keys.TryRead(key))
        {
            context.Reply.WriteInteger(-2);
            return;
        }
        var expireAtMs = context.Keys.Record.ExpireAtMs;
        if (expireAtMs == 0)
        {
            context.Reply.WriteInteger(-1);
            return;
        }
        var time = unit.IsAbsolute ? expireAtMs : Math.Max(expireAtMs - context.NowMs, 0);
        context.Reply.WriteInteger(unit.IsSeconds ? (time + 500) / 1000 : time);
    }

    private static void Persist(ShardContext context, ArgumentList arguments)
    {
        var record = context.Keys.Record;
        var changes = context.Keys.TryRead(arguments[1]) && record.ExpireAtMs != 0;
        if (changes)
        {
            context.Keys.SetExpiry(arguments[1], 0);
            context.NotifyGeneric("persist"u8, arguments[1]);
        }
        context.Reply.WriteInteger(changes ? 1 : 0);
    }
}

/// <summary>NX, XX, GT and LT of the EXPIRE family. A key without expiry counts as expiring never.</summary>
internal readonly record struct ExpiryCondition(bool OnlyWithout, bool OnlyWith, bool OnlyLater, bool OnlySooner)
{
    /// <summary>Null when the options are right; else the error to answer.</summary>
    public static string? TryParse(ArgumentList arguments, out ExpiryCondition condition)
    {
        condition = default;
        for (var i = 3; i < arguments.Count; i++)
        {
            if (Token.Is(arguments[i], "NX"u8))
                condition = condition with { OnlyWithout = true };
            else if (Token.Is(arguments[i], "XX"u8))
                condition = condition with { OnlyWith = true };
            else if (Token.Is(arguments[i], "GT"u8))
                condition = condition with { OnlyLater = true };
            else if (Token.Is(arguments[i], "LT"u8))
                condition = condition with { OnlySooner = true };
            else
                return "ERR Unsupported option " + RespErrorText.Show(arguments[i]);
        }
        if (condition.OnlyWithout && (condition.OnlyWith || condition.OnlyLater || condition.OnlySooner))
            return "ERR NX and XX, GT or LT options at the same time are not compatible";
        if (condition.OnlyLater && condition.OnlySooner)
            return "ERR GT and LT options at the same time are not compatible";
        return null;
    }

    public bool Allows(long currentMs, long newMs)
    {
        var never = currentMs == 0;
        if ((OnlyWithout && !never) || (OnlyWith && never))
            return false;
        if (OnlyLater && (never || newMs <= currentMs))
            return false;
        return !OnlySooner || never || newMs < currentMs;
    }
}
