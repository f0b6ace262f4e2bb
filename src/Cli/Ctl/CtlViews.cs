using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using Spectre.Console;
using static ShardStore.Cli.Ctl.Screen;

namespace ShardStore.Cli.Ctl;

/// <summary>The views that show what the cluster is; those of moves stand in <see cref="MoveViews"/>, those of what
/// is coming in <see cref="ForecastViews"/>.</summary>
internal static class CtlViews
{
    private const int StallsShown = 3;
    private const int SimilarAlertsShown = 3;

    public static CtlView Status { get; } = new(
        "status",
            "Show a summary of the cluster. Exits with code 1 if any slot cannot be served.", "cluster", DrawStatus)
    {
        Judge = (client, json) => client.Parse(json, AdminJson.Default.ClusterView).State == "unavailable"
            ? ExitCode.Failed
            : ExitCode.Done,
    };

    public static IReadOnlyList<CtlView> All { get; } =
    [
        Status,
        new("nodes",
            "List the nodes and their utilization. A narrow terminal shows only the main columns.", "nodes", DrawNodes),
        new("shards", "List the shards with their slots, leaders, replicas and demand.", "shards", DrawShards),
        new("topology", "Show the zones, and the delay and traffic between them.", "topology", TopologyDrawing.Draw),
        new("tenants", "List the tenants with their use, quotas and forecasts.", "tenants", TenantDrawing.Draw),
        new("migrations", "List running and finished moves.", "migrations", MoveViews.DrawMigrations),
        new("recommendations", "List the recommended moves in order of priority, with their "
            + "reasons.", "recommendations", MoveViews.DrawRecommendations),
        new("learning", "Show what the tuning agent has learned, and from what evidence.", "learning",
            LearningDrawing.Draw),
        new("outcomes", "List finished recommendations and whether they helped.", "recommendations/history",
            OutcomeViews.Draw),
        new("gains", "Show what balancing has gained and cost, and whether the cluster is ready for announced events.",
            "gains", GainsDrawing.Draw),
        new("costs", "Show the estimated CPU cost of requests, with error margins.", "costs", CostViews.Draw),
        new("encryption", "Show each node's master key, and how much of its data is not encrypted.", "encryption",
            EncryptionDrawing.Draw),
        new("alerts", "List the alerts that are currently firing.", "alerts", DrawAlerts),
        new("events", "Show the event log, oldest first.", "events", DrawEvents),
    ];

    private static void DrawStatus(AdminClient client, string json, IAnsiConsole screen)
    {
        var cluster = client.Parse(json, AdminJson.Default.ClusterView);
        foreach (var line in ProblemLines.Of(cluster, client.Root))
            screen.Say(line);
        // A cluster that rejects requests has little load, which would read as good news.
        if (cluster is { State: not "unavailable", Outlook: { } outlook })
            screen.Say(outlook.Sentence);
        if (cluster.Overloads is { } overloads)
            screen.Say(overloads.Sentence);
        var table = new FittedTable(["what", "value"]) { HasNames = false };
        table.Row(Text("cluster"), Text(cluster.ClusterId));
        table.Row(Text("state"), Text(cluster.State, StyleOf(cluster.State)));
        foreach (var reason in cluster is { State: "unavailable", Problems.Count: > 0 } ? [] : cluster.Reasons)
            table.Row(Text(""), Text(reason));
        table.Row(Text("nodes"), Text($"{cluster.NodesUp} of {cluster.NodeCount} up"));
        table.Row(Text("shards"), Text(
            $"{cluster.ShardCount}, with {cluster.ReplicasPerShard} "
            + $"{(cluster.ReplicasPerShard == 1 ? "replica" : "replicas")} each; {cluster.ShardsWithoutLeader} "
            + "without a leader"
            + (cluster.ShardsUnderReplicated is > 0 and var lacking ? $", {lacking} with too few replicas" : "")));
        if (cluster.ShardCountReason is { } countReason)
            table.Row(Text("splits"), Text(countReason));
        if (cluster.LossTolerance is { } tolerance)
            table.Row(Text("failures"), Text(tolerance.Summary, tolerance.FatalLosses.Count > 0 ? "yellow" : ""));
        table.Row(Text("controller"), Text(cluster.MetaLeader));
        table.Row(Text("balancer"), Text($"{cluster.BalancerMode}, policy {cluster.PolicyVersion}"));
        table.Row(Text("migrations"), Text($"{cluster.MigrationsRunning} running"));
        table.Row(Text("alerts"), Text($"{cluster.AlertsActive}", cluster.AlertsActive > 0 ? "yellow" : ""));
        if (cluster.UpgradeReminder is { } reminder)
            table.Row(Text("upgrade"), Text(reminder, "yellow"));
        foreach (var stall in cluster.Stalls.TakeLast(StallsShown))
            table.Row(Text("stalled"), Text(stall, "yellow"));
        table.Row(Text("demand"), Text(Quantity.Rate(cluster.OpsPerSecond)));
        table.Row(Text("stored"), Text(Quantity.Bytes(cluster.StoredBytes)));
        if (cluster.DiskBytes > 0)
            table.Row(Text("on disk"), Text(Quantity.Bytes(cluster.DiskBytes)));
        table.Row(Text("map epoch"), Text($"{cluster.MapEpoch}"));
        table.Row(Text("reported by"), Text($"{cluster.Node}, version {cluster.Version}"));
        screen.Write(table);
    }

