using System.Globalization;
using System.Text;
using ShardStore.Resp;
using static ShardStore.Engine.CollectionRows;

namespace ShardStore.Engine;

/// <summary>The commands that describe a Bloom filter.</summary>
internal static class BloomReports
{
    // RedisBloom adds these to the size of the bits.
    private const int FilterOverheadBytes = 32;
    private const int LayerOverheadBytes = 64;

    private static readonly (string Option, string Label, Func<BloomFilter, long?> Value)[] s_fields =
    [
        ("CAPACITY", "Capacity", filter => filter.Sum(layer => layer.Capacity)),
        ("SIZE", "Size", filter => FilterOverheadBytes + filter.Sum(layer => LayerOverheadBytes + layer.Bytes)),
        ("FILTERS", "Number of filters", filter => filter.LayerCount),
        ("ITEMS", "Number of items inserted", filter => filter.Sum(layer => layer.Count)),
        ("EXPANSION", "Expansion rate", filter => filter.Expansion == 0 ? null : filter.Expansion),
    ];

    public static CommandSpec[] All => Features.BloomFilters.Gate(
        Inspect("bf.info", -2, Describe, "Describe a Bloom filter"),
        Inspect("bf.debug", 2, DescribeLayers, "Describe the sub-filters of a Bloom filter"));

    private static void Describe(ReadContext context, ArgumentList arguments)
    {
        Token.CheckCount(arguments, 3, "bf.info");
        var (filter, reply) = (BloomCommands.OpenExisting(context, arguments[1]), context.Reply);
        var (isWhole, first) = (arguments.Count == 2, 0);
        while (!isWhole && first < s_fields.Length && !Ascii.EqualsIgnoreCase(arguments[2], s_fields[first].Option))
            first++;
        if (first == s_fields.Length)
        {
            WriteValkeyField(context, filter, arguments[2]);
            return;
        }
        var (count, hasLabels) = (isWhole ? s_fields.Length : 1, isWhole || reply.Protocol >= 3);
        if (hasLabels)
            reply.WriteMapHeader(count);
        else
            reply.WriteArrayHeader(count);
        foreach (var (_, label, value) in s_fields.AsSpan(first, count))
        {
            if (hasLabels)
                reply.WriteSimple(label);
            if (value(filter) is { } number)
                reply.WriteInteger(number);
            else
                reply.WriteNull();
        }
    }

    private static void WriteValkeyField(ReadContext context, BloomFilter filter, ReadOnlySpan<byte> option)
    {
        var scales = filter.Expansion > 0;
        if (Token.Is(option, "ERROR"u8))
            context.WriteScore(filter[0].ErrorRate / (scales ? BloomFilter.Tightening : 1));
        else if (scales && Token.Is(option, "TIGHTENING"u8))
            context.WriteScore(BloomFilter.Tightening);
        else if (scales && Token.Is(option, "MAXSCALEDCAPACITY"u8))
            context.Reply.WriteInteger(BloomOptions.ScaledCapacity(filter[0], filter.Expansion));
        else
            throw new CommandException("Invalid information value");
    }

    private static void DescribeLayers(ReadContext context, ArgumentList arguments)
    {
        var filter = BloomCommands.OpenExisting(context, arguments[1]);
        context.Reply.WriteArrayHeader(1 + filter.LayerCount);
        context.Reply.WriteBulk($"size:{filter.Sum(static layer => layer.Count)}");
        for (var i = 0; i < filter.LayerCount; i++)
        {
            var layer = filter[i];
            context.Reply.WriteBulk(string.Create(CultureInfo.InvariantCulture,
                $"bytes:{layer.Bytes} bits:{layer.Bits} hashes:{layer.Hashes} hashwidth:64 "
                + $"capacity:{layer.Capacity} size:{layer.Count} ratio:{layer.ErrorRate:g6}"));
        }
    }
}
