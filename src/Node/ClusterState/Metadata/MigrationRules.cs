using ShardStore.Balancer;

namespace ShardStore.Node.ClusterState.Metadata;

/// <summary>What the meta group allows of a migration, and what a shard's replicas are after each stage.</summary>
public static class MigrationRules
{
    /// <summary>Why a migration cannot start now, or null.</summary>
    public static string? Refuse(MetaState state, StartMigration start)
    {
        if (!state.Shards.TryGetValue(start.Shard, out var shard))
            return $"shard {start.Shard} does not exist";
        if (state.Reshards.Active is { } reshard && reshard.Shards.Contains(shard.Id)
            && !(start.IsForMerge && reshard.Stage == ReshardStage.Aligning && reshard.Parents[1].Id == shard.Id))
            return $"shard {shard.Id} cannot move until {ReshardRules.Name(reshard)} has finished";
        if (!state.Nodes.TryGetValue(start.From, out var source) || !state.Nodes.TryGetValue(start.To, out var target))
            return $"node {(source is null ? start.From : start.To)} does not exist";
        if (start.From == start.To)
            return "source and destination are the same node";
        if (state.ActiveMigrations.Any(active => active.Shard == start.Shard))
            return $"shard {start.Shard} is already being moved";
        if (!shard.Replicas.Any(replica => replica.Node == start.From && replica.IsVoter))
            return $"{source.Name} has no replica of shard {start.Shard}";
        var hasTarget = shard.Replicas.Any(replica => replica.Node == start.To);
        if (!CreatesReplica(start.Kind) && !hasTarget)
            return $"{target.Name} has no replica of shard {start.Shard} to lead it";
        if (CreatesReplica(start.Kind) && hasTarget)
            return $"{target.Name} already has a replica of shard {start.Shard}; use a leader transfer";
        if (CreatesReplica(start.Kind) && target.Draining)
            return $"{target.Name} is being drained";
        var (voters, wanted) = (shard.Replicas.Count(replica => replica.IsVoter), state.ReplicaCount);
        return (start.Kind == MoveKind.AddReplica && voters >= wanted)
            || (start.Kind == MoveKind.RemoveReplica && voters <= wanted)
            ? $"shard {start.Shard} has {voters} replicas, and the replica count is {wanted}"
            : null;
    }

    /// <summary>Whether the destination gets a new replica, for which the shard's data is copied.</summary>
    public static bool CreatesReplica(MoveKind kind) => kind is MoveKind.ReplicaMove or MoveKind.AddReplica;

    /// <summary>The migration that carries out the other half of a swap; null for a move that stands alone.</summary>
    public static MigrationRecord? OtherHalf(MetaState state, MigrationRecord migration) =>
        RecommendationRules.Find(state, migration.Recommendation ?? 0) is { } record
        && RecommendationRules.OtherHalf(state.Recommendations.Values, record) is { } other
            ? state.Migrations.GetValueOrDefault(other.Migration)
            : null;

    /// <summary>The stage that follows when a migration is given up: a new replica must be taken out again.</summary>
    public static MigrationStage AfterGivingUp(MigrationRecord migration) =>
        migration.Stage != MigrationStage.Planned && CreatesReplica(migration.Kind)
            ? MigrationStage.RollingBack
            : MigrationStage.Failed;

    public static bool IsLegal(MoveKind kind, MigrationStage from, MigrationStage to) => kind switch
    {
        MoveKind.LeaderTransfer => IsLegalTransfer(from, to),
        MoveKind.AddReplica => IsLegalAddition(from, to),
        MoveKind.RemoveReplica => IsLegalRemoval(from, to),
        _ => IsLegalMove(from, to),
    };

    public static ShardRecord ReplicasAfter(ShardRecord shard, MigrationRecord migration)
    {
        var kind = migration.Kind;
        return migration.Stage switch
        {
            // The destination votes and holds all data; the source has left the group and may delete itself.
            MigrationStage.Retiring => Without(WithVoter(shard, migration.ToReplica), migration.FromReplica),
            MigrationStage.Done when kind == MoveKind.AddReplica => WithVoter(shard, migration.ToReplica),
            MigrationStage.RollingBack => shard with
            {
                Replicas = [.. shard.Replicas.Select(replica => replica.ReplicaId == migration.ToReplica
                    ? replica with { ReadWeight = 0 }
                    : replica)],
            },
            MigrationStage.Failed when CreatesReplica(kind) => Without(shard, migration.ToReplica),
            _ => shard,
        };
    }

    internal static ShardRecord WithVoter(ShardRecord shard, ulong id) => shard with
    {
        Replicas = [.. shard.Replicas.Select(
            replica => replica.ReplicaId == id ? replica with { IsVoter = true, ReadWeight = 0 } : replica)],
    };

    private static ShardRecord Without(ShardRecord shard, ulong id) =>
        shard with { Replicas = shard.Replicas.RemoveAll(replica => replica.ReplicaId == id) };

    /// <summary>A move without a source: no reads are shifted, and nothing is retired.</summary>
    private static bool IsLegalAddition(MigrationStage from, MigrationStage to) => (from, to) switch
    {
        (MigrationStage.CatchingUp, MigrationStage.SwitchingOver) => true,
        (MigrationStage.SwitchingOver, MigrationStage.Done) => true,
        (_, MigrationStage.ShiftingReads or MigrationStage.Retiring) => false,
        _ => IsLegalMove(from, to),
    };

    /// <summary>A move without a destination: there is nothing to seed or to roll back.</summary>
    private static bool IsLegalRemoval(MigrationStage from, MigrationStage to) => (from, to)
        is (MigrationStage.Planned, MigrationStage.SwitchingOver)
        or (MigrationStage.SwitchingOver, MigrationStage.Retiring)
        or (MigrationStage.Retiring, MigrationStage.Done)
        or (MigrationStage.Planned or MigrationStage.SwitchingOver, MigrationStage.Failed);

    /// <summary>It has nothing to seed or retire.</summary>
    private static bool IsLegalTransfer(MigrationStage from, MigrationStage to) => (from, to)
        is (MigrationStage.Planned, MigrationStage.SwitchingOver)
        or (MigrationStage.SwitchingOver, MigrationStage.Done)
        or (MigrationStage.Planned or MigrationStage.SwitchingOver, MigrationStage.Failed);

    /// <summary>Nothing leads back from <see cref="MigrationStage.Retiring"/>: the new membership is committed, so the
    /// only safe direction is onward, however long that takes.</summary>
    private static bool IsLegalMove(MigrationStage from, MigrationStage to) => (from, to) switch
    {
        (MigrationStage.Planned, MigrationStage.Seeding) => true,
        (MigrationStage.Seeding, MigrationStage.CatchingUp) => true,
        (MigrationStage.CatchingUp, MigrationStage.ShiftingReads) => true,
        (MigrationStage.ShiftingReads, MigrationStage.SwitchingOver) => true,
        (MigrationStage.SwitchingOver, MigrationStage.Retiring) => true,
        (MigrationStage.Retiring, MigrationStage.Done) => true,
        (MigrationStage.Planned, MigrationStage.Failed) => true,
        (MigrationStage.RollingBack, MigrationStage.Failed) => true,
        ( >= MigrationStage.Seeding and <= MigrationStage.SwitchingOver, MigrationStage.RollingBack) => true,
        _ => false,
    };
}
