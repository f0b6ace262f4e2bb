using System.Globalization;
using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Events;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Interfaces.Admin.Views;
using ShardStore.Node.Shards.Routing;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Interfaces.Admin;

/// <summary>What is wrong now. Those of the forecast exist on the controller's node alone. A time of 0 means "since it
/// was first seen".</summary>
internal static class AlertRules
{
    /// <summary>Kind of the alert about a move that stands still.</summary>
    public const string MigrationStuck = "migrationStuck";

    /// <summary>The severity of an alert that only an operator's decision can end.</summary>
    public const string Critical = "critical";

    private const double FsyncMsP99Max = 500;
    private const long MigrationStageSecondsMax = 300;
    private const long StallShownMs = 600_000;
    private const string Warning = "warning";
    private const string Error = "error";

    public static IEnumerable<AlertView> Of(ClusterReading reading, ControllerRound? round)
    {
        if (OfConflict(reading) is { } conflict)
            yield return conflict;
        if (reading.View.LeaderNode == 0)
            yield return New("noController", Error,
                "the metadata group has no leader, so nothing can be changed or moved");
        foreach (var node in reading.View.Nodes)
        {
            foreach (var alert in OfNode(reading, node))
                yield return alert;
        }
        foreach (var alert in reading.View.Nodes.Select(node => OfDisk(reading, node)).OfType<AlertView>())
            yield return alert;
        foreach (var alert in reading.View.Nodes.Select(node => OfDamage(reading, node)).OfType<AlertView>())
            yield return alert;
        foreach (var shard in reading.View.Map.Shards)
        {
            if (OfShard(reading, shard) is { } alert)
                yield return alert;
        }
        foreach (var alert in HealthAlerts.Of(reading).Concat(MemoryAlerts.Of(reading)))
            yield return alert;
        foreach (var alert in CertificateAlerts.Of(reading))
            yield return alert;
        foreach (var alert in SlowDiskAlerts.Of(reading).Concat(PlacementAlerts.Of(reading)))
            yield return alert;
        if (TopologyViews.ElectionAlert(reading) is { } election)
            yield return election;
        foreach (var migration in reading.View.Active)
        {
            if (OfMigration(reading, migration) is { } alert)
                yield return alert;
        }
        foreach (var stall in Stalls(reading))
            yield return New("stall", Warning, EventText.Of(stall, reading.Names)) with { SinceUnixMs = stall.AtMs };
        foreach (var alert in BackupAlerts.Of(reading).Concat(ChangeStreamViews.Alerts(reading.ChangeStreams)))
            yield return alert;
        foreach (var alert in StandbyViews.Alerts(reading))
            yield return alert;
        foreach (var alert in BalancingAlerts.Of(reading, round).Concat(ScalingViews.Alerts(reading, round?.Scaling)))
            yield return alert;
        foreach (var alert in round is null ? [] : TenantViews.Alerts(reading, round))
            yield return alert;
        foreach (var alert in round is null ? [] : OfForecast(reading, round))
            yield return alert;
    }

    public static AlertView? OfConflict(ClusterReading reading) =>
        reading.Conflict is { } conflict ? New("clusterConflict", Critical, conflict.Text) : null;

    /// <summary>Those of the last minutes: who is woken by one finds it still named.</summary>
    public static IEnumerable<EventRecord> Stalls(ClusterReading reading) => reading.View.Events
        .Where(happened => happened.Kind == EventKinds.Stall && reading.UnixMs - happened.AtMs < StallShownMs);

    private static IEnumerable<AlertView> OfNode(ClusterReading reading, NodeRecord node)
    {
        if (reading.IsDown(node.Number))
        {
            var silentMs = reading.OutageMs(node.Number);
            yield return New("nodeDown", Error, $"{node.Name} {HealthAlerts.WhyDown(reading, node)}") with
            {
                Node = node.Name,
                SinceUnixMs = reading.UnixMs - silentMs,
                Value = silentMs / 1000.0,
                Limit = NodeHealth.DownAfterMs / 1000.0,
            };
        }
        else if (reading.Known(node.Number)?.Utilization is { } used && used.FsyncMicrosP99 / 1000.0 > FsyncMsP99Max)
        {
            var text =
                $"{node.Name}: the 99th percentile of log sync time is {Number(used.FsyncMicrosP99 / 1000.0)} ms";
            yield return New("fsyncSlow", Warning, text) with
            {
                Node = node.Name,
                Value = used.FsyncMicrosP99 / 1000.0,
                Limit = FsyncMsP99Max,
            };
        }
    }

