using System.Collections.Immutable;
using System.Numerics.Tensors;

namespace ShardStore.Balancer.Simulation;

/// <summary>A range of the slots that one series of the demand uses.</summary>
/// <param name="Series">Its index, which is also that of its shard in the design.</param>
/// <param name="FirstSlot">Where the range begins.</param>
/// <param name="Loads">The load of each slot, as a share of the series.</param>
/// <param name="Share">The sum of those.</param>
internal sealed record SimulatedSlots(int Series, int FirstSlot, ImmutableArray<float> Loads, double Share)
{
    /// <summary>The deviation of the logarithm of a slot's load.</summary>
    private const double SlotSpread = 1;

    /// <summary>This part of the shards has one hot slot, with a share of the shard's load between these bounds.
    /// </summary>
    private const double HotChance = 0.2;
    private const double HotShareMin = 0.1;
    private const double HotShareMax = 0.7;

    /// <summary>Keeps these draws apart from the others that are made from the cluster's seed.</summary>
    private const ulong Salt = 0x510775;

    public static SimulatedSlots Draw(ClusterDesign design, int series)
    {
        var (seed, count) = (SeededDraw.Mix(design.Seed ^ Salt, series), design.SlotsPerShard);
        var loads = new double[count];
        for (var slot = 0; slot < count; slot++)
            loads[slot] = Math.Exp(SlotSpread * SeededDraw.Normal(SeededDraw.Mix(seed, slot)));
        if (Uniform(1) < HotChance)
        {
            var share = double.Lerp(HotShareMin, HotShareMax, Uniform(2));
            loads[(int)(Uniform(3) * count)] = loads.Sum() * share / (1 - share);
        }
        var sum = loads.Sum();
        return new SimulatedSlots(series, series * count, [.. loads.Select(load => (float)(load / sum))], Share: 1);

        double Uniform(int which) => SeededDraw.Uniform(SeededDraw.Mix(seed, -which));
    }

    /// <summary>The part from one slot up to, but not including, another.</summary>
    public SimulatedSlots Within(int first, int end)
    {
        (first, end) = (Math.Max(first, FirstSlot), Math.Min(end, FirstSlot + Loads.Length));
        var loads = Loads.Slice(first - FirstSlot, end - first);
        return loads.Length == Loads.Length ? this : new(Series, first, loads, loads.Sum(load => (double)load));
    }
}

/// <summary>A shard as the slots of one or more series.</summary>
/// <param name="Layout">Without the loads of its slots, which change if it has several series.</param>
/// <param name="Parts">In the order of their slots.</param>
/// <param name="BornMs">When a split or merge created it. Null for a bootstrap shard.</param>
internal sealed record SimulatedShard(ShardLayout Layout, SimulatedSlots[] Parts, long? BornMs)
{
    public double Sum(double[] bySeries) => Parts.Sum(part => part.Share * bySeries[part.Series]);

    public ImmutableArray<float> SlotLoads(double[] bySeries) => Parts is [var only]
        ? only.Loads
        : [.. Parts.SelectMany(part => part.Loads, (part, load) => (float)(load * bySeries[part.Series]))];

    /// <summary>The quantiles are added, as if the errors of all series went in the same direction.</summary>
    public QuantileForecast Forecast(ImmutableArray<QuantileForecast> bySeries)
    {
        var sum = ShardPieces.Scale(bySeries[Parts[0].Series], Parts[0].Share);
        foreach (var part in Parts.Skip(1))
            TensorPrimitives.MultiplyAdd(bySeries[part.Series].Values, part.Share, sum.Values, sum.Values);
        return sum;
    }

    /// <summary>Its size, and the mean of its series' costs under a demand.</summary>
    public ShardTraits Traits(ClusterDesign design, double[] ops)
    {
        var bytes = Parts.Sum(part => design.Shards[part.Series].SizeBytes * part.Loads.Length / design.SlotsPerShard);
        var (first, all) = (design.Shards[Parts[0].Series] with { SizeBytes = bytes }, Sum(ops));
        return Parts.Length == 1 || all <= 0 ? first : first with
        {
            ReadShare = Mean(traits => traits.ReadShare),
            LeaderCoresPerOp = Mean(traits => traits.LeaderCoresPerOp),
            FollowerCoresPerOp = Mean(traits => traits.FollowerCoresPerOp),
        };

        double Mean(Func<ShardTraits, double> of) =>
            Parts.Sum(part => part.Share * ops[part.Series] * of(design.Shards[part.Series])) / all;
    }
}
