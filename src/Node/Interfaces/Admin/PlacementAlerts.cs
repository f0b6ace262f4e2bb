using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Events;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Interfaces.Admin.Views;

namespace ShardStore.Node.Interfaces.Admin;

/// <summary>Alerts for a placement that differs from the desired one. Each covers all shards that it applies to, so a
/// dead node raises one alert and not one for each of its shards. Every node can evaluate them.</summary>
internal static class PlacementAlerts
{
    private const int ShardsNamed = 5;

    /// <summary>Unevenness is normal for a while after a restart, and while the planner is evening it out.</summary>
    private const long SettledAfterMs = 60_000;

    private static readonly string[] s_unsettlingEvents =
    [
        EventKinds.Restart, EventKinds.Election, EventKinds.Node, EventKinds.Bootstrap, EventKinds.Maintenance,
        EventKinds.Drain,
    ];

    public static IEnumerable<AlertView> Of(ClusterReading reading)
    {
        if (reading.Placement is not { } health)
            yield break;
        if (!health.UnderReplicated.IsEmpty)
        {
            var worst = health.UnderReplicated.MinBy(shard => shard.Live);
            var shards = Shards([.. health.UnderReplicated.Select(shard => shard.Shard)]);
            yield return New(
                "underReplicated", health.UnderReplicated.Length,
                $"Too few live replicas of {shards}; shard {worst.Shard} has {worst.Live} of {worst.Wanted}. "
                    + RepairOutlook(reading, worst.Wanted));
        }
        foreach (var alert in PlacementObstacles.Alerts(reading).Concat(TopologyNames.Alerts(reading)))
            yield return alert;
        if (!health.ZoneViolations.IsEmpty)
        {
            yield return New(
                "zoneViolation", health.ZoneViolations.Length,
                Misplaced(reading, Shards([.. health.ZoneViolations])));
        }
        if (ShouldSurviveALoss(reading) && LossTolerance.Of(reading) is { FatalLosses.Count: > 0 } tolerance)
            yield return New("singleLoss", tolerance.FatalLosses.Count, tolerance.Summary);
        if (reading.View.Nodes.FirstOrDefault(node => node.Region is { } own && own != reading.Regions.Of(node.Zone))
            is { } stray)
        {
            yield return New(
                "zoneInTwoRegions", 1,
                $"{stray.Name} has the region {stray.Region}, but its zone {stray.Zone} belongs to the region "
                    + $"{reading.Regions.Of(stray.Zone)}.");
        }
        if (IsSettled(reading) && Uneven(reading, health) is [_, ..] uneven)
        {
            yield return New(
                "unevenPlacement", uneven.Max(part => part.Ratio),
                $"The placement is uneven: {string.Join("; ", uneven.Select(part => part.Text))}. "
                    + (WhyNothingStarts(reading) ?? "Run ctl recommendations to see the planned moves."));
        }
    }

    private static string AwaitsApproval => "The moves are waiting for approval: see ctl recommendations.";

    /// <summary>Null while an initial node that holds a replica may still be starting.</summary>
    /// <param name="reading">The placement.</param>
    /// <param name="bytesOf">The size of a shard.</param>
    /// <param name="planned">What the controller last planned with, which shows where the clients are.</param>
    public static PlacementHealth? Measure(ClusterReading reading, Func<int, long> bytesOf, ClusterSnapshot? planned)
    {
        var (view, loads) = (reading.View, (planned?.Shards ?? []).ToDictionary(shard => shard.Id.Value));
        if (view.Shards.IsEmpty || !reading.Unregistered.All(reading.IsDown))
            return null;
        // Without these, the nodes that remain would look like a small cluster that has all the replicas it can hold.
        var absent = reading.Unregistered.Concat(reading.Unreplaced).Select(node => new NodeLoad
        {
            Id = new NodeId(node),
            CapacityCores = 1,
            State = NodeState.Down,
            Zone = $"absent node {node}",
        });
        return PlacementHealth.Of(new ClusterSnapshot
        {
            Nodes = [.. view.Nodes.Select(node => new NodeLoad
            {
                Id = new NodeId(node.Number),
                Speed = SpeedOf(node),
                CapacityCores = SpeedOf(node) * node.CapacityCores,
                State = reading.IsDown(node.Number) ? NodeState.Down
                    : node.Draining ? NodeState.Draining : NodeState.Active,
                IsLeaving = node.Draining,
                IsUnstable = reading.ProbationOf(node.Number) is not null,
                InMaintenance = node.IsInMaintenance(reading.UnixMs),
                Zone = node.Zone,
                Region = reading.Regions.Of(node.Zone),
            }).Select(reading.WithStorage).Concat(absent)],
            Shards = [.. view.Shards.Select(shard => new ShardLoad
            {
                Id = new ShardId(shard.Id),
                Replicas = [.. shard.Replicas.Select(r => new Balancer.ShardReplica(new NodeId(r.Node), r.IsVoter))],
                Leader = shard.Replicas.Any(r => r.Node == shard.LeaderNode) ? new(shard.LeaderNode) : NodeId.None,
                SizeBytes = bytesOf(shard.Id),
                DeliberateMoves = shard.DeliberateMoves ?? [],
                Demand = loads.GetValueOrDefault(shard.Id)?.Demand ?? default,
                WrittenBytesPerSecond = loads.GetValueOrDefault(shard.Id)?.WrittenBytesPerSecond ?? 0,
                Entry = loads.GetValueOrDefault(shard.Id)?.Entry ?? default,
            })],
            ReplicaCount = view.ReplicaCount,
            Policy = reading.Policy,
            Links = planned?.Links ?? [],
            KnowsClientZones = planned?.KnowsClientZones == true,
            // In a cache, the balancer evens out evictions instead of bytes.
            HasAllSizes = !view.Nodes.Any(
                node => reading.Known(node.Number)?.Utilization.Storage is { Evicts: true, MaxMemoryBytes: > 0 }),
        });

        double SpeedOf(NodeRecord node) => SpeedHistory.Read(reading.Loads, new NodeId(node.Number)) ?? 1;
    }