    private static void DrawNodes(AdminClient client, string json, IAnsiConsole screen)
    {
        var table = Table("node", "state", "clients", "zone", "cores>", "cpu>", "shards>", "memory>", "disk out>",
            "net in>", "net out>", "fsync p99>", "ops>", "p99>", "leads>", "replicas>", "age>", "frames>");
        table.DropWhenNarrow(
            "frames", "shards", "net in", "net out", "disk out", "fsync p99", "cores", "age", "zone", "clients", "p99");
        var nodes = client.Parse(json, AdminJson.Default.IReadOnlyListNodeView);
        // Only the controller records changes of leadership.
        var hasController = nodes.Any(node => node is { IsMetaLeader: true, State: not "down" });
        foreach (var node in nodes)
        {
            var load = node.Utilization is { AgeMs: <= UtilizationView.CurrentAgeMsMax } current ? current : null;
            table.Row(
                Text(node.IsMetaLeader ? node.Name + "*" : node.Name), StateOf(node),
                Text($"{node.Host}:{node.Port}"), Text(node.Zone), Text(Quantity.Number(node.CapacityCores)),
                Text(Of(load?.CpuShare, Quantity.Share)), Text(Of(load?.CpuAttributedShare, Quantity.Share)),
                Text(Of(load?.MemoryBytes, Quantity.Bytes)), Text(Of(load?.DiskWriteBytesPerSecond, Quantity.Bytes)),
                Text(Of(load?.NetworkInBytesPerSecond, Quantity.Bytes)),
                Text(Of(load?.NetworkOutBytesPerSecond, Quantity.Bytes)), Text(Of(load?.FsyncMsP99, Quantity.Ms)),
                Text(Of(load?.OpsPerSecond, Quantity.Rate)), Text(Of(load?.RequestMsP99, Quantity.Ms)),
                Text(hasController && node.State != "down" ? $"{node.ShardsLed}" : null), Text($"{node.ReplicasHeld}"),
                Text(Of(node.Utilization?.AgeMs, ageMs => Quantity.Seconds(ageMs / 1000))),
                Text($"{node.InConsensusFrames}"));
        }
        screen.Write(table);
    }

    private static Cell StateOf(NodeView node) => node is { State: "active", MaintenanceUntilUnixMs: not null }
        ? Text("maintenance", "yellow")
        : Text(node.State, StyleOf(node.State));

    private static void DrawShards(AdminClient client, string json, IAnsiConsole screen)
    {
        var table = Table("shard>", "slots", "leader", "term>", "replicas", "reads>", "writes>", "bytes in>",
            "bytes out>", "cores>", "p99>", "size>", "moving>");
        foreach (var shard in client.Parse(json, AdminJson.Default.IReadOnlyListShardView))
        {
            var leader = shard.IsAvailable ? shard.Leader : null;
            var demand = leader is not null && shard.Demand?.AgeMs <= DemandView.CurrentAgeMsMax ? shard.Demand : null;
            table.Row(
                Text($"{shard.Id}"), Text($"{shard.FirstSlot}-{shard.LastSlot}"),
                Text(leader ?? "none", leader is null ? "red" : ""), Text($"{shard.LeaderTerm}"),
                Text(string.Join(',', shard.Replicas.Select(copy => copy.IsVoter ? copy.Node : copy.Node + "?"))),
                Text(Of(demand?.ReadsPerSecond, Quantity.Rate)), Text(Of(demand?.WritesPerSecond, Quantity.Rate)),
                Text(Of(demand?.BytesInPerSecond, Quantity.Bytes)), Text(Of(demand?.BytesOutPerSecond, Quantity.Bytes)),
                Text(Of(demand?.CpuCores, Quantity.Number)), Text(Of(demand?.RequestMsP99, Quantity.Ms)),
                Text(Of(demand?.SizeBytes, Quantity.Bytes)), Text(shard.MigrationId?.ToString()));
        }
        screen.Write(table);
    }

    private static void DrawAlerts(AdminClient client, string json, IAnsiConsole screen)
    {
        var alerts = client.Parse(json, AdminJson.Default.IReadOnlyListAlertView);
        if (alerts.Count == 0)
        {
            screen.Say("no alerts");
            return;
        }
        var table = Table("since", "severity", "kind", "node", "shard>", "text");
        foreach (var alert in screen.IsPipe() ? alerts : alerts.GroupBy(alert => alert.Kind).SelectMany(Collapsed))
            table.Row(Text(Quantity.Time(alert.SinceUnixMs)), Text(alert.Severity, StyleOf(alert.Severity)),
                Text(alert.Kind), Text(alert.Node), Text(alert.Shard?.ToString()), Text(alert.Text));
        screen.Write(table);
        if (!screen.IsPipe())
            screen.Say("`shardstore ctl status` groups these alerts by cause and says what to do.");
    }

    private static IEnumerable<AlertView> Collapsed(IEnumerable<AlertView> same) => same.ToArray() switch
    {
        { Length: > SimilarAlertsShown } all => [all[0] with { Text = $"{all[0].Text} (and {all.Length - 1} more)" }],
        var few => few,
    };

    private static void DrawEvents(AdminClient client, string json, IAnsiConsole screen)
    {
        var table = Table("number>", "time", "severity", "kind", "text");
        foreach (var happened in client.Parse(json, AdminJson.Default.IReadOnlyListEventView))
            table.Row(Text($"{happened.Sequence}"), Text(Quantity.Time(happened.UnixMs)),
                Text(happened.Severity, StyleOf(happened.Severity)), Text(happened.Kind), Text(happened.Text));
        screen.Write(table);
    }

    private static string Of(double? value, Func<double, string> format) => value is { } known ? format(known) : "-";

    private static string StyleOf(string word) => word switch
    {
        "ok" or "active" => "green",
        "degraded" or "draining" or "warning" => "yellow",
        "unavailable" or "down" or "error" or "critical" => "red",
        _ => "",
    };
}
