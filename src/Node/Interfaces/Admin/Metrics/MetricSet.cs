using System.Diagnostics.Metrics;

namespace ShardStore.Node.Interfaces.Admin.Metrics;

/// <summary>A node's metrics at one moment. It is the one source of both /metrics and the OTLP export.</summary>
internal sealed class MetricSet(string prefix = "shardstore_")
{
    private readonly OrderedDictionary<string, MetricFamily> _families = [];
    private MetricFamily? _last;

    public IEnumerable<MetricFamily> Families => _families.Values;

    public static async Task<MetricSet> CollectAsync(AdminContext context, CancellationToken cancellation)
    {
        var figures = await context.Source.FiguresAsync(cancellation);
        var reading = await context.ReadAsync(cancellation);
        var set = new MetricSet();
        NodeMetrics.Write(set, reading, figures);
        ClusterMetrics.Write(set, reading, figures, context.AlertsOf(reading));
        TopologyMetrics.Write(set, reading, figures);
        ForecastMetrics.Write(set, reading, context.Source.LatestRound);
        ScalingMetrics.Write(set, reading, context.Source.LatestRound);
        TenantMetrics.Write(set, reading, context.Source.LatestRound);
        ChangeStreamMetrics.Write(set, reading.ChangeStreams);
        return set.Counter("admin_logins_refused_total", "Failed logins to the admin API.")
            .Sample(context.Gate.Logins.Refused);
    }

    public MetricSet Counter(string name, string help) => Add(name, "counter", help);

    public MetricSet Gauge(string name, string help) => Add(name, "gauge", help);

    public MetricSet Summary(string name, string help) => Add(name, "summary", help);

    public MetricSet Histogram(string name, string help) => Add(name, "histogram", help);

    /// <summary>Adds a sample to the family that was added last.</summary>
    public MetricSet Sample(double value, params (string Name, string Value)[] labels) => Sample("", value, labels);

    /// <summary>The suffix names a part of a histogram or a summary.</summary>
    public MetricSet Sample(string suffix, double value, params (string Name, string Value)[] labels)
    {
        var tags = Array.ConvertAll(labels, label => KeyValuePair.Create(label.Name, (object?)label.Value));
        _last!.Samples.Add((suffix, new Measurement<double>(value, tags)));
        return this;
    }

    private MetricSet Add(string name, string type, string help)
    {
        _families.Add(name, _last = new MetricFamily(prefix + name, type, help, []));
        return this;
    }
}

internal sealed record MetricFamily(
    string Name, string Type, string Help, List<(string Suffix, Measurement<double> Measurement)> Samples);
