using ShardStore.Engine;
using ShardStore.Node.ClusterState.Events;
using ShardStore.Node.Shards.Routing;

namespace ShardStore.Node.ClusterState.Metadata;

/// <summary>Removes nodes that are lost for good, together with their replicas. It also finalizes an upgrade, and is
/// proposed only after all survivors have recorded that level.</summary>
/// <param name="Lost">The numbers of the nodes.</param>
/// <param name="Replicas">For each shard that has lost its majority, the replica that continues alone.</param>
/// <param name="IsSealed">The split or merge in progress is past the seals, and must be completed.</param>
/// <param name="Level">The command level of the survivors.</param>
public sealed record RecoverCluster(
    IReadOnlyList<int> Lost, IReadOnlyList<SoleReplica> Replicas, bool IsSealed, int Level) : MetaCommand
{
    /// <summary>Is set if the metadata itself has lost its majority, to the time of its last surviving change.
    /// </summary>
    public long? LostAfterMs { get; init; }

    /// <summary>Shards that surviving intents name, but whose split or merge the metadata has lost.</summary>
    public IReadOnlyList<int>? UnknownShards { get; init; }
}

public sealed record SoleReplica(int Shard, ulong Replica, int Node);

/// <summary>Applies <see cref="RecoverCluster"/>. Repeating it is harmless. The result's id is the new
/// <see cref="ClusterRecord.Recoveries"/>.</summary>
internal static class RecoveryLedger
{
    private const string Reason = "nodes were lost";

    /// <summary>Assumes that no counter of the metadata grows faster than this on average.</summary>
    private const long GrowthPerSecond = 100;

    /// <summary>Covers bursts and clocks that differ.</summary>
    private const long MarginSeconds = 3_600;
    private const long AgeSecondsMax = 365 * 86_400;

    public static MetaResult Apply(MetaChange change, RecoverCluster recover)
    {
        var state = change.State;
        if (recover.LostAfterMs is { } lostAfterMs)
            SkipLostNumbers(change, lostAfterMs);
        else if (Features.CheckedRecoveries.IsEnabledAt(recover.Level) && FindRetired(state, recover) is { } retired)
            return MetaResult.Refused($"shard {retired.Shard} has left node {retired.Node} since the plan was made");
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
        foreach (var shard in recover.UnknownShards ?? [])
            Retire(change, shard);
        var incarnations = recover.Replicas.Select(each => BootstrapLayout.IncarnationOf(new(each.Replica)) + 1);
        change.Set(state.Cluster! with
        {
            Recoveries = state.Cluster.Recoveries + 1,
            RecoveredMs = Features.RecoveryAccounting.IsEnabledAt(recover.Level) ? change.NowMs : 0,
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

    /// <summary>Its node may have deleted it already, and would create it again without its data. The replica of an
    /// empty shard has a number that was never assigned.</summary>
    private static SoleReplica? FindRetired(MetaState state, RecoverCluster recover) => recover.Replicas.FirstOrDefault(
        sole => state.Shards.TryGetValue(sole.Shard, out var shard)
            && !shard.Replicas.Any(replica => replica.ReplicaId == sole.Replica)
            && BootstrapLayout.IncarnationOf(new(sole.Replica)) < state.Cluster!.NextReplica);

    /// <summary>Scaling providers, clients and readers of the event log have seen numbers that the lost changes
    /// assigned, and ignore or confuse those that are not higher.</summary>
    private static void SkipLostNumbers(MetaChange change, long lostAfterMs)
    {
        var (state, cluster) = (change.State, change.State.Cluster!);
        var scaling = cluster.Scaling ?? ScalingRecord.Empty;
        long[] numbers =
        [
            cluster.Epoch, cluster.NextEvent, cluster.NextMigration, cluster.Recommendations, cluster.NumberFloor,
            scaling.Version, state.Policy?.Version ?? 0, state.Reshards.LastId, cluster.Changes?.Version ?? 0,
        ];
        var seconds = Math.Clamp((change.NowMs - lostAfterMs) / 1000, 0, AgeSecondsMax) + MarginSeconds;
        var floor = numbers.Max() + (GrowthPerSecond * seconds);
        change.Set(cluster with
        {
            Epoch = floor,
            NextEvent = floor,
            NextMigration = floor,
            Recommendations = floor,
            NumberFloor = floor,
            Scaling = scaling with { Version = floor },
        });
    }

    /// <summary>The steps of a transaction end at a retired shard, whereas they wait for an unknown one forever.
    /// </summary>
    private static void Retire(MetaChange change, int shard)
    {
        var (state, reshards) = (change.State, change.State.Reshards);
        if (state.Shards.ContainsKey(shard) || reshards.Unmapped.ContainsKey(shard)
            || reshards.Retired.ContainsKey(shard))
            return;
        change.Set(state.Cluster! with
        {
            LastShard = Math.Max(state.LastShard, shard),
            FoundingShards = state.FoundingShards,
            FoundingReplicas = state.FoundingReplicas,
        });
        state.Reshards = reshards.WithRetired(change, reshards.Records.Values.SelectMany(record => record.Children)
            .FirstOrDefault(child => child.Id == shard, new ShardRange(shard, 0, ShardMap.SlotCount - 1)));
    }
}
