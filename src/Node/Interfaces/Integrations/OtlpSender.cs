using System.Diagnostics.Metrics;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using ShardStore.Node.Interfaces.Admin.Views;

namespace ShardStore.Node.Interfaces.Integrations;

/// <summary>Sends what a meter shows by OpenTelemetry's packages.</summary>
internal sealed class OtlpSender : IDisposable
{
    private const string ServiceName = "shardstore";

    private readonly OtlpExporterOptions _options;
    private readonly OtlpHttpHandler _answers;
    private readonly HttpClient _http;
    private readonly MeterProvider[] _providers;
    private readonly List<MetricReader> _readers = [];

    public OtlpSender(OtlpTarget options, NodeMeter meter, string node)
    {
        _options = options;
        _answers = new OtlpHttpHandler(options);
        _http = new HttpClient(_answers) { Timeout = TimeSpan.FromMilliseconds(options.TimeoutMilliseconds) };
        options.HttpClientFactory = () => _http;
        var resource = ResourceBuilder.CreateEmpty()
            .AddService(
                ServiceName, serviceVersion: ClusterViews.Version, autoGenerateServiceInstanceId: false,
                serviceInstanceId: node)
            .AddTelemetrySdk().AddEnvironmentVariableDetector();
        var ofCounters = options.SendsDeltas
            ? MetricReaderTemporalityPreference.Delta
            : MetricReaderTemporalityPreference.Cumulative;
        // A reader of sums repeats what it has once seen, such as an alert that is over. One of differences does not,
        // and a gauge has no differences; but many receivers take no counters from it.
        _providers =
        [
            Provide(ofCounters, instrument => !IsGauge(instrument)),
            Provide(MetricReaderTemporalityPreference.Delta, IsGauge),
        ];

        MeterProvider Provide(MetricReaderTemporalityPreference preference, Func<Instrument, bool> isTaken)
        {
            var reader = new BaseExportingMetricReader(new OtlpMetricExporter(options))
            {
                TemporalityPreference = preference,
            };
            _readers.Add(reader);
            return Sdk.CreateMeterProviderBuilder().SetResourceBuilder(resource).AddMeter(NodeMeter.Name)
                .AddView(instrument => meter.Owns(instrument) && isTaken(instrument)
                    ? new MetricStreamConfiguration { CardinalityLimit = meter.SeriesMaxOf(instrument) }
                    : MetricStreamConfiguration.Drop)
                .AddReader(reader).Build();
        }
    }

    /// <summary>Null when all was taken; else why not. Blocks for as long as the receiver takes.</summary>
    public string? Send()
    {
        _answers.BeginExport();
        var isTaken = true;
        foreach (var reader in _readers)
            isTaken &= reader.Collect(_options.TimeoutMilliseconds);
        return isTaken ? null : _answers.Problem ?? "the collector gave no reason";
    }

    /// <summary>Ends a sending that is under way, and lets nothing more out. Any thread.</summary>
    public void End()
    {
        _answers.End();
        _http.CancelPendingRequests();
    }

    public void Dispose()
    {
        End();
        foreach (var provider in _providers)
            provider.Dispose();
        _http.Dispose();
    }

    private static bool IsGauge(Instrument instrument) => instrument is ObservableGauge<double>;
}
