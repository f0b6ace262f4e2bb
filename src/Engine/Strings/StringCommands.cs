using ShardStore.Resp;
using ShardStore.Storage;
using static ShardStore.Engine.KeySpec;

namespace ShardStore.Engine;

/// <summary>GET, SET and what else reads or replaces whole values.</summary>
internal static class StringCommands
{
    private const CommandFlags Read = CommandFlags.ReadOnly | CommandFlags.Fast;
    private const CommandFlags Write = CommandFlags.Write | CommandFlags.DenyOutOfMemory;
    private const CommandFlags FastWrite = CommandFlags.Write | CommandFlags.Fast;

    public static CommandSpec[] All =>
    [
        new("get", 2, Read, "Get the value of a key") { Keys = [Key(1, KeyPermissions.Read)], OnKeys = Get },
        new("set", -3, Write, "Set the value of a key, with conditions and a time to live")
            { Keys = [Key(1, KeyPermissions.Write) with { NeedsOf = NeedsOfSet }], OnShard = Set },
        new("setnx", 3, Write | CommandFlags.Fast, "Set the value of a key only if it does not exist")
            { Keys = [Key(1, KeyPermissions.Write)], OnShard = SetNx },
        new("setex", 4, Write, "Set a value and its time to live in seconds")
            { Keys = [Key(1, KeyPermissions.Write)], OnShard = (c, a) => SetFor(c, a, ExpiryUnit.Seconds, "setex") },
        new("psetex", 4, Write, "Set a value and its time to live in milliseconds")
        {
            Keys = [Key(1, KeyPermissions.Write)],
            OnShard = (c, a) => SetFor(c, a, ExpiryUnit.Milliseconds, "psetex"),
        },
        new("getset", 3, Write | CommandFlags.Fast, "Set a value and return the old one")
            { Keys = [Key(1, KeyPermissions.All)], OnShard = GetSet },
        new("getdel", 2, FastWrite, "Return a value and delete the key")
            { Keys = [Key(1, KeyPermissions.All)], OnShard = GetDel },
        new("getex", -2, FastWrite | CommandFlags.Rewrites, "Return a value and change its time to live")
            { Keys = [Key(1, KeyPermissions.All)], OnShard = GetEx },
        new("mget", -2, Read, "Get the values of several keys of one shard")
            { Keys = [KeysFrom(1, KeyPermissions.Read)], OnKeys = MGet },
        new("mset", -3, Write, "Set several keys of one shard")
            { Keys = [KeysFrom(1, KeyPermissions.Write, step: 2)], OnShard = MSet },
        new("msetnx", -3, Write, "Set several keys of one shard only if none exists")
            { Keys = [KeysFrom(1, KeyPermissions.Write, step: 2)], OnShard = MSetNx },
        new("lcs", -3, CommandFlags.ReadOnly, "Find the longest common subsequence of two values")
            { Keys = [Key(1, KeyPermissions.Read) with { Last = 1 }], OnKeys = CommonSubsequence.Run, Level = 1 },
    ];

    private static void Get(ReadContext context, ArgumentList arguments) => ReplyValue(context, arguments[1]);

    /// <summary>Replies the value or null; true when the key exists.</summary>
    private static bool ReplyValue(ReadContext context, ReadOnlySpan<byte> key)
    {
        var value = StringValue.OpenWhole(context, key);
        value.Reply();
        return value.Exists;
    }

    private static KeyPermissions NeedsOfSet(ArgumentList arguments) =>
        Token.IndexOf(arguments, 3, "GET"u8) < 0 ? KeyPermissions.Write : KeyPermissions.All;

    private static void Set(ShardContext context, ArgumentList arguments)
    {
        if (!SetOptions.TryParse(arguments, 3, isGetEx: false, out var options)
            || (options.Condition is not null && !context.HasNewerOptions))
        {
            context.Reply.WriteError(RespErrorText.Syntax);
            return;
        }
        long expireAtMs = 0;
        if (options.HasTime && !ExpiryTime.TryPositive(
            context, arguments[options.TimeIndex], options.Unit, "set", out expireAtMs))
            return;
        var needsOld = options.OnlyNew || options.OnlyExisting || options.KeepsExpiry || options.RepliesOld;
        var exists = needsOld && context.Keys.TryRead(arguments[1]);
        if (options.RepliesOld)
            ReplyValue(context, arguments[1]);
        if ((options.OnlyNew && exists) || (options.OnlyExisting && !exists)
            || options.Condition?.HoldsForKey(context, arguments[1], arguments[options.OperandIndex]) == false)
        {
            if (!options.RepliesOld)
                context.Reply.WriteNull();
            return;
        }
        if (options.KeepsExpiry && exists)
            expireAtMs = context.Keys.Record.ExpireAtMs;
        PutOrDelete(context, arguments[1], arguments[2], expireAtMs);
        context.NotifyString("set"u8, arguments[1]);
        if (options.HasTime)
            context.NotifyGeneric("expire"u8, arguments[1]);
        if (options.HasTime && context.Keys.IsExpired(expireAtMs))
            context.Notify(KeyEventKinds.Expired, "expired"u8, arguments[1]);
        if (!options.RepliesOld)
            context.Reply.WriteOk();
    }

