using System.Numerics.Tensors;

namespace ShardStore.Balancer;

/// <summary>The part of the replicas and leaderships that each usable node should have. Shares follow CPU capacity as
/// far as a valid placement allows: a node holds a shard once at most, and a shard is spread over the regions and
/// zones. They are found by water-filling, and are given per shard, so a node with a share of 1 holds (or leads) every
/// shard.</summary>
internal static class FairShares
{
    private const int Bisections = 24;

    /// <summary>The weight of the preferred zones rises by this factor at a time, up to a limit.</summary>
    private const double WeightStep = 1.25;
    private const double WeightMax = 1000;

    /// <summary>A smaller remainder is rounding.</summary>
    private const double ShareMin = 0.01;

    /// <summary>Up to this part of a node's storage, its size does not matter. An almost empty cluster should not put
    /// all its replicas, and their CPU load, on the nodes with the largest disks.</summary>
    private const double FillFree = 0.25;

    /// <summary>The weights for <see cref="OfReplicas"/>. They follow CPU capacity, but fill no node more than the
    /// cluster as a whole, so they become proportional to storage as the data grows.</summary>
    /// <param name="capacities">By node; 0 for one that is not usable.</param>
    /// <param name="storage">The bytes that each node can hold; infinite if that is unknown.</param>
    /// <param name="bytes">The size of all replicas.</param>
    public static double[] WithinStorage(double[] capacities, double[] storage, double bytes)
    {
        var fill = Math.Max(FillFree, bytes / storage.Where((_, node) => capacities[node] > 0).Sum());
        var (most, all) = (Array.ConvertAll(storage, own => fill * own / bytes), capacities.Sum());
        return capacities.Where((capacity, node) => capacity / all > most[node]).Any()
            ? Capped(capacities, most)
            : capacities;
    }

    /// <summary>The zones that are preferred for leaders count for more until they hold a majority of each shard, or as
    /// much of it as spreading allows.</summary>
    /// <param name="capacities">By node; 0 for one that is not usable.</param>
    /// <param name="layout">The zones of the nodes.</param>
    /// <param name="replicas">The mean number of replicas that a shard has on usable nodes.</param>
    public static double[] OfReplicas(double[] capacities, PlanLayout layout, double replicas)
    {
        var (shares, majority) = (OverRegions(capacities, layout, replicas), Math.Floor(Math.Round(replicas) / 2) + 1);
        for (var weight = WeightStep; layout.Zones.HasPreference && weight < WeightMax; weight *= WeightStep)
        {
            if (shares.Where((_, node) => RankOf(layout, node) == 0).Sum() > majority - ShareMin)
                break;
            double[] weights = [.. capacities.Select((own, node) => RankOf(layout, node) == 0 ? weight * own : own)];
            shares = OverRegions(weights, layout, replicas);
        }
        return shares;
    }

    /// <summary>A node cannot lead more shards than it holds. A zone gets only what the more preferred ones cannot
    /// lead.</summary>
    public static double[] OfLeaders(double[] capacities, double[] replicaShares, PlanLayout layout)
    {
        var (shares, nodes) = (new double[capacities.Length], Enumerable.Range(0, capacities.Length));
        foreach (var rank in nodes.Select(node => RankOf(layout, node)).Distinct().Order())
        {
            double[] own = [.. nodes.Select(node => RankOf(layout, node) == rank ? capacities[node] : 0)];
            if (1 - shares.Sum() is > ShareMin and var left)
                TensorPrimitives.Add(shares, Capped(own, replicaShares, left), shares);
        }
        return shares;
    }

    private static int RankOf(PlanLayout layout, int node) => layout.Zones.LeaderRank(layout.Traits.Zone(node));

    private static double[] OverRegions(double[] capacities, PlanLayout layout, double replicas)
    {
        var shares = new double[capacities.Length];
        var regions = Enumerable.Range(0, capacities.Length).Where(node => capacities[node] > 0)
            .GroupBy(node => layout.Zones.Region(layout.Traits.Zone(node))).ToArray();
        if (regions.Length > 1)
            Spread(shares, capacities, regions, replicas, layout.Traits);
        foreach (var region in regions)
        {
            var held = regions.Length > 1 ? region.Sum(node => shares[node]) : replicas;
            Spread(shares, capacities, region.GroupBy(layout.Traits.Zone), held, layout.Traits);
        }
        return shares;
    }

    /// <summary>Sets the shares of the nodes in some zones, or likewise in some regions.</summary>
    private static void Spread(
        double[] shares, double[] capacities, IEnumerable<IEnumerable<int>> groups, double replicas, NodeTraits traits)
    {
        int[][] zones = [.. groups.Select(zone => zone.ToArray())];
        // Every zone holds this many replicas of each shard if it has the nodes, and some zones hold one more.
        var depth = 0;
        while (depth < replicas && zones.Sum(zone => Math.Min(zone.Length, depth + 1)) <= replicas)
            depth++;
        // A region gets that one only if no other has an emptier zone for it. Between zones, this makes no difference.
        var crowding = zones.ToDictionary(
            zone => zone, zone => zone.Length > depth ? depth / zone.DistinctBy(traits.Zone).Count() : int.MaxValue);
        var extra = (int)Math.Ceiling(replicas - ShareMin) - zones.Sum(zone => Math.Min(zone.Length, depth));
        var tolerated = crowding.Values.Order().Take(Math.Max(1, extra)).Last();
        var level = Level(capacities, replicas, level => zones.Sum(zone => OfZone(zone, level)));
        foreach (var zone in zones)
        {
            var within = Level(capacities, OfZone(zone, level), level => Filled(zone, level));
            foreach (var node in zone)
                shares[node] = Math.Min(1, within * capacities[node]);
        }

        double OfZone(int[] zone, double level) => Math.Clamp(
            Filled(zone, level), Math.Min(zone.Length, depth + (crowding[zone] < tolerated ? 1 : 0)),
            Math.Min(zone.Length, depth + (crowding[zone] > tolerated ? 0 : 1)));

        double Filled(int[] zone, double level)
        {
            var sum = 0.0;
            foreach (var node in zone)
                sum += Math.Min(1, level * capacities[node]);
            return sum;
        }
    }

    /// <summary>Shares that add up to a total, and follow the capacities up to a bound for each node.</summary>
    private static double[] Capped(double[] capacities, double[] most, double total = 1)
    {
        var level = Level(capacities, total, level =>
        {
            var sum = 0.0;
            for (var node = 0; node < capacities.Length; node++)
                sum += Math.Min(most[node], level * capacities[node]);
            return sum;
        });
        return [.. capacities.Select((capacity, node) => Math.Min(most[node], level * capacity))];
    }

    /// <summary>The share per core at which the shares add up to a total.</summary>
    private static double Level(double[] capacities, double total, Func<double, double> sumAt)
    {
        var (low, high) = (0.0, 1 / capacities.Where(capacity => capacity > 0).DefaultIfEmpty(1).Min());
        for (var i = 0; i < Bisections; i++)
        {
            var middle = (low + high) / 2;
            (low, high) = sumAt(middle) < total ? (middle, high) : (low, middle);
        }
        return high;
    }
}