    private static AlertView? OfDisk(ClusterReading reading, NodeRecord node)
    {
        if (reading.Known(node.Number)?.Utilization is not { IsDiskLow: true } used)
            return null;
        return New("diskFull", Error,
            $"{node.Name}: the disk is {Words.Percent(used.DiskShare)} full; writes are rejected until space is freed")
            with
        {
            Node = node.Name,
            Value = used.DiskShare,
        };
    }

    private static AlertView? OfDamage(ClusterReading reading, NodeRecord node)
    {
        if (reading.Known(node.Number)?.Utilization is not { IsDamaged: true })
            return null;
        return New("damage", Error, $"{node.Name}: corrupt data on its disk has not been repaired yet; see the damage "
            + "events in `ctl events`") with
        {
            Node = node.Name,
        };
    }

    private static AlertView? OfShard(ClusterReading reading, ShardEntry shard)
    {
        if (shard.LeaderNode == 0 || reading.IsDown(shard.LeaderNode))
            return New("shardWithoutLeader", Error, $"shard {shard.Id} has no reachable leader") with
            {
                Shard = shard.Id,
            };
        var voters = shard.Replicas.Count(replica => replica.IsVoter);
        var alive = shard.Replicas.Count(replica => replica.IsVoter && !reading.IsDown(replica.Node));
        if (alive > voters / 2)
            return null;
        return New("shardWithoutMajority", Error,
            $"shard {shard.Id}: only {alive} of {voters} replicas are reachable") with
        {
            Shard = shard.Id,
            Value = alive,
            Limit = (voters / 2) + 1,
        };
    }

    private static AlertView? OfMigration(ClusterReading reading, MigrationRecord migration)
    {
        var seconds = (reading.UnixMs - migration.StageSinceMs) / 1000;
        if (seconds <= MigrationStageSecondsMax)
            return null;
        return New(MigrationStuck, Warning,
            $"migration {migration.Id} of shard {migration.Shard} has been in stage {migration.Stage} for {seconds} "
            + "s") with
        {
            Shard = migration.Shard,
            SinceUnixMs = migration.StageSinceMs,
            Value = seconds,
            Limit = MigrationStageSecondsMax,
        };
    }

    private static IEnumerable<AlertView> OfForecast(ClusterReading reading, ControllerRound round)
    {
        foreach (var outlook in round.Decision.Outlooks.Where(outlook => !reading.IsDown(outlook.Node.Value)))
        {
            if (OfOutlook(reading, outlook.Worst) is { } alert)
                yield return alert;
        }
        foreach (var advice in round.Decision.Advice)
        {
            var kind = Words.Camel(advice.Kind.ToString());
            yield return New(kind, Warning, advice.Text) with
            {
                Node = reading.NameOf(advice.Node.Value),
                Shard = advice.Shard?.Value,
                Value = advice.ExcessOpsPerSecond,
            };
        }
        if (round.Forecasts.ModelProblem is { } problem)
            yield return New("forecastModel", Warning, $"the forecast model is not in use: {problem}");
    }

    private static AlertView? OfOutlook(ClusterReading reading, OverloadOutlook outlook)
    {
        var node = reading.NameOf(outlook.Node.Value);
        var isOver = outlook.CurrentFraction > outlook.Threshold;
        if (!isOver && outlook.BreachMsAct is null)
            return null;
        var (limit, what) = (Words.Percent(outlook.Threshold), outlook.Resource.Words());
        var text = isOver
            ? $"{node} uses {Words.Percent(outlook.CurrentFraction)} of its {what}, over its limit of {limit}"
            : $"{node} is expected to exceed {limit} of its {what}, with a peak of "
                + $"{Words.Percent(outlook.PeakFraction)}";
        return New(isOver ? "overload" : "overloadForecast", isOver ? Error : Warning, text) with
        {
            Node = node,
            Value = isOver ? outlook.CurrentFraction : outlook.PeakFraction,
            Limit = outlook.Threshold,
        };
    }

    private static AlertView New(string kind, string severity, string text) =>
        new() { Kind = kind, Severity = severity, Text = text, SinceUnixMs = 0 };

    private static string Number(double value) => value.ToString("0", CultureInfo.InvariantCulture);
}