    /// <summary>A value whose time is already over leaves no key.</summary>
    private static void PutOrDelete(
        ShardContext context, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs)
    {
        if (context.Keys.IsExpired(expireAtMs))
            context.Keys.Delete(key);
        else
            context.Keys.Put(key, value, expireAtMs);
    }

    private static void SetNx(ShardContext context, ArgumentList arguments)
    {
        var exists = context.Keys.TryRead(arguments[1]);
        if (!exists)
            Put(context, arguments[1], arguments[2]);
        context.Reply.WriteInteger(exists ? 0 : 1);
    }

    private static void SetFor(ShardContext context, ArgumentList arguments, ExpiryUnit unit, string name)
    {
        if (!ExpiryTime.TryPositive(context, arguments[2], unit, name, out var expireAtMs))
            return;
        context.Keys.Put(arguments[1], arguments[3], expireAtMs);
        context.NotifyString("set"u8, arguments[1]);
        context.NotifyGeneric("expire"u8, arguments[1]);
        context.Reply.WriteOk();
    }

    private static void GetSet(ShardContext context, ArgumentList arguments)
    {
        ReplyValue(context, arguments[1]);
        Put(context, arguments[1], arguments[2]);
    }

    private static void GetDel(ShardContext context, ArgumentList arguments)
    {
        if (!ReplyValue(context, arguments[1]))
            return;
        context.Keys.Delete(arguments[1]);
        context.NotifyGeneric("del"u8, arguments[1]);
    }

    private static void GetEx(ShardContext context, ArgumentList arguments)
    {
        if (!SetOptions.TryParse(arguments, 2, isGetEx: true, out var options))
        {
            context.Reply.WriteError(RespErrorText.Syntax);
            return;
        }
        var value = StringValue.OpenWhole(context, arguments[1]);
        if (!value.Exists)
        {
            context.Reply.WriteNull();
            return;
        }
        var expireAtMs = options.Persists ? 0 : value.ExpireAtMs;
        if (options.HasTime && !ExpiryTime.TryPositive(
            context, arguments[options.TimeIndex], options.Unit, "getex", out expireAtMs))
            return;
        value.Reply();
        var isExpired = context.Keys.IsExpired(expireAtMs);
        if (options.HasTime || expireAtMs != value.ExpireAtMs)
            context.NotifyGeneric(isExpired ? "del"u8 : options.HasTime ? "expire"u8 : "persist"u8, arguments[1]);
        if (isExpired)
            context.Keys.Delete(arguments[1]);
        else if (expireAtMs != value.ExpireAtMs)
            context.Keys.SetExpiry(arguments[1], expireAtMs);
    }

    private static void MGet(ReadContext context, ArgumentList arguments)
    {
        context.Reply.WriteArrayHeader(arguments.Count - 1);
        for (var i = 1; i < arguments.Count; i++)
        {
            if (context.Keys.TryRead(arguments[i], ValueRange.All) && context.Keys.Record.IsString)
                StringValue.OfLastRead(context, arguments[i]).Reply();
            else
                context.Reply.WriteNull();
            context.CheckReply();
        }
    }

    private static void MSet(ShardContext context, ArgumentList arguments)
    {
        if (!HasPairs(context, arguments, "mset"))
            return;
        PutPairs(context, arguments);
        context.Reply.WriteOk();
    }

    private static void MSetNx(ShardContext context, ArgumentList arguments)
    {
        if (!HasPairs(context, arguments, "msetnx"))
            return;
        for (var i = 1; i < arguments.Count; i += 2)
        {
            if (!context.Keys.TryRead(arguments[i]))
                continue;
            context.Reply.WriteInteger(0);
            return;
        }
        PutPairs(context, arguments);
        context.Reply.WriteInteger(1);
    }

    private static bool HasPairs(ShardContext context, ArgumentList arguments, string name)
    {
        if (arguments.Count % 2 == 1)
            return true;
        context.Reply.WriteError(RespErrorText.WrongArity(name));
        return false;
    }

    private static void PutPairs(ShardContext context, ArgumentList arguments)
    {
        for (var i = 1; i < arguments.Count; i += 2)
            Put(context, arguments[i], arguments[i + 1]);
    }

    private static void Put(ShardContext context, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        context.Keys.Put(key, value, 0);
        context.NotifyString("set"u8, key);
    }
}
