using ShardStore.Node.Shards.Replication;
using ShardStore.Simulation.Nodes;
using ShardStore.Simulation.World;

namespace ShardStore.Simulation.Checks;

/// <summary>Checks that at most one group accepts writes for a slot: a shard that a split or merge created opens only
/// after its parents are sealed, and the content of a sealed shard never changes.</summary>
public sealed class SuccessionChecker(SimulatedCluster cluster)
{
    private readonly Dictionary<ulong, ulong> _sealedHashes = [];
    private readonly HashSet<ulong> _opened = [];

    /// <summary>Called for a replica that has applied entries, and whose store is neither broken nor busy.</summary>
    public void Look(SimulatedNode node, ReplicaGroup group)
    {
        if (group.Shard is not { Commands.Lifecycle: var lifecycle } || group.IsClosed)
            return;
        var hash = group.Machine.Store.ContentHash;
        if (lifecycle.IsSealed && !_sealedHashes.TryAdd(group.Id, hash) && _sealedHashes[group.Id] != hash)
            SimulatedWorld.Fail($"node {node.Number}: the content of shard {group.Id} changed after its seal");
        // A replica that a move has added is empty, but not closed, until its snapshot arrives.
        if (lifecycle.VersionBase > 0 && _opened.Add(group.Id))
            CheckParents(node, (int)group.Id);
    }

    private void CheckParents(SimulatedNode node, int child)
    {
        cluster.World.Note($"node {node.Number} opens shard {child}");
        var parents = cluster.Alive.SelectMany(each => each.Core!.Meta.State.Reshards.Records.Values)
            .FirstOrDefault(record => record.Children.Any(range => range.Id == child))?.Parents ?? [];
        foreach (var parent in parents.Where(parent => !IsSealed((ulong)parent.Id)))
            SimulatedWorld.Fail($"node {node.Number} opened shard {child}, but its parent {parent.Id} is not sealed");
    }

    private bool IsSealed(ulong shard) => _sealedHashes.ContainsKey(shard)
        || cluster.Alive.Any(node => node.Group(shard)?.Shard is { Commands.Lifecycle.IsSealed: true });
}
