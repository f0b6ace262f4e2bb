using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Interfaces.Admin.Views;

/// <summary>The outlook of each node, for people and programs.</summary>
internal static class NodeForecastViews
{
    public static IReadOnlyList<NodeForecastView> All(ClusterReading reading, ControllerRound round) =>
        [.. reading.View.Nodes.OrderBy(node => node.Number)
            .Select(node => One(reading, round, node)).OfType<NodeForecastView>()];

    /// <summary>Null while the controller knows no load of the node.</summary>
    public static NodeForecastView? One(ClusterReading reading, ControllerRound round, NodeRecord node)
    {
        var outlook = round.Decision.Outlooks.FirstOrDefault(outlook => outlook.Node.Value == node.Number);
        var load = round.Snapshot.Nodes.FirstOrDefault(load => load.Id.Value == node.Number);
        if (outlook is null || load is null)
            return null;
        var cores = load.CapacityCores;
        var reachMs = (long)(outlook.Median.Length * outlook.StepSeconds * 1000);
        return new NodeForecastView
        {
            Node = node.Name,
            Metric = "cpuShare",
            StepSeconds = outlook.StepSeconds,
            StartUnixMs = round.AtMs,
            Measured = reading.Known(node.Number)?.Utilization.CpuShare,
            SampleAgeMs = reading.SilentMs(node.Number),
            Current = outlook.CurrentFraction,
            Threshold = outlook.Threshold,
            Median = outlook.Median,
            High = outlook.High,
            HighLevel = Math.Max(OverloadOutlook.HighLevelMin, round.Snapshot.Policy.Triggers.ActQuantile),
            Low = [.. outlook.Median.Zip(outlook.High, (median, high) => Math.Max(0, (2 * median) - high))],
            Past = NodePast.Load(reading, node.Number, reachMs),
            Moves = NodePast.Moves(reading, round, node.Number, round.AtMs - reachMs),
            Peak = outlook.PeakFraction,
            OverloadProbability = outlook.Probability,
            BreachUnixMsP50 = outlook.BreachMsP50,
            BreachUnixMsAct = outlook.BreachMsAct,
            PeakUnixMs = outlook.PeakMs,
            Parts =
            [
                .. outlook.Contributions.OrderByDescending(part => part.Cores).ThenBy(part => part.Shard)
                    .Select(part => new ShardPartView(part.Shard.Value, part.Leads, part.Cores / cores)),
            ],
            BackgroundShare = outlook.BackgroundCores / cores,
            Entry = outlook.Entry,
            UntrustedShare = outlook.UntrustedShare,
            Resources =
            [
                .. outlook.Others.Select(other => new ResourceForecastView(
                    Words.Of(other.Resource), other.CurrentFraction, other.PeakFraction, other.Threshold,
                    other.BreachMsP50)),
            ],
        };
    }
}
