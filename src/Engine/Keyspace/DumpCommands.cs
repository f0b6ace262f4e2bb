using ShardStore.Resp;
using static ShardStore.Engine.KeySpec;

namespace ShardStore.Engine;

/// <summary>Values in the form in which Redis moves them from server to server.</summary>
internal static class DumpCommands
{
    public static CommandSpec[] All =>
    [
        new("dump", 2, CommandFlags.ReadOnly, "Serialize a value for RESTORE")
            { Keys = [Key(1, KeyPermissions.Read)], OnKeys = Dump, Level = 1 },
        Restoring("restore", "Create a key from a DUMP payload") with { Level = 1 },
        Restoring("restore-asking", "Create a key from a DUMP payload, as sent by MIGRATE from a Redis Cluster") with
            { Level = CommandLevel.Release12 },
    ];

    private static CommandSpec Restoring(string name, string summary) =>
        new(name, -4, CommandFlags.Write | CommandFlags.DenyOutOfMemory, summary)
        {
            Keys = [Key(1, KeyPermissions.Write)],
            OnShard = Restore,
            Categories = CommandCategories.Dangerous,
        };

    private static void Dump(ReadContext context, ArgumentList arguments)
    {
        if (!context.Keys.TryRead(arguments[1]))
            context.Reply.WriteNull();
        else
            context.Reply.WriteBulk(DumpFormat.Write(context.Keys.Record.Value));
    }

    /// <summary>RESTORE key ttl payload [REPLACE] [ABSTTL] [IDLETIME seconds] [FREQ frequency].</summary>
    private static void Restore(ShardContext context, ArgumentList arguments)
    {
        var error = TryParse(arguments, out var replaces, out var isAbsolute);
        var exists = error is null && context.Keys.TryRead(arguments[1]);
        if (exists && !replaces)
            error = "BUSYKEY Target key name already exists.";
        long expireAtMs = 0;
        if (error is null && !Token.TryInteger(arguments[2], out expireAtMs))
            error = RespErrorText.NotAnInteger;
        if (error is null && expireAtMs < 0)
            error = "ERR Invalid TTL value, must be >= 0";
        if (expireAtMs > 0 && !isAbsolute && error is null
            && !ExpiryTime.TryAbsolute(expireAtMs, ExpiryUnit.Milliseconds, context.NowMs, out expireAtMs))
            error = RespErrorText.InvalidExpire("restore");
        var value = error is null ? DumpFormat.Read(arguments[3], context.ValueBytesMax, out error) : [];
        if (error is not null)
        {
            context.Reply.WriteError(error);
            return;
        }
        if (!context.Keys.IsExpired(expireAtMs))
            context.Keys.Replace(arguments[1], value, expireAtMs);
        else if (exists)
            context.Keys.Delete(arguments[1]);
        if (exists || !context.Keys.IsExpired(expireAtMs))
            context.NotifyGeneric(context.Keys.IsExpired(expireAtMs) ? "del"u8 : "restore"u8, arguments[1]);
        context.Reply.WriteOk();
    }

    /// <summary>How often and when a key was used is not kept here: checked, and left out.</summary>
    private static string? TryParse(ArgumentList arguments, out bool replaces, out bool isAbsolute)
    {
        (replaces, isAbsolute) = (false, false);
        for (var i = 4; i < arguments.Count; i++)
        {
            var isIdle = Token.Is(arguments[i], "IDLETIME"u8) && i + 1 < arguments.Count;
            if (Token.Is(arguments[i], "REPLACE"u8))
                replaces = true;
            else if (Token.Is(arguments[i], "ABSTTL"u8))
                isAbsolute = true;
            else if (!isIdle && !(Token.Is(arguments[i], "FREQ"u8) && i + 1 < arguments.Count))
                return RespErrorText.Syntax;
            else if (!Token.TryInteger(arguments[++i], out var number))
                return RespErrorText.NotAnInteger;
            else if (isIdle && number < 0)
                return "ERR Invalid IDLETIME value, must be >= 0";
            else if (!isIdle && number is < 0 or > 255)
                return "ERR Invalid FREQ value, must be >= 0 and <= 255";
        }
        return null;
    }
}
