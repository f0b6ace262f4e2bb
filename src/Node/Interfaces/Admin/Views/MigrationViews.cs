using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Interfaces.Admin.Views;

/// <summary>Moves, newest last. While a copy is running, its progress is asked of the shard's leader; it is not
/// replicated, since it changes all the time.</summary>
internal static class MigrationViews
{
    /// <summary>What the stages after the copy usually take.</summary>
    private const double SwitchSeconds = 2;

    public static async Task<IReadOnlyList<MigrationView>> AllAsync(
        ClusterReading reading, IAdminSource source, CancellationToken cancellation)
    {
        var statuses = await Task.WhenAll(reading.View.Migrations.Select(
            migration => StatusAsync(reading, source, migration, cancellation)));
        return [.. reading.View.Migrations.Zip(statuses, (migration, status) => Of(reading, migration, status))];
    }

    public static async Task<MigrationView> OneAsync(
        ClusterReading reading, IAdminSource source, long id, CancellationToken cancellation)
    {
        var migration = Find(reading, id);
        return Of(reading, migration, await StatusAsync(reading, source, migration, cancellation));
    }

    public static MigrationRecord Find(ClusterReading reading, long id) =>
        reading.View.Migrations.FirstOrDefault(migration => migration.Id == id)
            ?? throw AdminProblem.UnknownMigration(
                id.ToString(), reading.View.Migrations.Select(migration => migration.Id));

    private static async Task<ShardStatus?> StatusAsync(
        ClusterReading reading, IAdminSource source, MigrationRecord migration, CancellationToken cancellation)
    {
        if (migration.Stage is not (MigrationStage.Seeding or MigrationStage.CatchingUp))
            return null;
        var leader = reading.View.Map.Shard(migration.Shard)?.LeaderNode ?? 0;
        return leader == 0 ? null : await source.StatusAsync(migration.Shard, leader, cancellation);
    }

    private static MigrationView Of(ClusterReading reading, MigrationRecord migration, ShardStatus? status)
    {
        // The leader reports the last copy that it has sent to a replica, whichever move that belonged to.
        if (migration.Kind == MoveKind.LeaderTransfer)
            (migration, status) = (migration with { Bytes = 0, WireBytes = 0 }, null);
        var moved = Moved(migration, status);
        var total = Math.Max(migration.Bytes, Math.Max(moved, status?.SnapshotTotalBytes ?? 0));
        var seconds = Math.Max(1, reading.UnixMs - migration.StageSinceMs) / 1000.0;
        var peer = status?.Peers.FirstOrDefault(peer => peer.Replica == migration.ToReplica);
        var copy = peer?.CatchUp;
        // Until the leader has measured a rate, the mean of the stage stands in for it.
        var rate = copy?.BytesPerSecond ?? (migration.Stage == MigrationStage.Seeding ? moved / seconds : 0);
        // The leader's estimate stays as it was when the destination stopped.
        var isStalled = status is not null && !reading.IsReachable(migration.To);
        if (isStalled)
            (copy, rate) = (null, 0);
        return new MigrationView
        {
            Id = migration.Id,
            Shard = migration.Shard,
            From = reading.NameOf(migration.From),
            To = reading.NameOf(migration.To),
            Kind = Words.Of(migration.Kind),
            Stage = migration.Stage.ToString(),
            Reason = reading.Names.In(migration.Reason),
            PolicyVersion = migration.PolicyVersion,
            Problem = migration.Error.Length > 0 ? reading.Names.In(migration.Error)
                : isStalled ? $"{reading.NameOf(migration.To)} is not responding" : null,
            StartedUnixMs = migration.StartedMs,
            StageSinceUnixMs = migration.StageSinceMs,
            EndedUnixMs = migration.IsOver ? migration.EndedMs : null,
            BytesTotal = total,
            BytesMoved = moved,
            BytesOnWire = Math.Max(migration.WireBytes, peer?.CopyWireBytes ?? 0),
            BytesPerSecond = rate,
            ReadPercent = migration.ReadPercent,
            ContentHash = Proven(migration),
            SecondsLeft = copy is null && rate > 0 ? (total - moved) / rate : copy?.SecondsLeft + SwitchSeconds,
            LimitedBy = copy?.DescribeLimit(),
            WrittenBytesPerSecond = copy?.WrittenBytesPerSecond,
            SlowsWriters = copy?.SlowsWriters,
        };
    }

    private static string? Proven(MigrationRecord migration) =>
        migration.Stage is MigrationStage.Retiring or MigrationStage.Done && migration.ContentHash != 0
            ? migration.ContentHash.ToString("x16")
            : null;

    private static long Moved(MigrationRecord migration, ShardStatus? status) => migration.Stage switch
    {
        MigrationStage.Seeding => status?.SnapshotBytes ?? 0,
        >= MigrationStage.CatchingUp and <= MigrationStage.Done => migration.Bytes,
        // Of a copy that was given up, only what went over the wire is on record.
        _ => migration.WireBytes,
    };
}
