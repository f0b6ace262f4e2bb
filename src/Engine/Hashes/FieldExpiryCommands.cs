using ShardStore.Resp;
using static ShardStore.Engine.CollectionRows;

namespace ShardStore.Engine;

/// <summary>The expiry of hash fields, as in Redis 7.4. Every command returns one number for each field.</summary>
internal static class FieldExpiryCommands
{
    /// <summary>The limit of Redis, so that it can restore every hash. Unit: Unix milliseconds.</summary>
    public const long ExpireAtMsMax = (1L << 46) - 1;

    private const int NoField = -2;
    private const int NoExpiry = -1;
    private const int Unchanged = 0;
    private const int Changed = 1;
    private const int Deleted = 2;

    public static CommandSpec[] All =>
    [
        Expire("hexpire", ExpiryUnit.Seconds, "Set the time to live of fields in seconds"),
        Expire("hpexpire", ExpiryUnit.Milliseconds, "Set the time to live of fields in milliseconds"),
        Expire("hexpireat", ExpiryUnit.UnixSeconds, "Set the Unix time in seconds at which fields expire"),
        Expire("hpexpireat", ExpiryUnit.UnixMilliseconds, "Set the Unix time in milliseconds at which fields expire"),
        Time("httl", ExpiryUnit.Seconds, "Get the time to live of fields in seconds"),
        Time("hpttl", ExpiryUnit.Milliseconds, "Get the time to live of fields in milliseconds"),
        Time("hexpiretime", ExpiryUnit.UnixSeconds, "Get the Unix time in seconds at which fields expire"),
        Time("hpexpiretime", ExpiryUnit.UnixMilliseconds, "Get the Unix time in milliseconds at which fields expire"),
        Write("hpersist", -5, Fast, Persist, "Remove the time to live of fields"),
    ];

    public static long ParseTime(ReadContext context, ReadOnlySpan<byte> text, ExpiryUnit unit, string command)
    {
        var time = Token.Integer(text);
        CommandException.ThrowIf(time < 0, "ERR invalid expire time, must be >= 0");
        return ExpiryTime.TryAbsolute(time, unit, context.NowMs, out var expireAtMs) && expireAtMs <= ExpireAtMsMax
            ? expireAtMs : throw new CommandException(RespErrorText.InvalidExpire(command));
    }

    public static ArgumentList ParseFields(ArgumentList arguments, string badCount)
    {
        if (!Token.Is(arguments[0], "FIELDS"u8))
            throw new CommandException("ERR Mandatory argument FIELDS is missing or not at the right position");
        return Token.Integer(arguments[1], min: 1, badCount) == arguments.Count - 2 ? arguments.Slice(2)
            : throw new CommandException("ERR The `numfields` parameter must match the number of arguments");
    }

    private static CommandSpec Expire(string name, ExpiryUnit unit, string summary) =>
        Write(name, -6, Fast, (context, arguments) => SetExpiry(context, arguments, unit, name), summary);

    private static CommandSpec Time(string name, ExpiryUnit unit, string summary) =>
        Read(name, -5, Fast, (context, arguments) => WriteTimes(context, arguments, unit), summary);

    private static void SetExpiry(ShardContext context, ArgumentList arguments, ExpiryUnit unit, string name)
    {
        var hash = HashFields.Open(context, arguments[1]);
        var expireAtMs = ParseTime(context, arguments[2], unit, name);
        var condition = default(ExpiryCondition);
        var hasCondition = !Token.Is(arguments[3], "FIELDS"u8)
            && ExpiryCondition.TryParse(arguments.Slice(0, 4), out condition) is null;
        var names = BeginFields(context, arguments.Slice(hasCondition ? 4 : 3));
        var (isPast, anyChanged) = (expireAtMs <= context.NowMs, false);
        for (var i = 0; i < names.Count; i++)
        {
            var result = !hash.TryGet(names[i], out var field) ? NoField
                : !condition.Allows(field.ExpireAtMs, expireAtMs) ? Unchanged : isPast ? Deleted : Changed;
            if (result == Deleted)
                hash.Remove(names[i]);
            else if (result == Changed)
                hash.SetExpiry(names[i], field, expireAtMs);
            anyChanged |= result > Unchanged;
            context.Reply.WriteInteger(result);
        }
        if (anyChanged)
            hash.Collection.Save(arguments[1], isPast ? "hdel"u8 : "hexpire"u8);
    }

    private static void Persist(ShardContext context, ArgumentList arguments)
    {
        var (hash, anyChanged) = (HashFields.Open(context, arguments[1]), false);
        var names = BeginFields(context, arguments.Slice(2));
        for (var i = 0; i < names.Count; i++)
        {
            var result = !hash.TryGet(names[i], out var field) ? NoField : field.ExpireAtMs == 0 ? NoExpiry : Changed;
            if (result == Changed)
                hash.SetExpiry(names[i], field, 0);
            anyChanged |= result == Changed;
            context.Reply.WriteInteger(result);
        }
        if (anyChanged)
            hash.Collection.Save(arguments[1], "hpersist"u8);
    }

    private static void WriteTimes(ReadContext context, ArgumentList arguments, ExpiryUnit unit)
    {
        var hash = HashFields.Open(context, arguments[1]);
        var names = BeginFields(context, arguments.Slice(2));
        for (var i = 0; i < names.Count; i++)
        {
            var exists = hash.TryGet(names[i], out var field);
            var timeMs = field.ExpireAtMs - (unit.IsAbsolute ? 0 : context.NowMs);
            context.Reply.WriteInteger(
                !exists ? NoField : field.ExpireAtMs == 0 ? NoExpiry : unit.IsSeconds ? (timeMs + 999) / 1000 : timeMs);
        }
    }

    /// <summary>Parses "FIELDS numfields field...", and begins the reply.</summary>
    private static ArgumentList BeginFields(ReadContext context, ArgumentList arguments)
    {
        var names = ParseFields(arguments, "ERR Parameter `numFields` should be greater than 0");
        context.Reply.WriteArrayHeader(names.Count);
        return names;
    }
}
