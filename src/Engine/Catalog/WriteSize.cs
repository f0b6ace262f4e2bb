using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>A quick estimate of the memory that a write needs beyond its arguments, from the sizes of its keys. It only
/// selects the writes that get a <see cref="WriteTrial"/>.</summary>
/// <param name="ReplyBytes">What the write returns.</param>
/// <param name="WorkBytes">What it builds, sorts or copies.</param>
/// <param name="GrowthBytes">What it may add to a database.</param>
public readonly record struct WriteSize(long ReplyBytes, long WorkBytes, long GrowthBytes = 0)
{
    /// <summary>An eighth of the lowest limit, because sorting small elements takes several times their size.</summary>
    private const long LargeBytes = 4 << 20;

    private const long All = long.MaxValue;

    private static readonly Rule[] s_rules =
        [Rule.None, .. ShardCommands.Table.WithSubcommands.Select(RuleOf)];

    private enum Rule
    {
        None,
        ReturnsOne,
        ReturnsCountArgument,
        ReturnsCountOption,
        ReturnsOnePerArgument,
        ReturnsAll,
        Set,
        Unbounded,
        Copies,
        Extends,
        Unpacks,
        Loads,
        Wraps,
        Transaction,
    }

    public static WriteSize Unknown => new(0, LargeBytes);

    public bool IsLarge => ReplyBytes + WorkBytes >= LargeBytes;

    /// <summary>False for a write whose arguments bound its memory, which is the common case.</summary>
    public static bool Varies(Invocation write) => s_rules[write.Spec.Ordinal] switch
    {
        Rule.None => false,
        Rule.Set => ReturnsOldValue(write.Arguments.List),
        _ => true,
    };

    /// <summary>Whether a key may be much larger afterward than the arguments suggest.</summary>
    public static bool MayEnlargeKeys(Invocation write) =>
        write.IsWrite && MayEnlargeKeys(write.Arguments.List);

    public static WriteSize Of(Invocation write, ReadContext context)
    {
        (context.Keys.Database, context.Level) = (write.Database, write.Level);
        var size = Of(write.Spec, write.Arguments.List, context);
        context.Keys.Record.Release();
        return size;
    }

    private static bool MayEnlargeKeys(ArgumentList arguments) =>
        ShardCommands.Table.Resolve(arguments) is { } spec && s_rules[spec.Ordinal] switch
        {
            Rule.Wraps => MayEnlargeKeys(arguments.Slice(spec.InnerAt)),
            Rule.Transaction => ExecCommand.Any(arguments, MayEnlargeKeys),
            var rule => rule is Rule.Copies or Rule.Extends or Rule.Unpacks or Rule.Loads || spec.Name == "sort",
        };

    private static Rule RuleOf(CommandSpec spec) => spec.Name switch
    {
        "blpop" or "brpop" or "bzpopmin" or "bzpopmax" or "lmove" or "blmove" or "rpoplpush" or "brpoplpush" =>
            Rule.ReturnsOne,
        "lpop" or "rpop" or "spop" or "zpopmin" or "zpopmax" => Rule.ReturnsCountArgument,
        "lmpop" or "zmpop" or "blmpop" or "bzmpop" or "xreadgroup" or "xautoclaim" => Rule.ReturnsCountOption,
        "xclaim" or "lindex" or "hgetex" or "hgetdel" => Rule.ReturnsOnePerArgument,
        "getset" or "getdel" or "getex" or "sort" or "georadius" or "georadiusbymember" => Rule.ReturnsAll,
        "json.arrpop" => Rule.ReturnsAll,
        "bf.exists" or "bf.mexists" or "digest" => Rule.None,
        "getbit" or "bitfield_ro" or "bitcount" or "bitpos" => Rule.None,
        "ttl" or "pttl" or "expiretime" or "pexpiretime" => Rule.None,
        "set" => Rule.Set,
        "keys" or "srandmember" or "hrandfield" or "zrandmember" => Rule.Unbounded,
        "bitop" or "copy" or "move" or "rename" or "renamenx" => Rule.Copies,
        "append" or "setrange" or "setbit" or "bitfield" => Rule.Extends,
        "restore" or "restore-asking" => Rule.Unpacks,
        BulkCommands.LoadName => Rule.Loads,
        BulkCommands.CompareName => Rule.None,
        ExecCommand.Name => Rule.Transaction,
        _ when spec.InnerAt > 0 => Rule.Wraps,
        _ when spec.IsWrite => spec.Name.EndsWith("store", StringComparison.Ordinal) ? Rule.Copies : Rule.None,
        _ when Array.TrueForAll(spec.Keys, key => key.Needs == KeyPermissions.Any) => Rule.None,
        _ => spec.Has(CommandFlags.Fast) ? Rule.ReturnsOnePerArgument : Rule.ReturnsAll,
    };

    private static WriteSize Of(CommandSpec spec, ArgumentList arguments, ReadContext context) =>
        s_rules[spec.Ordinal] switch
        {
            Rule.ReturnsOne => new(Stored(spec, arguments, context, elements: 1), 0),
            Rule.ReturnsCountArgument => new(Stored(spec, arguments, context, Number(arguments, 2) ?? 1), 0),
            Rule.ReturnsCountOption => new(Stored(spec, arguments, context, CountOption(spec, arguments)), 0),
            Rule.ReturnsOnePerArgument => new(Stored(spec, arguments, context, arguments.Count), 0),
            Rule.ReturnsAll or Rule.Copies => OfWholeValues(spec, arguments, context),
            Rule.Extends => OfEdit(spec, arguments, context),
            Rule.Set when ReturnsOldValue(arguments) => new(Stored(spec, arguments, context, All), 0),
            Rule.Unbounded => Unknown,
            Rule.Unpacks when (long)arguments.LengthOf(3) * RdbReader.ExpansionMax is var bytes =>
                new(0, bytes / 8, bytes),
            Rule.Loads when BulkCommands.PackedBytesOf(arguments) is var (largest, all) =>
                new(0, largest * RdbReader.ExpansionMax / 8, all * RdbReader.ExpansionMax),
            Rule.Wraps when ShardCommands.Table.Unwrap(spec, ref arguments) is { } inner =>
                Of(inner, arguments, context),
            Rule.Transaction => OfTransaction(arguments, context),
            _ => default,
        };

    private static WriteSize OfWholeValues(CommandSpec spec, ArgumentList arguments, ReadContext context)
    {
        var stored = Stored(spec, arguments, context, All);
        return s_rules[spec.Ordinal] switch
        {
            Rule.Copies => new(
                0, stored + (arguments.Count * TreePage.RootBytesMax),
                spec.Name is "rename" or "renamenx" ? 0 : stored),
            _ => new(stored, 0, spec.IsWrite && HasStoreOption(arguments) ? stored : 0),
        };
    }

    private static WriteSize OfEdit(CommandSpec spec, ArgumentList arguments, ReadContext context)
    {
        // A field of a bitmap takes four arguments, and adds about one block.
        var blockBytes = (long)arguments.Count * (PagedString.SmallBlockBytes / 4);
        var (exists, record) = (context.Keys.TryRead(arguments[1]), context.Keys.Record);
        if (exists && record.Type == KeyType.PagedString)
            return new(0, blockBytes, blockBytes);
        var (stored, end) = (exists ? record.StoredBytes : 0, spec.Name == "append" ? 0 : Extent(spec, arguments));
        if (spec.Name != "setrange" && Features.LongValues.IsEnabledAt(context.Level))
            end = Math.Min(end, Math.Max(stored, PagedString.PlainBytesMax) + blockBytes);
        return new(0, stored + end, Math.Max(0, end - stored));
    }

    private static bool HasStoreOption(ArgumentList arguments) =>
        Token.IndexOf(arguments, 2, "STORE"u8) >= 0 || Token.IndexOf(arguments, 2, "STOREDIST"u8) >= 0;

    /// <summary>A command may also return what the commands before it have stored.</summary>
    private static WriteSize OfTransaction(ArgumentList arguments, ReadContext context)
    {
        var (sum, addedBytes) = (default(WriteSize), 0L);
        foreach (var command in new ExecCommand.Queued(arguments))
        {
            var spec = ShardCommands.Table.Resolve(command)!;
            if (spec.Name == DatabaseCommands.SelectName)
                context.Keys.Database = DatabaseCommands.Parse(command[1]);
            var size = Of(spec, command, context);
            var returns = s_rules[spec.Ordinal] is > Rule.None and < Rule.Set
                || (s_rules[spec.Ordinal] == Rule.Set && ReturnsOldValue(command));
            sum = new(
                sum.ReplyBytes + size.ReplyBytes, sum.WorkBytes + size.WorkBytes + (returns ? addedBytes : 0),
                sum.GrowthBytes + size.GrowthBytes + (spec.Name == "copy" ? addedBytes : 0));
            if (sum.IsLarge)
                break;
            addedBytes += spec.IsWrite ? command.Bytes.Length + size.WorkBytes : 0;
        }
        return sum;
    }

    /// <summary>The size of the command's strings, and of so many average elements of each collection.</summary>
    private static long Stored(CommandSpec spec, ArgumentList arguments, ReadContext context, long elements)
    {
        long sum = 0;
        foreach (var (index, _) in spec.KeysOf(arguments))
        {
            if (sum >= LargeBytes)
                break;
            if (!context.Keys.TryRead(arguments[index], ValueRange.All))
                continue;
            var record = context.Keys.Record;
            var bytes = record.StoredBytes;
            if (record.Type == KeyType.PagedString)
            {
                bytes = StringValue.OfLastRead(context, arguments[index]).Length;
                context.EndCommand();
            }
            else if (record.Type != KeyType.String && bytes > ReplyBudget.FreeBytes && elements != All)
            {
                var count = Math.Max(1, context.OpenLastRead(arguments[index]).Count);
                bytes = (long)((double)bytes / count * Math.Clamp(elements, 0, count));
                context.EndCommand();
            }
            sum += bytes;
        }
        return sum;
    }

    /// <summary>An upper bound for the length to which SETRANGE, SETBIT or BITFIELD extends a string.</summary>
    private static long Extent(CommandSpec spec, ArgumentList arguments)
    {
        if (spec.Name != "bitfield")
            return Math.Clamp(Number(arguments, 2) ?? 0, 0, uint.MaxValue) / (spec.Name == "setbit" ? 8 : 1);
        long extent = 0;
        for (var i = 4; i < arguments.Count; i++)
        {
            var isCounted = arguments[i] is [(byte)'#', ..];
            if ((Token.Is(arguments[i - 2], "SET"u8) || Token.Is(arguments[i - 2], "INCRBY"u8))
                && Token.TryInteger(arguments[i][(isCounted ? 1 : 0)..], out var offset))
                extent = Math.Max(extent, Math.Clamp(offset, 0, uint.MaxValue) * (isCounted ? 64 : 1) / 8);
        }
        return extent;
    }

    /// <summary>A key or a name may be spelled like the option, so the largest candidate counts.</summary>
    private static long CountOption(CommandSpec spec, ArgumentList arguments)
    {
        long count = 0;
        for (var i = 1; i < arguments.Count; i++)
            count = Math.Max(count, Token.Is(arguments[i], "COUNT"u8) ? Number(arguments, i + 1) ?? 0 : 0);
        return count > 0 ? count : spec.Name switch { "xreadgroup" => All, "xautoclaim" => 100, _ => 1 };
    }

    private static long? Number(ArgumentList arguments, int index) =>
        index < arguments.Count && Token.TryInteger(arguments[index], out var number) ? number : null;

    private static bool ReturnsOldValue(ArgumentList set) => Token.IndexOf(set, 3, "GET"u8) >= 0;
}
