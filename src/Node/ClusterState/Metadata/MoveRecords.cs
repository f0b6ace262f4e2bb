using System.Collections.Immutable;
using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.ClusterState.Metadata;

/// <summary>Translates the migrations in the cluster metadata into the balancer's moves.</summary>
public static class MoveRecords
{
    public static ImmutableArray<MoveInFlight> InFlight(MetaView view)
    {
        var causes = Causes(view);
        return [.. view.Active.Select(move => new MoveInFlight(
            new ShardId(move.Shard), new NodeId(move.From), new NodeId(move.To), move.Kind, move.StartedMs)
        {
            Cause = CauseOf(move, causes),
        })];
    }

    public static ImmutableArray<FinishedMove> Finished(MetaView view)
    {
        var causes = Causes(view);
        return [.. view.Migrations.Where(move => move.IsOver).Select(move => Of(move, CauseOf(move, causes)))];
    }

    /// <summary>All finished moves that the metadata still has, which are more than the planner needs.</summary>
    public static IEnumerable<(MigrationRecord Record, FinishedMove Move)> Recorded(MetaView view)
    {
        var causes = Causes(view);
        return view.RecordedMigrations.Where(move => move.IsOver)
            .Select(move => (move, Of(move, CauseOf(move, causes))));
    }

    /// <summary>By the id of the replica that is created.</summary>
    public static ImmutableDictionary<ulong, CopyPurpose> Purposes(MetaState state) => state.ActiveMigrations
        .Where(move => MigrationRules.CreatesReplica(move.Kind)).ToImmutableDictionary(move => move.ToReplica, move =>
        {
            var advice = RecommendationRules.Find(state, move.Recommendation ?? 0);
            var isRepair = move.Kind == MoveKind.AddReplica || advice?.Cause == MoveCause.Repair;
            return new CopyPurpose(new(move.FromReplica), isRepair, advice?.Expected?.BreachMs);
        });

    /// <summary>The shard with a note of where the migration deliberately puts it. The note is made when the
    /// switch-over begins, the last moment at which the source still leads if it ever did. It is kept with the shard
    /// because the list of migrations is short, and evening out alone can fill it.</summary>
    public static ShardRecord NoteDeliberate(MetaState state, ShardRecord shard, MigrationRecord migration)
    {
        if (migration.Stage != MigrationStage.SwitchingOver || state.Level < CommandLevel.Release12)
            return shard;
        var move = Of(migration, RecommendationRules.Find(state, migration.Recommendation ?? 0)?.Cause);
        var movesLeader = migration.Kind == MoveKind.LeaderTransfer
            || (migration.Kind != MoveKind.AddReplica && shard.LeaderNode == migration.From);
        var after = DeliberateMove.After(shard.DeliberateMoves ?? [], move, movesLeader)
            .RemoveAll(known => !shard.Replicas.Any(replica => replica.Node == known.To.Value));
        if (!Features.LeadersNearClients.IsEnabledAt(state.Level))
            after = [.. after.Select(static known => known with { Cause = null })];
        return shard with { DeliberateMoves = after.IsEmpty ? null : after };
    }

    private static FinishedMove Of(MigrationRecord move, MoveCause? cause) => new(
        new ShardId(move.Shard), new NodeId(move.From), new NodeId(move.To), move.Kind, move.EndedMs)
    {
        Succeeded = move.Stage == MigrationStage.Done,
        Cause = cause,
    };

    private static Dictionary<long, MoveCause> Causes(MetaView view) => view.Recommendations
        .Where(record => record.Migration > 0).ToDictionary(record => record.Id, record => record.Cause);

    /// <summary>A move of the balancer whose recommendation is no longer on record counts as one for load, to which the
    /// strictest cool-downs apply.</summary>
    private static MoveCause? CauseOf(MigrationRecord move, Dictionary<long, MoveCause> causes) =>
        move.PolicyVersion is null ? null : causes.GetValueOrDefault(move.Recommendation ?? 0, MoveCause.Overload);
}
