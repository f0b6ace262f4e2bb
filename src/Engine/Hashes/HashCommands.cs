using System.Buffers.Text;
using System.Text;
using ShardStore.Resp;
using static ShardStore.Engine.CollectionRows;

namespace ShardStore.Engine;

/// <summary>The commands on hashes, except those for the expiry of fields.</summary>
internal static class HashCommands
{
    public static CommandSpec[] All =>
    [
        Write("hset", -4, Fast | Grows, (c, a) => c.Reply.WriteInteger(Set(c, a, "hset")), "Set fields of a hash"),
        Write("hmset", -4, Fast | Grows, SetMany, "Set fields of a hash"),
        Write("hsetnx", 4, Fast | Grows, SetIfNew, "Set a field only if it does not exist"),
        Write("hdel", -3, Fast, Delete, "Delete fields of a hash"),
        ReadWrite("hincrby", 4, Fast | Grows, Increment, "Increment the integer in a field"),
        ReadWrite("hincrbyfloat", 4, Fast | Grows, IncrementFloat, "Increment the floating-point number in a field"),
        Read("hget", 3, Fast, WriteValues, "Get the value of a field"),
        Read("hmget", -3, Fast, GetMany, "Get the values of several fields"),
        Read("hgetall", 2, Slow, (c, a) => List(c, a[1], names: true, values: true), "Get all fields and values"),
        Read("hkeys", 2, Slow, (c, a) => List(c, a[1], names: true, values: false), "Get all field names of a hash"),
        Read("hvals", 2, Slow, (c, a) => List(c, a[1], names: false, values: true), "Get all values of a hash"),
        Read("hscan", -3, Slow, (c, a) => MemberReplies.Scan(c, a, KeyType.Hash), "Iterate over the fields of a hash"),
        Read("hrandfield", -2, Slow, (c, a) => MemberReplies.Sample(c, a, KeyType.Hash, "WITHVALUES"u8),
            "Get random fields of a hash"),
        Inspect("hlen", 2, (c, a) => c.Reply.WriteInteger(HashFields.Open(c, a[1]).Count), "Count a hash's fields"),
        Inspect("hexists", 3, Exists, "Check whether a field exists"),
        Inspect("hstrlen", 3, Length, "Get the length of a field's value"),
    ];

    private static int Set(ShardContext context, ArgumentList arguments, string name)
    {
        if (arguments.Count % 2 == 1)
            throw new CommandException(RespErrorText.WrongArity(name));
        var (hash, added) = (HashFields.Open(context, arguments[1]), 0);
        for (var i = 2; i < arguments.Count; i += 2)
            added += hash.Set(arguments[i], arguments[i + 1]) ? 1 : 0;
        hash.Collection.Save(arguments[1], "hset"u8);
        return added;
    }

    private static void SetMany(ShardContext context, ArgumentList arguments)
    {
        Set(context, arguments, "hmset");
        context.Reply.WriteOk();
    }

    private static void SetIfNew(ShardContext context, ArgumentList arguments)
    {
        var hash = HashFields.Open(context, arguments[1]);
        var isAdded = !hash.TryGet(arguments[2], out _) && hash.Set(arguments[2], arguments[3]);
        if (isAdded)
            hash.Collection.Save(arguments[1], "hset"u8);
        context.Reply.WriteInteger(isAdded ? 1 : 0);
    }

    private static void Delete(ShardContext context, ArgumentList arguments)
    {
        var (hash, removed) = (HashFields.Open(context, arguments[1]), 0);
        for (var i = 2; i < arguments.Count; i++)
            removed += hash.Remove(arguments[i]) ? 1 : 0;
        if (removed > 0)
            hash.Collection.Save(arguments[1], "hdel"u8);
        context.Reply.WriteInteger(removed);
    }

    private static void Increment(ShardContext context, ArgumentList arguments)
    {
        Int128 sum = Token.Integer(arguments[3]);
        var hash = HashFields.Open(context, arguments[1]);
        var exists = hash.TryGet(arguments[2], out var field);
        sum += exists ? Token.Integer(field.Value, error: "ERR hash value is not an integer") : 0;
        CommandException.ThrowIf(sum != (long)sum, RespErrorText.Overflow);
        Span<byte> digits = stackalloc byte[20];
        Utf8Formatter.TryFormat((long)sum, digits, out var length);
        hash.Set(arguments[2], digits[..length], exists ? field.ExpireAtMs : 0);
        hash.Collection.Save(arguments[1], "hincrby"u8);
        context.Reply.WriteInteger((long)sum);
    }

    private static void IncrementFloat(ShardContext context, ArgumentList arguments)
    {
        if (!ExtendedFloat.TryParse(arguments[3], context.Level, out var increment))
            throw new CommandException(RespErrorText.NotAFloat);
        CommandException.ThrowIf(!increment.IsFinite, "ERR value is NaN or Infinity");
        var (hash, old) = (HashFields.Open(context, arguments[1]), ExtendedFloat.Zero);
        var exists = hash.TryGet(arguments[2], out var field);
        if (exists && !ExtendedFloat.TryParse(field.Value, context.Level, out old))
            throw new CommandException("ERR hash value is not a float");
        var sum = old.Add(increment);
        CommandException.ThrowIf(!sum.IsFinite, RespErrorText.NotFinite);
        var text = Encoding.ASCII.GetBytes(sum.ToString());
        hash.Set(arguments[2], text, exists ? field.ExpireAtMs : 0);
        hash.Collection.Save(arguments[1], "hincrbyfloat"u8);
        context.Reply.WriteBulk(text);
    }

    private static void GetMany(ReadContext context, ArgumentList arguments)
    {
        context.Reply.WriteArrayHeader(arguments.Count - 2);
        WriteValues(context, arguments);
    }

    private static void WriteValues(ReadContext context, ArgumentList arguments)
    {
        var hash = HashFields.Open(context, arguments[1]);
        for (var i = 2; i < arguments.Count; i++)
        {
            if (hash.TryGet(arguments[i], out var field))
                context.WriteElement(field.Value);
            else
                context.Reply.WriteNull();
        }
    }

    private static void List(ReadContext context, ReadOnlySpan<byte> key, bool names, bool values)
    {
        var hash = HashFields.Open(context, key);
        if (names && values)
            context.Reply.WriteMapHeader((int)hash.Count);
        else
            context.Reply.WriteArrayHeader((int)hash.Count);
        new MemberReplies(context, hash.Collection).WriteAll(names, values);
    }

    private static void Exists(ReadContext context, ArgumentList arguments) =>
        context.Reply.WriteInteger(HashFields.Open(context, arguments[1]).TryGet(arguments[2], out _) ? 1 : 0);

    private static void Length(ReadContext context, ArgumentList arguments) => context.Reply.WriteInteger(
        HashFields.Open(context, arguments[1]).TryGet(arguments[2], out var field) ? field.Length : 0);
}
