using ShardStore.Resp;
using static ShardStore.Engine.CollectionRows;

namespace ShardStore.Engine;

/// <summary>The commands that create Bloom filters, and add and look up items.</summary>
internal static class BloomCommands
{
    public const string NotFound = "ERR not found";

    public static CommandSpec[] All => Features.BloomFilters.Gate(
        Write("bf.reserve", -4, Fast | Grows, Reserve, "Create a Bloom filter"),
        Write("bf.add", 3, Fast | Grows, (c, a) => Add(c, a[1], a.Slice(2), BloomOptions.Default),
            "Add an item to a Bloom filter"),
        Write("bf.madd", -3, Fast | Grows, (c, a) => AddMany(c, a, BloomOptions.Default, itemsAt: 2),
            "Add items to a Bloom filter"),
        Write("bf.insert", -4, Fast | Grows, (c, a) => AddMany(c, a, BloomOptions.OfInsert(a, out var at), at),
            "Add items to a Bloom filter, and create it with the given options"),
        Read("bf.exists", 3, Fast, Test, "Check whether a Bloom filter may contain an item"),
        Read("bf.mexists", -3, Fast, TestMany, "Check whether a Bloom filter may contain each item"),
        Inspect("bf.card", 2, (c, a) => c.Reply.WriteInteger(Open(c, a[1]).Sum(static layer => layer.Count)),
            "Count the items of a Bloom filter"));

    public static BloomFilter Open(ReadContext context, ReadOnlySpan<byte> key) =>
        new(context.Open(key, KeyType.BloomFilter));

    public static BloomFilter OpenExisting(ReadContext context, ReadOnlySpan<byte> key) =>
        Open(context, key) is { LayerCount: > 0 } filter ? filter : throw new CommandException(NotFound);

    private static void Reserve(ShardContext context, ArgumentList arguments)
    {
        var (options, filter) = (BloomOptions.OfReserve(arguments, context.Level), Open(context, arguments[1]));
        CommandException.ThrowIf(filter.LayerCount > 0, "ERR item exists");
        Create(filter, arguments[1], options);
        context.Reply.WriteOk();
    }

    private static void Create(BloomFilter filter, ReadOnlySpan<byte> key, BloomOptions options)
    {
        CommandException.ThrowIf(options.MustExist, NotFound);
        CommandException.ThrowIf(!options.FirstLayer.IsValid, BloomFilter.TooLarge);
        filter.Expansion = options.Expansion;
        filter.Append(options.FirstLayer);
        filter.Collection.Save(key, "bloom.reserve"u8);
    }

    private static void AddMany(ShardContext context, ArgumentList arguments, BloomOptions options, int itemsAt) =>
        context.Reply.InsertArrayHeader(
            context.Reply.Length, Add(context, arguments[1], arguments.Slice(itemsAt), options));

    /// <summary>Returns the number of replies. As in RedisBloom, they end with the first error.</summary>
    private static int Add(ShardContext context, ReadOnlySpan<byte> key, ArgumentList items, BloomOptions options)
    {
        var (filter, count, isChanged) = (Open(context, key), 0, false);
        if (filter.LayerCount == 0)
            Create(filter, key, options);
        try
        {
            while (count < items.Count)
            {
                var isNew = filter.Add(items[count++]);
                isChanged |= isNew;
                context.Reply.WriteBoolean(isNew);
            }
        }
        catch (CommandException full)
        {
            context.Reply.WriteError(full.Message);
        }
        if (isChanged)
            filter.Collection.Save(key, "bloom.add"u8);
        return count;
    }

    private static void TestMany(ReadContext context, ArgumentList arguments)
    {
        context.Reply.WriteArrayHeader(arguments.Count - 2);
        Test(context, arguments);
    }

    /// <summary>As in RedisBloom, a key of another type contains nothing.</summary>
    private static void Test(ReadContext context, ArgumentList arguments)
    {
        var exists = context.Keys.TryRead(arguments[1]) && context.Keys.Record.Type == KeyType.BloomFilter;
        var filter = exists ? new BloomFilter(context.OpenLastRead(arguments[1])) : default;
        for (var i = 2; i < arguments.Count; i++)
            context.Reply.WriteBoolean(exists && filter.Contains(arguments[i]));
    }
}
