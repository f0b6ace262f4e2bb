using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Interfaces.Admin.Views;

/// <summary>Groups the alerts by their cause, so that an outage is one problem however many shards it affects.
/// </summary>
internal static class AlertGroups
{
    private const int DetailsMax = 3;
    private const int NodesNamedMax = 5;

    private static readonly string[] s_outageKinds =
        ["nodeDown", "noController", "shardWithoutLeader", "shardWithoutMajority"];

    /// <summary>Returns the groups, the worst first.</summary>
    /// <param name="reading">The state of the cluster.</param>
    /// <param name="alerts">The alerts of this node.</param>
    /// <param name="ofController">The groups of the controller, which alone evaluates the forecasts.</param>
    public static IReadOnlyList<AlertGroupView> Of(
        ClusterReading reading, IReadOnlyList<AlertView> alerts, IEnumerable<AlertGroupView> ofController)
    {
        var down = alerts.Where(alert => alert.Kind == "nodeDown").Select(alert => alert.Node).ToHashSet();
        bool IsOutage(string kind) => s_outageKinds.Contains(kind) || (down.Count > 0 && kind == "underReplicated");
        var byOutage = alerts.ToLookup(alert => IsOutage(alert.Kind) || down.Contains(alert.Node));
        var groups = byOutage[false].GroupBy(alert => Runbook.Of(alert.Kind).Title)
            .Select(same => Similar(reading, [.. same]))
            .Concat(ofController.Where(group => !IsOutage(group.Kind))).DistinctBy(group => group.Kind).ToList();
        if ((Outage(reading, [.. byOutage[true]]) ?? Silence(reading)) is { } outage)
            groups.Add(outage);
        return [.. groups.OrderBy(group => Runbook.RankOf(group.Kind))];
    }

    private static AlertGroupView Similar(ClusterReading reading, AlertView[] alerts)
    {
        var entry = Runbook.Of(alerts[0].Kind);
        var texts = alerts.OrderByDescending(alert => alert.SinceUnixMs).Select(alert => SentenceOf(reading, alert));
        return new AlertGroupView
        {
            Kind = alerts[0].Kind,
            Severity = alerts[0].Severity,
            Summary = alerts.Length == 1 ? $"{entry.Title}." : $"{entry.Title} ({alerts.Length} alerts).",
            Details = [.. texts.Take(DetailsMax)],
            Action = entry.Steps[0],
            AlertCount = alerts.Length,
            SinceUnixMs = alerts.Min(alert => alert.SinceUnixMs),
        };
    }

    private static string SentenceOf(ClusterReading reading, AlertView alert)
    {
        var text = alert.Text.TrimEnd('.') + ".";
        var startsWithName = reading.Find(text.Split(' ', ':', '\'')[0]) is not null;
        return startsWithName ? text : char.ToUpperInvariant(text[0]) + text[1..];
    }

    /// <summary>A cluster is not called healthy while a node's metrics are already too old to be shown.</summary>
    private static AlertGroupView? Silence(ClusterReading reading) => reading.View.Nodes
        .Where(node => node.Number != reading.SelfNode)
        .Where(node => reading.SilentMs(node.Number) > UtilizationView.CurrentAgeMsMax)
        .Select(node => new AlertGroupView
        {
            Kind = "nodeDown",
            Severity = "warning",
            Summary = $"{node.Name} has not responded for {reading.SilentMs(node.Number) / 1000} s.",
            Details = [],
            Action = "Check that the node is running.",
            AlertCount = 0,
            SinceUnixMs = reading.UnixMs - reading.SilentMs(node.Number),
        }).FirstOrDefault();

    /// <summary>Shards stop serving several seconds before their nodes count as down and alerts fire.</summary>
    private static AlertGroupView? Outage(ClusterReading reading, AlertView[] alerts)
    {
        var shards = reading.View.Map.Shards;
        var unserved = shards.Count(shard => ClusterViews.IsUnserved(reading, shard));
        if (alerts.Length == 0 && unserved == 0 && !shards.IsEmpty)
            return null;
        var silent = reading.View.Nodes
            .Where(node => unserved > 0 ? !reading.IsReachable(node.Number) : reading.IsDown(node.Number))
            .Select(node => node.Name).ToArray();
        var hasController = reading.View.LeaderNode != 0 && !reading.IsDown(reading.View.LeaderNode);
        var kind = unserved > 0 ? "shardWithoutMajority" : hasController ? "nodeDown" : "noController";
        var details = new List<string>();
        if (unserved == 0 && !shards.IsEmpty)
            details.Add("All shards are serving requests.");
        if (hasController)
            details.AddRange(alerts.Where(alert => alert.Kind == "underReplicated").Select(alert => alert.Text));
        else
            details.Add("There is no controller, so nothing can be changed, moved or repaired.");
        if (silent.Length * 2 >= Math.Max(1, reading.View.Nodes.Length))
            details.Add($"This is the view of {reading.NameOf(reading.SelfNode)}, which may itself be cut off.");
        return new AlertGroupView
        {
            Kind = kind,
            Severity = "error",
            Summary = SummaryOf(silent, unserved, shards.Length),
            Details = details,
            Action = silent.Length > 0
                ? Runbook.Of(kind).Steps[0]
                : "An election takes a few seconds. If this persists, check that all nodes can reach each other.",
            AlertCount = alerts.Length,
            SinceUnixMs = alerts.Where(alert => s_outageKinds.Contains(alert.Kind)).Select(alert => alert.SinceUnixMs)
                .DefaultIfEmpty(reading.UnixMs).Min(),
        };
    }

    private static string SummaryOf(string[] silent, int unserved, int shards)
    {
        var cause = silent.Length switch
        {
            0 => unserved > 0 ? "no leader has been elected" : "The metadata group has no leader",
            1 => $"{silent[0]} is down",
            <= NodesNamedMax => $"{string.Join(", ", silent[..^1])} and {silent[^1]} are down",
            _ => $"{silent.Length} nodes are down",
        };
        return shards == 0 ? "The cluster has not been bootstrapped yet."
            : unserved > 0 ? $"{unserved} of {shards} shards cannot serve requests, because {cause}."
            : $"{cause}.";
    }
}
