using System.Globalization;
using System.Text.RegularExpressions;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Shards.Routing;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Cli.Ctl;

/// <summary>A load history by ranges of slots, as another cluster has it. A range's load counts as evenly spread over
/// its slots, and so does the rest of a total over the slots without a range. NaN is a gap.</summary>
internal sealed partial class SlotColumns
{
    public const string Total = "total";

    private readonly List<Part> _parts = [];

    /// <param name="columns">Each has as many values, and a name for which <see cref="IsName"/> is true.</param>
    /// <param name="problem">Makes the exception for invalid columns.</param>
    public SlotColumns(IReadOnlyList<(string Name, double[] Values)> columns, Func<string, Exception> problem)
    {
        var isTotal = columns.ToLookup(column => IsTotal(column.Name));
        if (isTotal[true].Count() > 1)
            throw problem($"'{Total}' appears twice");
        List<(int First, int Last)> gaps = [];
        var next = 0;
        foreach (var part in isTotal[false].Select(column => PartOf(column, problem)).OrderBy(part => part.First))
        {
            if (part.First < next)
                throw problem($"slot {part.First} is in two ranges");
            if (part.First > next)
                gaps.Add((next, part.First - 1));
            _parts.Add(part);
            next = part.Last + 1;
        }
        if (next < ShardMap.SlotCount)
            gaps.Add((next, ShardMap.SlotCount - 1));
        IsOnlyTotal = _parts.Count == 0;
        if (gaps.Count == 0)
            return;
        var total = isTotal[true].FirstOrDefault().Values ?? throw problem(
            $"slots {gaps[0].First}-{gaps[0].Last} are in no range; add one, or the '{Total}' of all slots");
        var slots = gaps.Sum(gap => gap.Last - gap.First + 1);
        double[] rest = [.. total.Select((all, i) => Math.Max(0, all - _parts.Sum(part => part.Values[i])))];
        _parts.AddRange(gaps.Select(gap => new Part(gap.First, gap.Last, rest, slots)));
    }

    public bool IsOnlyTotal { get; }

    public static bool IsName(string name) => IsTotal(name) || RangeName().IsMatch(name);

    /// <summary>The load of any range of slots.</summary>
    public double[] Of(int first, int last)
    {
        var sums = new double[_parts[0].Values.Length];
        foreach (var part in _parts.Where(part => part.First <= last && part.Last >= first))
        {
            var share = (Math.Min(last, part.Last) - Math.Max(first, part.First) + 1.0) / part.Slots;
            for (var i = 0; i < sums.Length; i++)
                sums[i] += share * part.Values[i];
        }
        return sums;
    }

    /// <summary>The ranges of the cluster's own history of slots, and the busiest single slots. There are none unless
    /// the columns say more than the shards' histories, because the cluster would take the even spread for measured.
    /// </summary>
    public IEnumerable<(int First, int Last)> Details(IReadOnlyList<ShardView> shards) =>
        !_parts.Any(part => shards.Any(shard => shard.FirstSlot <= part.First && part.Last <= shard.LastSlot
            && part.Last - part.First < shard.LastSlot - shard.FirstSlot)) ? []
        : Enumerable.Range(0, SlotIds.Ranges)
            .Select(range => (range * SlotIds.RangeSlots, ((range + 1) * SlotIds.RangeSlots) - 1))
            .Concat(_parts.Where(part => part.Slots == 1).OrderByDescending(part => part.Values.Max())
                .Take(SlotIds.HotMax).Select(part => (part.First, part.Last)));

    private static bool IsTotal(string name) => name.Equals(Total, StringComparison.OrdinalIgnoreCase);

    private static Part PartOf((string Name, double[] Values) column, Func<string, Exception> problem)
    {
        var groups = RangeName().Match(column.Name).Groups;
        var first = int.Parse(groups[1].ValueSpan, CultureInfo.InvariantCulture);
        var last = groups[2].Success ? int.Parse(groups[2].ValueSpan, CultureInfo.InvariantCulture) : first;
        return first <= last && last < ShardMap.SlotCount
            ? new Part(first, last, column.Values, last - first + 1)
            : throw problem($"'{column.Name}' is not a range of the slots 0-{ShardMap.SlotCount - 1}");
    }

    /// <summary>"slots 0-5460" or "slot 77".</summary>
    [GeneratedRegex(
        "^slots?[ _]?([0-9]{1,9})(?:-([0-9]{1,9}))?$", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex RangeName();

    /// <summary>The values are those of <paramref name="Slots"/> slots, among which are these.</summary>
    private sealed record Part(int First, int Last, double[] Values, int Slots);
}
