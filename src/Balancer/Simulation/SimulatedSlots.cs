using System.Collections.Immutable;

namespace ShardStore.Balancer.Simulation;

/// <summary>A range of slots within one of the shards that the cluster started with.</summary>
/// <param name="Root">The index of that shard.</param>
/// <param name="Layout">The range and the load of each slot, as a share of the root's load.</param>
/// <param name="BornMs">When a split or merge created it. Null for the root itself.</param>
internal sealed record SimulatedSlots(int Root, ShardLayout Layout, long? BornMs)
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

    /// <summary>Its share of the root's load.</summary>
    public double Share { get; } = BornMs is null ? 1 : Layout.SlotLoads.Sum(load => (double)load);

    public static SimulatedSlots Draw(ClusterDesign design, int root)
    {
        var (seed, count) = (SeededDraw.Mix(design.Seed ^ Salt, root), design.SlotsPerShard);
        var loads = new double[count];
        for (var slot = 0; slot < count; slot++)
            loads[slot] = Math.Exp(SlotSpread * SeededDraw.Normal(SeededDraw.Mix(seed, slot)));
        if (Uniform(1) < HotChance)
        {
            var share = double.Lerp(HotShareMin, HotShareMax, Uniform(2));
            loads[(int)(Uniform(3) * count)] = loads.Sum() * share / (1 - share);
        }
        var sum = loads.Sum();
        var layout = new ShardLayout(root * count, ((root + 1) * count) - 1)
        {
            Root = root + 1,
            SlotLoads = [.. loads.Select(load => (float)(load / sum))],
        };
        return new SimulatedSlots(root, layout, BornMs: null);

        double Uniform(int which) => SeededDraw.Uniform(SeededDraw.Mix(seed, -which));
    }

    public IEnumerable<SimulatedSlots> Cut(ImmutableArray<int> cuts, long nowMs)
    {
        int[] bounds = [Layout.FirstSlot, .. cuts, Layout.LastSlot + 1];
        return bounds.Zip(bounds.Skip(1), (first, end) => new SimulatedSlots(Root, Layout with
        {
            FirstSlot = first,
            LastSlot = end - 1,
            SlotLoads = Layout.SlotLoads.Slice(first - Layout.FirstSlot, end - first),
            BytesShare = (double)(end - first) / Layout.Slots,
        }, nowMs));
    }

    public SimulatedSlots Join(SimulatedSlots next, long nowMs) => new(Root, Layout with
    {
        LastSlot = next.Layout.LastSlot,
        SlotLoads = Layout.SlotLoads.AddRange(next.Layout.SlotLoads),
        BytesShare = 0,
    }, nowMs);
}
