using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Archive;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Interfaces.Admin.Views;

/// <summary>The role of the cluster, and the alerts about it.</summary>
internal static class StandbyViews
{
    public static StandbyView Of(ClusterReading reading)
    {
        var role = reading.View.Role;
        var isSeeding = role is { Role: ClusterRole.Standby, Standby.IsSeeded: false };
        var view = new StandbyView(isSeeding ? "seeding" : Words.Camel($"{role.Role}"), reading.UnixMs)
        {
            IsServing = role.Role == ClusterRole.Primary && reading.Roles?.ClosedBecause is null
                && !reading.View.Map.Shards.Any(shard => ClusterViews.IsUnserved(reading, shard)),
        };
        return role switch
        {
            { Role: ClusterRole.Primary or ClusterRole.Restoring, Standby: { Restore: not null } restoring } =>
                OfRestore(view, reading, restoring),
            { IsStandby: true } => OfStandby(view, reading, role.Standby!),
            { Role: ClusterRole.Primary, Standby: { Promotion: { } promotion } former } => view with
            {
                Location = former.Source.Location,
                ReplayedUnixMs = promotion.TimeMs,
                IsLossless = promotion.VersionFloor == 0,
            },
            { Role: ClusterRole.Demoting or ClusterRole.Resuming } =>
                view with { Problem = reading.Roles?.DemotionAwaits ?? reading.Backup?.Problem },
            _ => view,
        };
    }

    public static IEnumerable<AlertView> Alerts(ClusterReading reading)
    {
        var view = Of(reading);
        if (view.IsBehind == true)
        {
            var text = $"the standby is {Phrases.Duration(view.LagSeconds!.Value)} behind its primary";
            yield return New("standbyBehind", "error", view.Problem is null ? text : $"{text}: {view.Problem}") with
            {
                Value = view.LagSeconds,
                Limit = ContinuousBackup.AgeMsMax / 1000.0,
            };
        }
        else if (view.RestoreId is null && reading.View.Role.IsStandby && view.Problem is { } problem)
        {
            yield return New("standbyFailing", "warning", problem);
        }
        else if (!reading.View.Role.IsStandby && reading.Roles?.ClosedBecause is { } reason)
        {
            yield return New("clusterDemoted", "warning", $"requests are rejected, because {reason}");
        }
    }

    /// <summary>The lag is measured against the clock, because a backup that has stalled would look healthy.</summary>
    private static StandbyView OfStandby(StandbyView view, ClusterReading reading, StandbyRecord standby)
    {
        var progress = reading.Roles?.ProgressOf(standby);
        var replayedMs = progress?.ReplayedMs > 0 ? progress.ReplayedMs : (long?)null;
        // A node that has just started has not yet heard how far the shards are.
        var sinceMs = replayedMs ?? Math.Max(standby.Source.StartedMs, reading.UnixMs - reading.UptimeMs);
        var lagMs = Math.Max(0, reading.UnixMs - sinceMs);
        return view with
        {
            Location = standby.Source.Location,
            ArchivedUnixMs = progress?.ArchivedMs > 0 ? progress.ArchivedMs : null,
            ReplayedUnixMs = replayedMs,
            VerifiedUnixMs = progress?.VerifiedMs > 0 ? progress.VerifiedMs : null,
            LagSeconds = lagMs / 1000.0,
            IsBehind = lagMs > ContinuousBackup.AgeMsMax,
            IsLossless = progress?.IsFinal == true,
            ReplicasLoaded = progress?.Loaded ?? 0,
            ReplicasWanted = standby.Shards.Sum(shard => shard.Nodes.Length),
            BytesRead = progress?.BytesRead,
            CoresNeeded = standby.PeakCores > 0 ? standby.PeakCores : null,
            Cores = reading.View.Nodes.Where(node => !node.Draining).Sum(node => node.CapacityCores),
            Refusal = standby.Refusal,
            Problem = progress?.Problem,
        };
    }

    private static StandbyView OfRestore(StandbyView view, ClusterReading reading, StandbyRecord standby)
    {
        view = view with
        {
            RestoreId = standby.Restore!.Id,
            Restored = standby.Restore.Result is { } keys ? new(keys.Keys, keys.Expired, keys.Bytes) : null,
            Refusal = standby.Refusal,
        };
        var progress = reading.Roles?.ProgressOf(standby);
        return reading.View.Role.Role == ClusterRole.Primary ? view : view with
        {
            Location = standby.Source.Location,
            ReplicasLoaded = progress?.Loaded ?? 0,
            ReplicasWanted = standby.Shards.Sum(shard => shard.Nodes.Length),
            BytesRead = progress?.BytesRead,
            Problem = progress?.Problem,
        };
    }

    private static AlertView New(string kind, string severity, string text) =>
        new() { Kind = kind, Severity = severity, Text = text, SinceUnixMs = 0 };
}