    private static string Misplaced(ClusterReading reading, string shards) =>
        reading.Policy.Topology is { LeaderZones: [], ReplicaRegions: [] }
            ? $"One zone{(reading.View.Nodes.Any(node => node.Region is not null) ? " or region" : "")} holds more "
                + $"replicas than necessary of {shards}. "
                + (WhyNothingStarts(reading) ?? "They are being moved to other zones.")
            : $"The replicas of {shards} are not spread over the zones and regions as the policy's topology requires. "
                + (WhyNothingStarts(reading) ?? "They are moved as soon as a suitable node can accept them.");

    private static string RepairOutlook(ClusterReading reading, int wanted)
    {
        var (view, graceSeconds) = (reading.View, reading.Policy.Limits.RepairAfterSeconds);
        var down = view.Nodes.Where(node => reading.IsDown(node.Number)).ToArray();
        // A repair needs no approval before it has been proposed.
        var isEarly = down.Length > 0 && down.All(node => reading.OutageMs(node.Number) < 1000 * graceSeconds);
        if (WhyNothingStarts(reading) is { } reason)
        {
            return isEarly && reason == AwaitsApproval
                ? $"A repair is proposed once a node has been silent for {graceSeconds:0} s, and then needs approval."
                : reason;
        }
        var up = view.Nodes.Count(node => !node.Draining && !reading.IsDown(node.Number));
        if (up >= wanted && new PlacementObstacles(reading).OfMissingReplicas() is { } obstacle)
            return obstacle;
        if (down.Length == 0 && up >= wanted)
            return "Replicas are being added.";
        if (up < view.ReplicaCount)
            return "Too few nodes are up to hold them all: start or add a node.";
        if (down.All(node => node.IsInMaintenance(reading.UnixMs)))
            return "Repair is suspended during maintenance.";
        return graceSeconds > 0
            ? $"They are rebuilt on other nodes once a node has been silent for {graceSeconds:0} s."
            : "Repair is disabled (limits.repairAfterSeconds): start or drain the node that is down.";
    }

    public static string? WhyNothingStarts(ClusterReading reading) => reading.Policy switch
    {
        { Mode: BalancerMode.Off } => "No move starts automatically, because the policy's mode is off.",
        _ when reading.Unregistered.Count > 0 => ClusterReading.InitialNodesAdvice,
        { Execution: ExecutionMode.Approve } => AwaitsApproval,
        { Execution: ExecutionMode.Advise } => "The policy only advises: see ctl recommendations.",
        _ => null,
    };

    /// <summary>Fewer than three nodes or replicas are a deliberate choice, and a node that is down has its own alert.
    /// </summary>
    private static bool ShouldSurviveALoss(ClusterReading reading) =>
        reading.View is { Nodes.Length: >= 3, ReplicaCount: >= 3 }
        && !reading.View.Nodes.Any(node => reading.IsDown(node.Number)) && IsSettled(reading);

    private static bool IsSettled(ClusterReading reading)
    {
        var sinceMs = reading.UnixMs - SettledAfterMs;
        return !reading.View.Migrations.Any(move => move.Stage == MigrationStage.Done && move.EndedMs > sinceMs)
            && !reading.View.Events.Any(entry => entry.AtMs > sinceMs && s_unsettlingEvents.Contains(entry.Kind));
    }

    private static (string Text, double Ratio)[] Uneven(ClusterReading reading, PlacementHealth health)
    {
        (Unevenness Of, string Verb, string Unit, double Scale)[] parts =
        [
            (health.Leaders, "leads", "shards", 1), (health.Replicas, "holds", "replicas", 1),
            (health.Bytes, "stores", "MB", 1e6),
        ];
        return
        [
            .. parts.Where(part => part.Of.IsBeyondTolerance).Select(part => (
                $"{reading.NameOf(part.Of.Node.Value)} {part.Verb} {part.Of.Amount / part.Scale:0} {part.Unit} where "
                    + $"its share is {part.Of.Share / part.Scale:0}",
                part.Of.Ratio)),
        ];
    }

    private static string Shards(ShardId[] shards) => shards.Length == 1
        ? $"shard {shards[0]}"
        : $"{shards.Length} shards ({string.Join(", ", shards.Take(ShardsNamed))}"
            + (shards.Length > ShardsNamed ? " and others)" : ")");

    private static AlertView New(string kind, double value, string text) =>
        new() { Kind = kind, Severity = "warning", Text = text, SinceUnixMs = 0, Value = value };
}
