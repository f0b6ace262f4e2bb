using ShardStore.Resp;
using static ShardStore.Engine.CollectionRows;
using static ShardStore.Engine.HyperLogLog;
using static ShardStore.Engine.HyperLogLogFormat;
using static ShardStore.Engine.KeySpec;

namespace ShardStore.Engine;

/// <summary>Approximate counting of distinct elements. Unlike in Redis, PFCOUNT does not cache its result in the
/// value, because a write to the log costs far more than counting again.</summary>
internal static class HyperLogLogCommands
{
    public static CommandSpec[] All =>
    [
        Write("pfadd", -2, Fast | Grows, AddElements, "Add elements to a HyperLogLog"),
        Read("pfcount", -2, Slow, Count, "Estimate the number of distinct elements in HyperLogLogs")
            .On(KeysFrom(1, KeyPermissions.Read)),
        Write("pfmerge", -2, Grows, Merge, "Merge HyperLogLogs into one")
            .On(Key(1, KeyPermissions.All), KeysFrom(2, KeyPermissions.Read)),
        Write("pfdebug", 3, Grows | CommandFlags.Admin, Debug, "Inspect or change the encoding of a HyperLogLog")
            .On(Key(2, KeyPermissions.All)),
    ];

    private static void AddElements(ShardContext context, ArgumentList arguments)
    {
        var exists = TryRead(context, arguments[1], out var old);
        var hasChanged = !exists;
        var value = context.Scratch(DenseBytes);
        if (exists && IsDense(old))
        {
            // Most elements change nothing, and then the value need not be copied.
            var first = 2;
            while (first < arguments.Count && !RaisesDense(old, arguments[first]))
                first++;
            if (first < arguments.Count)
                old.CopyTo(value);
            for (var i = first; i < arguments.Count; i++)
                hasChanged |= AddToDense(value, arguments[i]);
        }
        else
        {
            Span<byte> registers = stackalloc byte[RegisterCount];
            if (exists)
                MergeInto(registers, old);
            for (var i = 2; i < arguments.Count; i++)
                hasChanged |= Add(registers, arguments[i]);
            value = hasChanged ? Encode(registers, forcesDense: false, value) : [];
        }
        if (hasChanged)
        {
            context.Keys.Put(arguments[1], value, exists ? context.Keys.Record.ExpireAtMs : 0);
            context.NotifyString("pfadd"u8, arguments[1]);
        }
        context.Reply.WriteInteger(hasChanged ? 1 : 0);
    }

    private static void Count(ReadContext context, ArgumentList arguments)
    {
        Span<byte> registers = stackalloc byte[RegisterCount];
        Unite(context, arguments.Slice(1), registers);
        context.Reply.WriteInteger(Estimate(registers));
    }

    private static void Merge(ShardContext context, ArgumentList arguments)
    {
        Span<byte> registers = stackalloc byte[RegisterCount];
        var isAnyDense = Unite(context, arguments.Slice(1), registers);
        Store(context, arguments[1], registers, isAnyDense);
        context.NotifyString("pfadd"u8, arguments[1]);
        context.Reply.WriteOk();
    }

    /// <summary>PFDEBUG ENCODING|DECODE|GETREG|TODENSE key.</summary>
    private static void Debug(ShardContext context, ArgumentList arguments)
    {
        if (!TryRead(context, arguments[2], out var value))
            throw new CommandException("ERR The specified key does not exist");
        Span<byte> registers = stackalloc byte[RegisterCount];
        MergeInto(registers, value);
        if (Token.Is(arguments[1], "ENCODING"u8))
        {
            context.Reply.WriteSimple(IsDense(value) ? "dense" : "sparse");
        }
        else if (Token.Is(arguments[1], "DECODE"u8))
        {
            context.Reply.WriteBulk(DescribeRuns(value));
        }
        else if (Token.Is(arguments[1], "GETREG"u8))
        {
            context.Reply.WriteArrayHeader(RegisterCount);
            foreach (var rank in registers)
                context.Reply.WriteInteger(rank);
        }
        else if (Token.Is(arguments[1], "TODENSE"u8))
        {
            context.Reply.WriteInteger(IsDense(value) ? 0 : 1);
            Store(context, arguments[2], registers, forcesDense: true);
        }
        else
        {
            throw new CommandException($"ERR Unknown PFDEBUG subcommand '{RespErrorText.Show(arguments[1])}'");
        }
    }

    private static string DescribeRuns(ReadOnlySpan<byte> value)
    {
        if (IsDense(value))
            throw new CommandException("ERR HLL encoding is not sparse");
        List<string> runs = [];
        for (var body = value[HeaderBytes..]; !body.IsEmpty;)
        {
            var (rank, count) = ReadRun(ref body);
            runs.Add(rank > 0 ? $"v:{rank},{count}" : count > ShortZeroRunMax ? $"Z:{count}" : $"z:{count}");
        }
        return string.Join(' ', runs);
    }

    /// <summary>Returns whether any of the values is dense.</summary>
    private static bool Unite(ReadContext context, ArgumentList keys, Span<byte> registers)
    {
        var isAnyDense = false;
        for (var i = 0; i < keys.Count; i++)
        {
            if (!TryRead(context, keys[i], out var value))
                continue;
            MergeInto(registers, value);
            isAnyDense |= IsDense(value);
        }
        return isAnyDense;
    }

    private static void Store(ShardContext context, ReadOnlySpan<byte> key, Span<byte> registers, bool forcesDense)
    {
        var expireAtMs = context.Keys.TryRead(key) ? context.Keys.Record.ExpireAtMs : 0;
        context.Keys.Put(key, Encode(registers, forcesDense, context.Scratch(DenseBytes)), expireAtMs);
    }

    private static bool TryRead(ReadContext context, ReadOnlySpan<byte> key, out ReadOnlySpan<byte> value)
    {
        value = [];
        var stored = StringValue.OpenWhole(context, key);
        if (!stored.Exists)
            return false;
        value = stored.ReadAll();
        context.Keys.Budget.Charge(value.Length);
        CheckHeader(value);
        return true;
    }
}
