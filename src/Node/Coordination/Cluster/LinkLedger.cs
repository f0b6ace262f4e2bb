using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>Keeps the latest links that each node has reported, and reduces them to a matrix by zone.</summary>
internal sealed class LinkLedger
{
    private const long ReportLifeMicros = 5 * LinkExchange.PeriodMicros / 2;

    private readonly Dictionary<int, (MeasuredLink[] Links, long AtMicros)> _reports = [];

    public void Add(int node, MeasuredLink[] links, long nowMicros) => _reports[node] = (links, nowMicros);

    /// <summary>A pair that nobody has measured lately keeps its previous delay and bandwidth. Otherwise a distant zone
    /// would look close to a new controller, and while its nodes restart.</summary>
    public MeasuredLink[] Reduce(IReadOnlyList<MeasuredLink> previous, IReadOnlySet<string> zones, long nowMicros)
    {
        foreach (var (node, report) in _reports)
        {
            if (nowMicros - report.AtMicros > ReportLifeMicros)
                _reports.Remove(node);
        }
        var current = MeasuredLink.Combine(_reports.Values.SelectMany(report => report.Links))
            .ToDictionary(link => (link.From, link.To));
        var kept = previous.Select(link => (Old: link, New: current.GetValueOrDefault((link.From, link.To))))
            .Select(pair => pair.Old with
            {
                RoundTripMicros = pair.New?.RoundTripMicros > 0 ? 0 : pair.Old.RoundTripMicros,
                BandwidthBytesPerSecond = pair.New?.BandwidthBytesPerSecond > 0 ? 0 : pair.Old.BandwidthBytesPerSecond,
                BytesPerSecond = default,
            });
        return MeasuredLink.Combine(
            current.Values.Concat(kept).Where(link => zones.Contains(link.From) && zones.Contains(link.To)));
    }
}
