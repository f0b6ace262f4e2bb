using System.Collections.Immutable;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Archive;

namespace ShardStore.Node.Control.Standby;

/// <summary>Chooses the nodes that replay each archived shard. A shard stays where it is, and a new one starts on the
/// nodes of its parent, which need not download it. Further replicas go to the zone that has the fewest of the shard,
/// and there to the node that holds the least. Deterministic.</summary>
/// <param name="nodes">The nodes that may hold shards.</param>
/// <param name="replicaCount">The cluster's replica count.</param>
internal sealed class StandbyPlacement(IReadOnlyList<NodeRecord> nodes, int replicaCount)
{
    /// <summary>Spreads empty shards too.</summary>
    private const long ShardBytesMin = 1 << 20;

    private readonly Dictionary<int, long> _bytes = nodes.ToDictionary(node => node.Number, _ => 0L);
    private readonly Dictionary<int, string> _zones = nodes.ToDictionary(node => node.Number, node => node.Zone);

    /// <summary>Returns the same array if nothing changes.</summary>
    public ImmutableArray<StandbyShard> Place(ImmutableArray<StandbyShard> before, ShardRecipe[] archived)
    {
        var known = before.ToDictionary(shard => (shard.Timeline, shard.Source));
        var shards = Array.ConvertAll(archived, recipe =>
        {
            var (timeline, range) = (recipe.Shard.Timeline, recipe.Shard.Range);
            var shard = known.GetValueOrDefault((timeline, range)) ?? new StandbyShard(
                0, timeline, range, before.FirstOrDefault(old => old.Source.Holds(range.FirstSlot))?.Nodes ?? []);
            ImmutableArray<int> kept = [.. shard.Nodes.Where(_bytes.ContainsKey).Take(replicaCount)];
            foreach (var node in kept)
                _bytes[node] += BytesOf(recipe);
            return kept.Length == shard.Nodes.Length ? shard : shard with { Nodes = kept };
        });
        foreach (var at in Enumerable.Range(0, shards.Length).OrderByDescending(at => BytesOf(archived[at])))
            shards[at] = Fill(shards[at], BytesOf(archived[at]));
        return shards.SequenceEqual(before) ? before : [.. shards];
    }

    private static long BytesOf(ShardRecipe recipe) => ShardBytesMin + (recipe.Base.Snapshot?.Bytes ?? 0);

    private StandbyShard Fill(StandbyShard shard, long bytes)
    {
        while (shard.Nodes.Length < Math.Min(replicaCount, nodes.Count))
        {
            var next = nodes.Where(node => !shard.Nodes.Contains(node.Number))
                .MinBy(node => (shard.Nodes.Count(other => _zones[other] == node.Zone), _bytes[node.Number]))!;
            _bytes[next.Number] += bytes;
            shard = shard with { Nodes = shard.Nodes.Add(next.Number) };
        }
        return shard;
    }
}
