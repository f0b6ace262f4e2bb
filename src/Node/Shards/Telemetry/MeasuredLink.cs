using ShardStore.Node.Network.Transport;

namespace ShardStore.Node.Shards.Telemetry;

/// <summary>What has been measured from the nodes of one zone to those of another, or to the others in the same zone.
/// </summary>
/// <param name="From">The sending zone.</param>
/// <param name="To">The receiving zone.</param>
/// <param name="RoundTripMicros">The shortest of about the last minute; 0 until one has been measured.</param>
/// <param name="BandwidthBytesPerSecond">The highest rate that copies have reached; 0 before the first.</param>
/// <param name="BytesPerSecond">The current traffic.</param>
public sealed record MeasuredLink(
    string From, string To, long RoundTripMicros, long BandwidthBytesPerSecond, LinkTraffic BytesPerSecond)
{
    /// <summary>Combines the measurements of the same pair of zones. A node that is busy can only lengthen a round trip
    /// and slow down a copy, so the best value describes the network.</summary>
    public static MeasuredLink[] Combine(IEnumerable<MeasuredLink> parts) =>
    [
        .. parts.GroupBy(part => (part.From, part.To))
            .Select(same => new MeasuredLink(
                same.Key.From, same.Key.To,
                same.Select(part => part.RoundTripMicros).Where(micros => micros > 0).DefaultIfEmpty().Min(),
                same.Max(part => part.BandwidthBytesPerSecond),
                LinkTraffic.Sum(same.Select(part => part.BytesPerSecond))))
            .OrderBy(link => link.From, StringComparer.Ordinal).ThenBy(link => link.To, StringComparer.Ordinal),
    ];
}
