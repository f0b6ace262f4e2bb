using System.Numerics.Tensors;
using ShardStore.Engine;
using ShardStore.Node.Control.Archive;
using ShardStore.Node.Control.Balancing;

namespace ShardStore.Node.Control.Standby;

/// <summary>The primary's expected load, for the shards and the replica count of a standby. Immutable.</summary>
/// <param name="archived">Null until the primary has archived any.</param>
internal sealed class PrimaryLoad(ArchivedLoad? archived)
{
    private readonly Dictionary<int, ShardCores> _shards =
        (archived?.Shards ?? []).ToDictionary(shard => shard.Range.Id);

    /// <summary>A shard that has just been split or merged gets the load of its slots as if it were even.</summary>
    public ShardCores Of(ShardRange range)
    {
        if (_shards.TryGetValue(range.Id, out var known))
            return known;
        var cores = ShardCores.Idle(range);
        foreach (var (other, leader, follower) in _shards.Values)
        {
            var share = SlotsInBoth(range, other) / (float)SlotsInBoth(other, other);
            TensorPrimitives.MultiplyAdd(leader, share, cores.Leader, cores.Leader);
            TensorPrimitives.MultiplyAdd(follower, share, cores.Follower, cores.Follower);
        }
        return cores;
    }

    /// <summary>The <see cref="ScaleOutlook.PeakCores"/> of a cluster with so many replicas.</summary>
    public double? PeakCores(int replicas) => archived is not { PeakCores: { } cores } ? null
        : Peak(archived.ReplicaCount) is > 0 and var own ? cores * Peak(replicas) / own : cores;

    private static int SlotsInBoth(ShardRange one, ShardRange other) =>
        Math.Max(0, Math.Min(one.LastSlot, other.LastSlot) - Math.Max(one.FirstSlot, other.FirstSlot) + 1);

    private float Peak(int replicas) => _shards.Values.Select(shard => shard.Total(replicas))
        .Aggregate((sum, shard) => [.. sum.Zip(shard, (one, other) => one + other)]).Max();
}
