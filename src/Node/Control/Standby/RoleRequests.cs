using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Archive;
using ShardStore.Node.Control.Archive.Objects;

namespace ShardStore.Node.Control.Standby;

/// <summary>Turns an operator's request into a change of the role. Each method returns null if the cluster is already
/// on its way, so that a request can be repeated, and throws a <see cref="RoleException"/> if it cannot be done.
/// </summary>
internal static class RoleRequests
{
    private const string BeingRestored = "this cluster is being restored; wait until that has finished";

    public static RoleChange? Demote(RoleRecord role, ArchiveProgress? backup, long nowMs) => role.Role switch
    {
        ClusterRole.Demoting or ClusterRole.Demoted or ClusterRole.Fenced => null,
        ClusterRole.Resuming => throw new RoleException("the last demotion is still being undone; try again"),
        ClusterRole.Restoring => throw new RoleException(BeingRestored),
        not ClusterRole.Primary => throw new RoleException("this cluster is a standby, so it cannot be demoted"),
        _ when backup is null => throw new RoleException(
            "no continuous backup is running, so no standby can have the writes; run `ctl backup start` first"),
        _ when backup.IsBehind(nowMs) => throw new RoleException(
            "the continuous backup has fallen behind, so the demotion would not finish; see `ctl backup status`"),
        _ => new SetRole(role.Version, role with
        {
            Role = ClusterRole.Demoting,
            Demotion = new(Math.Max(nowMs, Math.Max(role.Demotion?.Id ?? 0, backup.Demotion?.Id ?? 0) + 1), 0, false),
        }),
    };

    /// <param name="role">The current one.</param>
    /// <param name="isForced">The cluster serves without asking the repository, and stops its backup.</param>
    public static RoleChange? Resume(RoleRecord role, bool isForced)
    {
        var resuming = role with { Demotion = role.Demotion is { } last ? last with { IsUndone = true } : null };
        return role.Role switch
        {
            ClusterRole.Primary => null,
            ClusterRole.Restoring => throw new RoleException(BeingRestored),
            _ when role.IsStandby => throw new RoleException("this cluster is a standby; use `ctl standby promote`"),
            _ when isForced =>
                new SetRole(role.Version, resuming with { Role = ClusterRole.Primary }) { StopsBackup = true },
            ClusterRole.Resuming => null,
            ClusterRole.Fenced => throw new RoleException("a standby has been promoted, so the demotion cannot be "
                + "undone. Follow that cluster with `ctl standby reseed`, or add --force if it is gone for good"),
            _ => new SetRole(role.Version, resuming with { Role = ClusterRole.Resuming }),
        };
    }

    public static RoleChange? Promote(RoleRecord role, StandbyProgress? progress, Promotion promotion)
    {
        if (role is not { Role: ClusterRole.Primary or >= ClusterRole.Standby, Standby: { Restore: null } standby })
            throw new RoleException("this cluster is not a standby, so it cannot be promoted");
        if (standby.Promotion is { IsDetached: true } && !promotion.IsDetached)
            throw new RoleException("this cluster has been promoted with --detach, so it cannot fence the primary");
        // A promotion that cannot write to the repository may still become a detached one.
        if (standby.Promotion is { } earlier && (earlier.TimeMs > 0 || earlier.IsDetached == promotion.IsDetached))
            return null;
        if (!standby.IsSeeded)
            throw new RoleException("the standby is still loading its shards; see `ctl standby status`");
        if (progress?.Obstacle is { } obstacle)
            throw new RoleException($"the shards cannot reach a common time, because {obstacle}");
        standby = standby with { Promotion = promotion, Refusal = null };
        return new SetRole(role.Version, role with { Role = ClusterRole.Promoting, Standby = standby });
    }

    public static RoleChange? Reseed(RoleRecord role, BackupSettings source, string sourceCluster) => role switch
    {
        { Role: ClusterRole.Primary or ClusterRole.Resuming or ClusterRole.Demoting } => throw new RoleException(
            "this cluster is the primary, and a reseed deletes its data; run `ctl standby demote` first"),
        { Role: ClusterRole.Restoring } => throw new RoleException(BeingRestored),
        { Role: ClusterRole.Standby, Standby: { } standby }
            when (standby.Source.Location, standby.Source.KeyFile) == (source.Location, source.KeyFile)
            && (standby.SourceCluster ?? sourceCluster) == sourceCluster => null,
        _ => new ReseedCluster(role.Version, source),
    };

    /// <param name="view">The cluster that is restored into.</param>
    /// <param name="source">Has the present time.</param>
    /// <param name="catalog">Its content.</param>
    /// <param name="timeMs">The time to restore.</param>
    /// <param name="restore">Is new.</param>
    public static RoleChange? Restore(
        MetaView view, BackupSettings source, ArchiveCatalog catalog, long timeMs, RestoreRecord restore)
    {
        if (view.Role.Standby?.Restore?.Id == restore.Id)
            return null;
        var obstacle = view.Role.Role != ClusterRole.Primary ? "this cluster is not a serving primary"
            : catalog.Level > view.FinalizedLevel ? "the backup is of a newer release, or this cluster is not finalized"
            : timeMs <= catalog.BeforeLevelMs ? "that time is before the last upgrade of the backup's cluster"
            : !catalog.Contains(timeMs) ? $"{source.Location} does not contain {RestoreWindow.Format(timeMs)}"
            : view.Changes.Definitions.Count > 0 ? "this cluster has change streams"
            : view.Policy is { } policy && !PolicyDocument.TenantsOf(policy.Json).IsEmpty
            ? "this cluster has tenants, whose quotas apply" : null;
        var standby = new StandbyRecord(source)
        {
            SourceCluster = catalog.ClusterId,
            Restore = restore,
            Promotion = new(AllowsLoss: true, IsDetached: true)
            {
                TimeMs = timeMs,
                VersionFloor = catalog.Versions.FloorAt(source.StartedMs),
            },
        };
        return obstacle is not null ? throw new RoleException(obstacle)
            : new SetRole(view.Role.Version, view.Role with { Role = ClusterRole.Restoring, Standby = standby });
    }

    /// <summary>The cluster still has its own shards, and serves them again.</summary>
    public static SetRole AbandonRestore(RoleRecord role, string reason) => new(role.Version, role with
    {
        Role = ClusterRole.Primary,
        Standby = role.Standby! with { Shards = [], Promotion = null, Refusal = reason },
    });

    /// <exception cref="RepositoryException">A standby cannot follow the repository.</exception>
    public static async Task<ArchiveCatalog> CheckSourceAsync(BackupSettings source, CancellationToken stop)
    {
        if (!Repository.IsAt(source.Location))
        {
            throw new RepositoryException(
                $"{source.Location} does not contain a continuous backup; run `ctl backup start` on the primary");
        }
        using var repository = Repository.Open(source.Location, source.KeyFile);
        var (catalog, _) = await repository.LoadAsync(stop);
        // An older primary would keep serving after a promotion, and has not archived all that its shards rely on.
        return Features.Standbys.IsEnabledAt(catalog.Level) ? catalog : throw new RepositoryException(
            catalog.Sequence == 0 ? $"the backup in {source.Location} has not completed its first round; try again"
            : $"the primary of {source.Location} {CommandLevel.Requirement(Features.Standbys.Level)}");
    }
}

/// <summary>The cluster's role does not allow a request.</summary>
internal sealed class RoleException(string message) : Exception(message);
