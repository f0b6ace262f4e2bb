using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace ShardStore.Client;

/// <summary>The client's instruments, for any listener of System.Diagnostics.Metrics (OpenTelemetry too).</summary>
public static class ClientMetrics
{
    /// <summary>The meter to listen to.</summary>
    public const string MeterName = "ShardStore.Client";

    private static readonly Meter s_meter = new(MeterName);

    // The bounds that OpenTelemetry's conventions name for this histogram.
    private static readonly Histogram<double> s_duration = s_meter.CreateHistogram(
        "db.client.operation.duration", "s", "Duration of a call, including retries.", null,
        new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5, 10] });

    private static readonly UpDownCounter<long> s_active = s_meter.CreateUpDownCounter<long>(
        "shardstore.client.active_calls", "{call}", "Calls in progress.");

    private static readonly Counter<long> s_timeouts = s_meter.CreateCounter<long>(
        "shardstore.client.timeouts", "{timeout}", "Calls that timed out.");

    private static readonly Counter<long> s_retries = s_meter.CreateCounter<long>(
        "shardstore.client.retries", "{retry}", "Retries, not counting redirects.");

    private static readonly Counter<long> s_redirects = s_meter.CreateCounter<long>(
        "shardstore.client.redirects", "{redirect}", "MOVED and ASK replies.");

    /// <summary>True while somebody listens to how long calls take.</summary>
    internal static bool TimesCalls => s_duration.Enabled;

    internal static void OnStart() => s_active.Add(1);

    internal static void OnEnd() => s_active.Add(-1);

    internal static void OnTimed(TimeSpan time, string name, TagList tags)
    {
        tags.Add("db.system.name", "redis");
        tags.Add("db.operation.name", name);
        s_duration.Record(time.TotalSeconds, tags);
    }

    internal static void OnTimeout() => s_timeouts.Add(1);

    internal static void OnRetry() => s_retries.Add(1);

    internal static void OnRedirect() => s_redirects.Add(1);
}
