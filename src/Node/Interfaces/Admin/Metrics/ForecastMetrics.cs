using ShardStore.Balancer;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Interfaces.Admin.Overloads;

namespace ShardStore.Node.Interfaces.Admin.Metrics;

/// <summary>What the controller expects of each node. The other nodes write nothing of it: they would have to ask, and
/// whoever scrapes all nodes would read everything as often as there are nodes.</summary>
internal static class ForecastMetrics
{
    /// <summary>Of these, forecasts have those that are no shorter than their step and no longer than their reach.
    /// </summary>
    private static readonly (string Name, int Seconds)[] s_horizons =
        [("10s", 10), ("1m", 60), ("5m", 300), ("15m", 900), ("1h", 3_600), ("2h", 7_200), ("1d", 86_400)];

    /// <param name="set">Receives the metrics.</param>
    /// <param name="reading">Names of the nodes.</param>
    /// <param name="round">The controller's last; null on other nodes.</param>
    public static void Write(MetricSet set, ClusterReading reading, ControllerRound? round)
    {
        if (round is null)
            return;
        var outlooks = round.ShownOutlooks().Select(outlook => (reading.NameOf(outlook.Node.Value), outlook))
            .ToArray();
        var level = PrometheusText.Number(
            Math.Max(OverloadOutlook.HighLevelMin, round.Snapshot.Policy.Triggers.ActQuantile));
        set.Gauge("node_forecast_cpu_share", "Forecast CPU usage as a fraction of the node's capacity.");
        foreach (var (node, outlook) in outlooks)
        {
            foreach (var (name, seconds) in s_horizons)
            {
                // The value of a step is that of its end.
                var step = (int)(seconds / outlook.StepSeconds) - 1;
                if (step < 0 || step >= outlook.Median.Length)
                    continue;
                set.Sample(outlook.Median[step], ("node", node), ("horizon", name), ("quantile", "0.5"));
                set.Sample(outlook.High[step], ("node", node), ("horizon", name), ("quantile", level));
            }
        }
        set.Gauge("node_cpu_limit_share",
            "CPU threshold of the balancing policy, as a fraction of the node's capacity.");
        foreach (var (node, outlook) in outlooks)
            set.Sample(outlook.Threshold, ("node", node));
        set.Gauge("node_overload_probability",
            "Probability that the node exceeds its CPU threshold within the forecast horizon.");
        foreach (var (node, outlook) in outlooks)
            set.Sample(outlook.Probability, ("node", node));
        set.Gauge("node_overload_timestamp_seconds", "Unix time by which the node has a 50% probability of exceeding "
            + "its threshold. Absent if that is not expected.");
        foreach (var (node, outlook) in outlooks)
        {
            if (outlook.BreachMsP50 is { } breachMs)
                set.Sample(breachMs / 1000.0, ("node", node));
        }
        set.Gauge("node_forecast_peak_share",
            "Forecast peak usage of a limited resource, as a fraction of its capacity.");
        foreach (var (node, outlook) in outlooks)
        {
            foreach (var one in outlook.Others.Prepend(outlook))
                set.Sample(one.PeakFraction, ("node", node), ("resource", Words.Of(one.Resource)));
        }
        WriteTally(set, reading);
    }

    private static void WriteTally(MetricSet set, ClusterReading reading)
    {
        if (OverloadTally.Of(reading.View.Events) is not { } tally)
            return;
        set.Counter("overloads_total", "Overloads and overload forecasts by outcome: avoided, foreseen (occurred as "
            + "forecast), missed (occurred without a forecast) and inVain (false alarm).")
            .Sample(tally.Avoided, ("outcome", "avoided"))
            .Sample(tally.Foreseen, ("outcome", "foreseen"))
            .Sample(tally.Missed, ("outcome", "missed"))
            .Sample(tally.InVain, ("outcome", "inVain"));
    }
}
