using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Events;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Interfaces.Admin.Overloads;
using ShardStore.Node.Shards.Routing;

namespace ShardStore.Node.Interfaces.Admin.Views;

/// <summary>The cluster in one document, and whether it is well.</summary>
internal static class ClusterViews
{
    private const int ReasonsMax = 10;

    public static string Version => NodeRelease.Own.Version;

    public static ClusterView Of(ClusterReading reading, BalancingPolicy defaults, int alerts)
    {
        var view = reading.View;
        var map = view.Map;
        var unserved = map.Shards.Where(shard => IsUnserved(reading, shard)).ToArray();
        var reasons = Reasons(reading, unserved);
        var isSuspended = reading.Conflict is { IsSuspended: true };
        var up = view.Nodes.Where(node => !reading.IsDown(node.Number)).ToArray();
        var policy = view.Policy is { } set ? PolicyDocument.Parse(set.Json) : defaults;
        return new ClusterView
        {
            ClusterId = map.ClusterId,
            Version = Version,
            Node = reading.NameOf(reading.SelfNode),
            State = map.Shards.IsEmpty || unserved.Length > 0 || isSuspended ? "unavailable"
                : reasons.Count > 0 ? "degraded" : "ok",
            Reasons = reasons,
            MapEpoch = map.Epoch,
            MetaLeader = view.LeaderNode == 0 ? null : reading.NameOf(view.LeaderNode),
            NodeCount = view.Nodes.Length,
            NodesUp = up.Length,
            ShardCount = map.Shards.Length,
            InitialShardCount = view.FoundingShards,
            ShardCountReason = map.Shards.IsEmpty ? null : ReshardViews.CountReason(view, policy),
            ShardsWithoutLeader = isSuspended ? map.Shards.Length : unserved.Length,
            ShardsUnderReplicated = reading.Placement?.UnderReplicated.Length,
            LossTolerance = LossTolerance.Of(reading),
            ReplicasPerShard = WantedReplicas(reading),
            BackupAgeSeconds = reading.Backup?.AgeMs(reading.UnixMs) / 1000.0,
            MigrationsRunning = view.Active.Count(),
            Stalls = [.. AlertRules.Stalls(reading).Select(stall => EventText.Of(stall, reading.Names))],
            AlertsActive = alerts,
            Overloads = OverloadTally.Of(view.Events)?.ToView(),
            UpgradeReminder = UpgradeViews.Reminder(view),
            BalancerMode = Words.Camel(policy.Mode.ToString()),
            PolicyVersion = view.Policy?.Version ?? 0,
            ForecastStepSeconds = reading.ForecastStepSeconds,
            ForecastSeasonSteps = reading.ForecastSeasonSteps,
            ElectionMs = reading.ElectionMs,
            ControlPlane = reading.ControlPlane,
            OpsPerSecond = up.Sum(node => (double)(reading.Known(node.Number)?.Utilization.OpsPerSecond ?? 0)),
            StoredBytes = up.Sum(node => (long)(reading.Known(node.Number)?.Utilization.StoredBytes ?? 0)),
            DiskBytes = up.Sum(node => (long)(reading.Known(node.Number)?.Utilization.DiskBytes ?? 0)),
            UnixMs = reading.UnixMs,
        };
    }

    /// <summary>A leader that has lost its majority stays in the map, because nobody replaces it.</summary>
    public static bool IsUnserved(ClusterReading reading, ShardEntry shard) =>
        shard.LeaderNode == 0 || reading.IsDown(shard.LeaderNode) || !shard.HasMajority(reading.IsReachable);

    /// <summary>A node holds one replica of a shard. Initial nodes hold theirs before they have registered.</summary>
    private static int WantedReplicas(ClusterReading reading) => Math.Min(
        reading.View.ReplicaCount,
        reading.View.Nodes.Length + reading.Unregistered.Count + reading.Unreplaced.Count());

    private static List<string> Reasons(ClusterReading reading, ShardEntry[] unserved)
    {
        var reasons = new List<string>();
        if (reading.Conflict is { } conflict)
            reasons.Add(conflict.Text);
        if (reading.View.Map.Shards.IsEmpty)
        {
            reasons.Add("the cluster has not been bootstrapped yet: all its initial nodes must be able to reach each "
                + "other; if the missing ones will not start and hold no data, run ctl bootstrap");
        }
        if (reading.View.LeaderNode == 0)
            reasons.Add("the metadata group has no leader");
        reasons.AddRange(reading.View.Nodes
            .Where(node => reading.IsDown(node.Number))
            .Select(node => node.IsAbsent || reading.HealthOf(node.Number).Problem is not null
                ? $"{node.Name} {HealthAlerts.WhyDown(reading, node)}" : $"{node.Name} is down"));
        reasons.AddRange(
            from node in reading.View.Nodes
            let unopened = reading.Known(node.Number)?.Utilization.Health?.UnopenedCount
            where unopened > 0 && !reading.IsDown(node.Number)
            select $"{node.Name} is starting, and has not opened {unopened} of its replicas yet");
        reasons.AddRange(HealthAlerts.OfLinks(reading).Select(alert => alert.Text));
        reasons.AddRange(reading.Unregistered.Where(reading.IsDown)
            .Select(node => $"{reading.NameOf(node)} is an initial node and has not joined the cluster"));
        reasons.AddRange(unserved.Select(shard => $"shard {shard.Id} has no reachable leader"));
        var wanted = WantedReplicas(reading);
        reasons.AddRange(reading.View.Shards
            .Where(shard => shard.Replicas.Count(replica => replica.IsVoter) < wanted)
            .Select(shard => $"shard {shard.Id} has fewer than {wanted} replicas"));
        if (reasons.Count <= ReasonsMax)
            return reasons;
        var more = reasons.Count - ReasonsMax + 1;
        return [.. reasons.Take(ReasonsMax - 1), $"and {more} more"];
    }
}
