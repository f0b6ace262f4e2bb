using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Interfaces.Admin;

/// <summary>The alerts for links and nodes that work only in part. Every node can evaluate them.</summary>
internal static class HealthAlerts
{
    public static IEnumerable<AlertView> Of(ClusterReading reading) =>
        OfLinks(reading).Concat(reading.View.Nodes.Select(node => OfFailures(reading, node)).OfType<AlertView>());

    public static IEnumerable<AlertView> OfLinks(ClusterReading reading) =>
        reading.View.Nodes.Select(node => OfLinks(reading, node)).OfType<AlertView>();

    /// <summary>Completes a sentence about a node that is down.</summary>
    public static string WhyDown(ClusterReading reading, NodeRecord node) =>
        node.IsAbsent ? "is an initial node and has not joined the cluster"
        : $"{reading.HealthOf(node.Number).Problem ?? "has not responded"} for "
            + $"{reading.OutageMs(node.Number) / 1000} s";

    private static AlertView? OfLinks(ClusterReading reading, NodeRecord node)
    {
        if (reading.HealthOf(node.Number) is not { RelayedCount: > 0 and var count, RelayedPeer: var peer })
            return null;
        // Both ends report a link, and one alert is enough.
        if (count == 1 && peer < node.Number && reading.HealthOf(peer).RelayedPeer == node.Number)
            return null;
        var others = count > 1 ? $" and {count - 1} more of the nodes" : "";
        return New("linkDown", node, count,
            $"{node.Name} has no direct connection to {reading.NameOf(peer)}{others}; another node relays the traffic");
    }

    private static AlertView? OfFailures(ClusterReading reading, NodeRecord node) =>
        !reading.IsDown(node.Number) && reading.ProbationOf(node.Number) is var (failures, leftMs)
            ? New("nodeUnstable", node, failures, $"{node.Name} has failed {failures} times recently; it gets no "
                + $"leaders until it has worked for another {(leftMs + 999) / 1000} s")
            : null;

    private static AlertView New(string kind, NodeRecord node, int value, string text) =>
        new() { Kind = kind, Severity = "warning", Text = text, SinceUnixMs = 0, Node = node.Name, Value = value };
}
