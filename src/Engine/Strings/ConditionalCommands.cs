using ShardStore.Resp;
using static ShardStore.Engine.CommandException;
using static ShardStore.Engine.KeySpec;

namespace ShardStore.Engine;

/// <summary>The commands other than SET that delete or set strings under a condition.</summary>
internal static class ConditionalCommands
{
    private const CommandFlags Compares = CommandFlags.Write | CommandFlags.Fast | CommandFlags.Rewrites;

    public static CommandSpec[] All => Features.NewerCommands.Gate(
        new("delex", -2, Compares, "Delete a key if its value or digest meets a condition")
        {
            Keys = [Key(1, KeyPermissions.Write)],
            OnShard = DeleteIf,
        },
        new("delifeq", 3, Compares, "Delete a key if it has the given value")
        {
            Keys = [Key(1, KeyPermissions.Write)],
            OnShard = (c, a) => Delete(c, a[1], default(ValueCondition).HoldsForKey(c, a[1], a[2])),
        },
        new("digest", 2, CommandFlags.ReadOnly | CommandFlags.Fast, "Get the XXH3 hash of a value")
        {
            Keys = [Key(1, KeyPermissions.Read)],
            OnKeys = Digest,
        },
        new("msetex", -4, CommandFlags.Write | CommandFlags.DenyOutOfMemory, "Set several keys with one time to live")
        {
            Keys = [KeysCountedAt(1, KeyPermissions.Write) with { Step = 2 }],
            OnShard = SetMany,
        });

    private static void DeleteIf(ShardContext context, ArgumentList arguments)
    {
        if (arguments.Count is not (2 or 4))
            throw new CommandException(RespErrorText.WrongArity("delex"));
        if (arguments.Count == 2)
            PendingPops.Cancel(context.Keys, arguments[1]);
        var holds = context.Keys.TryRead(arguments[1]);
        if (holds && arguments.Count == 4)
        {
            ThrowIf(!context.Keys.Record.IsString, "ERR Key should be of string type if conditions are specified");
            var value = StringValue.OfLastRead(context, arguments[1]);
            holds = ValueCondition.Parse(arguments[2])?.HoldsFor(value, arguments[3])
                ?? throw new CommandException("ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE");
        }
        Delete(context, arguments[1], holds);
    }

    private static void Delete(ShardContext context, ReadOnlySpan<byte> key, bool holds)
    {
        context.Reply.WriteInteger(holds ? 1 : 0);
        if (!holds)
            return;
        context.Keys.DeleteLastRead(key);
        context.NotifyGeneric("del"u8, key);
    }

    private static void Digest(ReadContext context, ArgumentList arguments)
    {
        Span<byte> digest = stackalloc byte[ValueCondition.DigestBytes];
        if (StringValue.OpenWhole(context, arguments[1]) is { Exists: true } value)
            context.Reply.WriteBulk(ValueCondition.DigestOf(value.ReadAll(), digest));
        else
            context.Reply.WriteNull();
    }

    private static void SetMany(ShardContext context, ArgumentList arguments)
    {
        var count = Token.Integer(arguments[1], min: 1, "ERR invalid numkeys value");
        ThrowIf(count > (arguments.Count - 2) / 2, "ERR wrong number of key-value pairs");
        var (keys, end, expireAtMs) = (context.Keys, 2 + (2 * (int)count), 0L);
        ThrowIf(!SetOptions.TryParse(arguments, end, isGetEx: false, out var options)
            || options.RepliesOld || options.Condition is not null);
        if (options.HasTime && !ExpiryTime.TryPositive(
            context, arguments[options.TimeIndex], options.Unit, "msetex", out expireAtMs))
            return;
        var holds = true;
        for (var i = 2; i < end && holds && (options.OnlyNew || options.OnlyExisting); i += 2)
            holds = keys.TryRead(arguments[i]) == options.OnlyExisting;
        for (var i = 2; i < end && holds; i += 2)
        {
            var keepsExpiry = options.KeepsExpiry && keys.TryRead(arguments[i]);
            keys.Put(arguments[i], arguments[i + 1], keepsExpiry ? keys.Record.ExpireAtMs : expireAtMs);
            if (options.HasTime)
                context.NotifyGeneric("expire"u8, arguments[i]);
            context.NotifyString("set"u8, arguments[i]);
        }
        context.Reply.WriteInteger(holds ? 1 : 0);
    }
}
