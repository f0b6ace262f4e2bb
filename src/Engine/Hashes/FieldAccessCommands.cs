using ShardStore.Resp;
using static ShardStore.Engine.CollectionRows;

namespace ShardStore.Engine;

/// <summary>The commands that get or set fields, and expire or delete them in the same step.</summary>
internal static class FieldAccessCommands
{
    public static CommandSpec[] All => Features.NewerCommands.Gate(
        Write("hsetex", -6, Fast | Grows, Set, "Set fields and their time to live"),
        ReadWrite("hgetex", -5, Fast, GetAndExpire, "Get fields and change their time to live"),
        ReadWrite("hgetdel", -5, Fast, GetAndDelete, "Get fields and delete them"));

    private static void Set(ShardContext context, ArgumentList arguments)
    {
        var options = new FieldOptions(context, arguments, isSet: true);
        var hash = HashFields.Open(context, arguments[1]);
        var pairs = options.Fields;
        var holds = options.KeyMustExist is not { } mustExist || mustExist == hash.Count > 0;
        for (var i = 0; i < pairs.Count && holds && options.FieldsMustExist is not null; i += 2)
            holds = hash.TryGet(pairs[i], out _) == options.FieldsMustExist;
        context.Reply.WriteInteger(holds ? 1 : 0);
        if (!holds)
            return;
        var isPast = options.ExpireAtMs <= context.NowMs;
        for (var i = 0; i < pairs.Count; i += 2)
        {
            var keptMs = options.HasExpiryKeyword && hash.TryGet(pairs[i], out var old) ? old.ExpireAtMs : 0;
            hash.Set(pairs[i], pairs[i + 1], isPast ? 0 : options.ExpireAtMs ?? keptMs);
        }
        hash.Collection.Save(arguments[1], "hset"u8);
        for (var i = 0; i < pairs.Count && isPast; i += 2)
            hash.Remove(pairs[i]);
        if (isPast)
            hash.Collection.Save(arguments[1], "hdel"u8);
        else if (options.ExpireAtMs is not null)
            context.Notify(KeyEventKinds.Hash, "hexpire"u8, arguments[1]);
    }

    private static void GetAndExpire(ShardContext context, ArgumentList arguments)
    {
        var hash = HashFields.Open(context, arguments[1]);
        var options = new FieldOptions(context, arguments, isSet: false);
        var names = options.Fields;
        if (options.ExpireAtMs <= context.NowMs)
        {
            Take(context, hash, arguments[1], names);
            return;
        }
        WriteValues(context, hash, names);
        var (persists, isChanged) = (options.HasExpiryKeyword, false);
        for (var i = 0; i < names.Count && (persists || options.ExpireAtMs is not null); i++)
        {
            if (!hash.TryGet(names[i], out var field) || (persists && field.ExpireAtMs == 0))
                continue;
            hash.SetExpiry(names[i], field, options.ExpireAtMs ?? 0);
            isChanged = true;
        }
        if (isChanged)
            hash.Collection.Save(arguments[1], persists ? "hpersist"u8 : "hexpire"u8);
    }

    private static void GetAndDelete(ShardContext context, ArgumentList arguments) =>
        Take(context, HashFields.Open(context, arguments[1]), arguments[1],
            FieldExpiryCommands.ParseFields(arguments.Slice(2), "ERR Number of fields must be a positive integer"));

    /// <summary>The reply is first built without removing anything, because it may exceed a limit. The final one can
    /// only be shorter: a name that is repeated gets null.</summary>
    private static void Take(ShardContext context, HashFields hash, ReadOnlySpan<byte> key, ArgumentList names)
    {
        var (start, isChanged) = (context.Reply.Length, false);
        WriteValues(context, hash, names);
        context.Reply.Truncate(start);
        context.Reply.WriteArrayHeader(names.Count);
        for (var i = 0; i < names.Count; i++)
        {
            if (hash.TryGet(names[i], out var field))
                context.Reply.WriteBulk(field.Value);
            else
                context.Reply.WriteNull();
            isChanged |= hash.Remove(names[i]);
        }
        if (isChanged)
            hash.Collection.Save(key, "hdel"u8);
    }

    private static void WriteValues(ShardContext context, HashFields hash, ArgumentList names)
    {
        context.Reply.WriteArrayHeader(names.Count);
        for (var i = 0; i < names.Count; i++)
        {
            if (hash.TryGet(names[i], out var field))
                context.WriteElement(field.Value);
            else
                context.Reply.WriteNull();
        }
    }
}
