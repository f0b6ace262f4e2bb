using ShardStore.Balancer;
using ShardStore.Balancer.Forecasting;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Control.Balancing;

/// <summary>Forecasts the entry rate of each node on the controller. It is not thread-safe.</summary>
internal sealed class EntryForecasts(DemandSeries shardSeries)
{
    private readonly DemandSeries _series = shardSeries.Of(SeriesKind.Node, LoadMetric.EntryRequestsPerSecond);
    private (DemandForecaster Acting, DemandForecaster Own)? _forecaster;
    private Dictionary<long, SeriesForecast> _latest = [];

    /// <param name="view">The metadata.</param>
    /// <param name="acting">Lends its methods.</param>
    /// <param name="steps">How far to look ahead.</param>
    /// <param name="usage">What profiles say about the whole cluster.</param>
    public void Update(MetaView view, DemandForecaster acting, int steps, KnownUsage? usage)
    {
        if (_forecaster?.Acting != acting)
            _forecaster = (acting, acting.WithoutRecords());
        SeriesView[] used =
        [
            .. _series.Read(view.Nodes.Select(node => node.Number))
                .Where(series => series.History.Values.ContainsAnyExcept(0))
                .Select(series => series with { Usage = usage }),
        ];
        _latest = _forecaster!.Value.Own.Forecast(used, steps).Series.ToDictionary(series => series.Id.Value);
    }

    public void Forget() => _latest = [];

    public NodeLoad Complete(NodeLoad node, long unixMs) => !_latest.TryGetValue(node.Id.Value, out var series)
        ? node
        : node with
        {
            Entry = node.Entry with
            {
                Forecast = series.Forecast with { AgeSeconds = Math.Max(0, unixMs - series.StartUnixMs) / 1000.0 },
            },
        };
}
