using ShardStore.Node.ClusterState.Events;

namespace ShardStore.Node.ClusterState.Metadata;

/// <summary>What commands do to the migrations on record.</summary>
internal static class MigrationLedger
{
    /// <summary>Starts a move, or the two of a swap: both or none.</summary>
    public static MetaResult Start(MetaChange change, StartMigration start)
    {
        StartMigration[] moves = start.Return is { } back ? [start, back] : [start];
        foreach (var move in moves)
        {
            var refusal = MigrationRules.Refuse(change.State, move)
                ?? RecommendationRules.Refuse(change.State, move, change.NowMs);
            if (refusal is not null)
                return MetaResult.Refused(refusal);
        }
        if (RecommendationRules.RefuseHalf(start) is { } reason)
            return MetaResult.Refused(reason);
        var first = change.State.Cluster!.NextMigration;
        foreach (var move in moves)
            Begin(change, move);
        return new MetaResult(true, "", first);
    }

    public static MetaResult Advance(MetaChange change, AdvanceMigration advance)
    {
        var state = change.State;
        if (!state.Migrations.TryGetValue(advance.Id, out var migration))
            return MetaResult.Refused($"migration {advance.Id} does not exist");
        if (migration.Stage != advance.Expected)
            return MetaResult.Refused($"migration {advance.Id} is {migration.Stage}, not {advance.Expected}");
        if (!MigrationRules.IsLegal(migration.Kind, migration.Stage, advance.Next))
            return MetaResult.Refused($"migration {advance.Id} cannot go from {migration.Stage} to {advance.Next}");
        var next = Enter(change, migration, advance);
        var shard = MigrationRules.ReplicasAfter(state.Shards[next.Shard], next);
        change.Set(MoveRecords.NoteDeliberate(state, shard, next));
        return MetaResult.Success;
    }

    /// <summary>Ends a move at any stage. Its destination may already be part of the majority, so it stays as a voter,
    /// and the planner removes any surplus replica later.</summary>
    public static void Abandon(MetaChange change, MigrationRecord migration, string reason)
    {
        Enter(change, migration, new(migration.Id, migration.Stage, MigrationStage.Failed, 0, 0, reason));
        if (change.State.Shards.TryGetValue(migration.Shard, out var shard))
            change.Set(MigrationRules.WithVoter(shard, migration.ToReplica));
    }

    private static MigrationRecord Enter(MetaChange change, MigrationRecord migration, AdvanceMigration advance)
    {
        var next = migration with
        {
            Stage = advance.Next,
            StageSinceMs = change.NowMs,
            Bytes = Math.Max(migration.Bytes, advance.Bytes),
            WireBytes = Math.Max(migration.WireBytes, advance.WireBytes),
            ContentHash = advance.ContentHash != 0 ? advance.ContentHash : migration.ContentHash,
            Error = advance.Error.Length > 0 ? advance.Error : migration.Error,
        };
        if (next.IsOver)
        {
            next = next with { EndedMs = change.NowMs };
            var type = next.Stage == MigrationStage.Done ? EventTypes.MigrationDone : EventTypes.MigrationFailed;
            change.Record(new EventFields(type)
            {
                Migration = next.Id,
                Move = new EventMove(next.Kind, next.Shard, next.From, next.To),
                Detail = next.Error,
            });
            if (RecommendationRules.Find(change.State, next.Recommendation ?? 0) is { } record)
                change.Set(RecommendationRules.Ended(record, next));
        }
        change.Set(next);
        return next;
    }

    public static MetaResult SetReads(MetaChange change, SetReadPercent reads)
    {
        if (!change.State.Migrations.TryGetValue(reads.Id, out var migration) || migration.IsOver)
            return MetaResult.Refused($"migration {reads.Id} is not in progress");
        var shard = change.State.Shards[migration.Shard];
        change.Set(migration with { ReadPercent = reads.Percent });
        change.Set(shard with
        {
            Replicas = [.. shard.Replicas.Select(replica => replica.ReplicaId == migration.ToReplica
                ? replica with { ReadWeight = reads.Percent }
                : replica)],
        });
        return MetaResult.Success;
    }

    private static void Begin(MetaChange change, StartMigration start)
    {
        long? recommendation = start.Recommended is null ? null : RecommendationLedger.Begin(change, start);
        var shard = change.State.Shards[start.Shard];
        var cluster = change.State.Cluster!;
        var source = shard.Replicas.First(replica => replica.Node == start.From);
        var target = MigrationRules.CreatesReplica(start.Kind)
            ? BootstrapLayout.ReplicaIdOf(cluster.NextReplica, start.To).Value
            : shard.Replicas.First(replica => replica.Node == start.To).ReplicaId;
        change.Set(new MigrationRecord
        {
            Id = cluster.NextMigration,
            Kind = start.Kind,
            Shard = start.Shard,
            From = start.From,
            To = start.To,
            FromReplica = source.ReplicaId,
            ToReplica = target,
            Stage = MigrationStage.Planned,
            StartedMs = change.NowMs,
            StageSinceMs = change.NowMs,
            Reason = start.Reason,
            Urgency = start.Urgency,
            PolicyVersion = start.PolicyVersion,
            Recommendation = recommendation,
        });
        if (MigrationRules.CreatesReplica(start.Kind))
        {
            var learner = new ReplicaRecord(target, start.To, IsVoter: false, ReadWeight: 0);
            change.Set(shard with { Replicas = shard.Replicas.Add(learner) });
        }
        change.Set(cluster with { NextReplica = cluster.NextReplica + 1, NextMigration = cluster.NextMigration + 1 });
        change.Record(new EventFields(EventTypes.MigrationStarted)
        {
            Migration = cluster.NextMigration,
            Move = new EventMove(start.Kind, start.Shard, start.From, start.To),
            Detail = start.Reason,
        });
    }
}
