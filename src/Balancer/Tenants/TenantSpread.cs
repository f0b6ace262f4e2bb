namespace ShardStore.Balancer;

/// <summary>How one tenant's work is divided among the shards. Only its busiest shards are kept, and the rest of its
/// work counts as spread over the slots of the others, so an unknown tenant is spread evenly.</summary>
public sealed class TenantSpread
{
    public const int ShardsMax = 64;

    /// <summary>A measurement covers a few seconds, and the planner must not follow its noise.</summary>
    private const double NewestWeight = 0.3;

    private Dictionary<int, double> _parts = [];

    /// <summary>The fraction of the work on each of its busiest shards. It is replaced, and never changed.</summary>
    public IReadOnlyDictionary<int, double> Busiest => _parts;

    /// <param name="measured">Work by shard id, where 0 stands for all shards that are not listed. An idle tenant
    /// keeps the shards that it had.</param>
    public void Observe(IReadOnlyCollection<(int Shard, double Units)> measured)
    {
        var total = measured.Sum(part => part.Units);
        if (total <= 0)
            return;
        var weight = _parts.Count == 0 ? 1 : NewestWeight;
        var parts = _parts.ToDictionary(part => part.Key, part => (1 - weight) * part.Value);
        foreach (var (shard, units) in measured.Where(part => part.Shard > 0))
            parts[shard] = parts.GetValueOrDefault(shard) + (weight * units / total);
        _parts = parts.OrderByDescending(part => part.Value).ThenBy(part => part.Key).Take(ShardsMax).ToDictionary();
    }

    /// <summary>Writes the fraction of the tenant's work that goes to each shard. They add up to 1.</summary>
    public void Fill(ReadOnlySpan<(int Id, int Slots)> shards, Span<double> fractions)
    {
        var (listed, otherSlots) = (0.0, 0);
        for (var i = 0; i < shards.Length; i++)
        {
            listed += fractions[i] = _parts.GetValueOrDefault(shards[i].Id);
            otherSlots += fractions[i] > 0 ? 0 : shards[i].Slots;
        }
        for (var i = 0; i < shards.Length; i++)
        {
            if (otherSlots == 0)
                fractions[i] /= listed;
            else if (fractions[i] == 0)
                fractions[i] = Math.Max(0, 1 - listed) * shards[i].Slots / otherSlots;
        }
    }
}
