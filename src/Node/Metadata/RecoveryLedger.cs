using ShardStore.Node.Events;

namespace ShardStore.Node.Metadata;

/// <summary>Removes nodes that are lost for good, together with their replicas. It also finalizes an upgrade, and is
/// proposed only after all survivors have recorded that level.</summary>
/// <param name="Lost">The numbers of the nodes.</param>
/// <param name="Replicas">For each shard that has lost its majority, the replica that continues alone.</param>
/// <param name="IsSealed">The split or merge in progress is past the seals, and must be completed.</param>
/// <param name="Level">The command level of the survivors.</param>
public sealed record RecoverCluster(
    IReadOnlyList<int> Lost, IReadOnlyList<SoleReplica> Replicas, bool IsSealed, int Level) : MetaCommand;

public sealed record SoleReplica(int Shard, ulong Replica, int Node);

/// <summary>Applies <see cref="RecoverCluster"/>. Repeating it is harmless. The result's id is the new
/// <see cref="ClusterRecord.Recoveries"/>.</summary>
internal static class RecoveryLedger
{
    private const string Reason = "nodes were lost";

    public static MetaResult Apply(MetaChange change, RecoverCluster recover)
    {
        var state = change.State;
        var sole = recover.Replicas.ToDictionary(replica => replica.Shard);
        if (state.Reshards.Active is { } reshard)
            ReshardLedger.Recover(change, recover.IsSealed, isBroken: reshard.Shards.Any(sole.ContainsKey), Reason);
        foreach (var move in state.ActiveMigrations)
        {
            if (sole.ContainsKey(move.Shard) || recover.Lost.Contains(move.From) || recover.Lost.Contains(move.To))
                MigrationLedger.Abandon(change, move, Reason);
        }
        foreach (var shard in state.Shards.Values)
            change.Set(Surviving(shard));
        foreach (var shard in state.Reshards.Unmapped.Values)
            state.Reshards = state.Reshards.WithUnmapped(change, Surviving(shard));
        var incarnations = recover.Replicas.Select(each => BootstrapLayout.IncarnationOf(new(each.Replica)) + 1);
        change.Set(state.Cluster! with
        {
            Recoveries = state.Cluster.Recoveries + 1,
            NextReplica = incarnations.Append(state.Cluster.NextReplica).Max(),
        });
        var known = state.Nodes.Values.Concat(state.Removed.Values);
        foreach (var node in known.Where(node => recover.Lost.Contains(node.Number) && !node.IsLost).ToArray())
        {
            state.Remove(change.Store, change.Index, node with { IsLost = true });
            change.Record(new EventFields(EventTypes.NodeLost) { Node = node.Name, NodeNumber = node.Number });
        }
        UpgradeLedger.Finalize(change, new FinalizeUpgrade(recover.Level, [.. state.Nodes.Keys]));
        return MetaResult.Success with { Id = state.Cluster.Recoveries };

        ShardRecord Surviving(ShardRecord shard) => sole.TryGetValue(shard.Id, out var only)
            ? shard with { Replicas = [new(only.Replica, only.Node, IsVoter: true, 0)], LeaderNode = 0, LeaderTerm = 0 }
            : shard with
            {
                Replicas = shard.Replicas.RemoveAll(replica => recover.Lost.Contains(replica.Node)),
                LeaderNode = recover.Lost.Contains(shard.LeaderNode) ? 0 : shard.LeaderNode,
            };
    }
}
