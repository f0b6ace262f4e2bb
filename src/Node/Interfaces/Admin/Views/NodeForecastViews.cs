using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Interfaces.Admin.Views;

/// <summary>The outlook of each node, for people and programs.</summary>
internal static class NodeForecastViews
{
    public static IReadOnlyList<NodeForecastView> All(ClusterReading reading, ControllerRound round)
    {
        var outlooks = round.ShownOutlooks();
        return [.. reading.View.Nodes.OrderBy(node => node.Number)
            .Select(node => Of(reading, round, node, outlooks)).OfType<NodeForecastView>()];
    }

    /// <summary>Null while the controller knows no load of the node.</summary>
    public static NodeForecastView? One(ClusterReading reading, ControllerRound round, NodeRecord node) =>
        Of(reading, round, node, round.ShownOutlooks());

    private static NodeForecastView? Of(
        ClusterReading reading, ControllerRound round, NodeRecord node, OverloadOutlook[] outlooks)
    {
        var outlook = outlooks.FirstOrDefault(outlook => outlook.Node.Value == node.Number);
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
            Low = LowOf(outlook),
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
            Accuracy = AccuracyOf(round.Records.GetValueOrDefault((outlook.Node, outlook.Resource))),
            Resources = [.. outlook.Others.Select(other => ResourceOf(round, load, other))],
        };
    }

    private static ResourceForecastView ResourceOf(ControllerRound round, NodeLoad load, OverloadOutlook outlook)
    {
        var record = round.Records.GetValueOrDefault((outlook.Node, outlook.Resource));
        return new ResourceForecastView(
            Words.Of(outlook.Resource), outlook.CurrentFraction, outlook.PeakFraction, outlook.Threshold,
            outlook.BreachMsP50)
        {
            Capacity = load.Capacity[outlook.Resource],
            IsBounded = outlook.Resource == Resource.Memory && load.HasBoundedMemory,
            Median = outlook.Median,
            Low = LowOf(outlook),
            High = outlook.High,
            Past = record is null ? null : new NodePastView(
                record.StartMs, (int)Math.Max(1, Math.Round(record.StepSeconds)),
                [.. record.Used.Select(share => (double?)share)]),
            Accuracy = AccuracyOf(record),
        };
    }

    private static double[] LowOf(OverloadOutlook outlook) =>
        [.. outlook.Median.Zip(outlook.High, (median, high) => Math.Max(0, (2 * median) - high))];

    private static ForecastAccuracyView? AccuracyOf(OutlookRecord? record) => record?.Accuracy is { } known
        ? new(known.LeadSeconds, known.Comparisons, known.Error, known.PresentError, known.Coverage)
        : null;
}
