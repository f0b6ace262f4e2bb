using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Interfaces.Admin.Views;

namespace ShardStore.Node.Interfaces.Admin.Metrics;

/// <summary>The size of the cluster. Only the controller has the values that come from its plan.</summary>
internal static class ScalingMetrics
{
    public static void Write(MetricSet set, ClusterReading reading, ControllerRound? round)
    {
        var (view, record) = (round is null ? null : ScalingViews.Of(reading, round), reading.View.Scaling);
        set.Gauge("scaling_nodes", "Number of nodes in the cluster.").Sample(reading.View.Nodes.Length);
        set.Gauge("scaling_desired_nodes", "Number of nodes that should run or be starting now.")
            .SampleIfKnown(view?.DesiredNodes);
        set.Gauge("scaling_peak_nodes", "Largest size in the schedule.")
            .SampleIfKnown(view?.Schedule.Max(period => (int?)period.Nodes));
        set.Gauge("scaling_lead_seconds", "Time to start and fill a node, including the margin.")
            .SampleIfKnown(view?.LeadSeconds);
        set.Gauge("scaling_planned_saving_seconds", "Node time that the schedule saves, compared with its peak size.")
            .SampleIfKnown(3600 * view?.PlannedNodeHoursSaved);
        set.Gauge("scaling_saved_seconds", "Node time that automatic scaling has saved in the last day.")
            .SampleIfKnown(3600 * view?.NodeHoursSaved);
        set.Gauge("scaling_failures", "Number of consecutive failures of automatic scaling.").Sample(record.Failures);
        set.Gauge("scaling_operation", "Whether a scale operation is in this stage.");
        foreach (var stage in Enum.GetValues<ScaleStage>())
            set.Sample(record.Operation?.Stage == stage ? 1 : 0, ("stage", Words.Camel($"{stage}")));
    }

    private static void SampleIfKnown(this MetricSet set, double? value)
    {
        if (value is { } known)
            set.Sample(known);
    }
}
