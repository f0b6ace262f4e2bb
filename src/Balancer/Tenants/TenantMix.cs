using System.Collections.Immutable;

namespace ShardStore.Balancer;

/// <summary>A tenant's fraction of the work of a shard or a node.</summary>
public readonly record struct TenantShare(string Name, double Weight, double Share);

/// <summary>Whom a shard serves.</summary>
/// <param name="Importance">The mean weight of its work, relative to that of the whole cluster.</param>
/// <param name="Largest">Its largest tenants, in descending order.</param>
public sealed record TenantMix(double Importance, ImmutableArray<TenantShare> Largest)
{
    internal const int NamedMax = 3;

    /// <summary>The overload of the least important tenant must still be worth a move, and the most important one must
    /// still be movable.</summary>
    private const double ImportanceMax = 4;

    private const double NamedShareMin = 0.005;

    public static TenantMix None { get; } = new(1, []);

    /// <summary>Returns the mix of each shard, in the same order.</summary>
    public static TenantMix[] Of(IReadOnlyList<TenantLoad> tenants, ReadOnlySpan<(int Id, int Slots)> shards)
    {
        var (units, weighted) = (new double[shards.Length], new double[shards.Length]);
        var (fractions, largest) = (new double[shards.Length], new TenantShare[shards.Length * NamedMax]);
        foreach (var tenant in tenants.Where(tenant => tenant.Served > 0))
        {
            tenant.Spread.Fill(shards, fractions);
            for (var i = 0; i < shards.Length; i++)
            {
                var part = new TenantShare(tenant.Rules.Name, tenant.Rules.Weight, tenant.Served * fractions[i]);
                (units[i], weighted[i]) = (units[i] + part.Share, weighted[i] + (part.Share * part.Weight));
                Insert(largest.AsSpan(i * NamedMax, NamedMax), part);
            }
        }
        var meanWeight = weighted.Sum() / units.Sum();
        return
        [
            .. units.Select((total, i) => total <= 0 ? None : new TenantMix(
                Math.Clamp(weighted[i] / total / meanWeight, 1 / ImportanceMax, ImportanceMax),
                Named(largest[(i * NamedMax)..((i + 1) * NamedMax)], total))),
        ];
    }

    /// <summary>The largest tenants of several shards together.</summary>
    internal static ImmutableArray<TenantShare> LargestOf(IReadOnlyList<ShardLoad> shards) => Named(
        shards.SelectMany(shard => shard.Tenants.Largest, (shard, part) => (part, Ops: part.Share * shard.PresentOps))
            .GroupBy(each => each.part.Name, (_, same) => same.First().part with { Share = same.Sum(one => one.Ops) })
            .OrderByDescending(part => part.Share).Take(NamedMax),
        shards.Sum(shard => shard.PresentOps));

    /// <summary>A phrase such as "the tenants shop (60 %, weight 4) and default (40 %, weight 1)".</summary>
    public static string Describe(ImmutableArray<TenantShare> tenants)
    {
        string[] names =
        [
            .. tenants.Select(tenant => FormattableString.Invariant(
                $"{tenant.Name} ({Explanations.Percent(tenant.Share)}, weight {tenant.Weight})")),
        ];
        return names is [var only] ? $"the tenant {only}"
            : $"the tenants {string.Join(", ", names[..^1])} and {names[^1]}";
    }

    private static ImmutableArray<TenantShare> Named(IEnumerable<TenantShare> parts, double total) =>
        [.. parts.Select(part => part with { Share = part.Share / total }).Where(part => part.Share >= NamedShareMin)];

    private static void Insert(Span<TenantShare> descending, TenantShare part)
    {
        foreach (ref var held in descending)
        {
            if (part.Share > held.Share)
                (held, part) = (part, held);
        }
    }
}
