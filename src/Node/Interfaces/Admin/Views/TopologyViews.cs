using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Interfaces.Admin.Views;

/// <summary>The zones and their links, and the alert about links that are too long for the settings.</summary>
internal static class TopologyViews
{
    /// <summary>With this many, a lease covers a heartbeat interval and a round trip, and a connection survives a lost
    /// packet. etcd recommends the same.</summary>
    private const int RoundTripsPerElection = 10;

    public static TopologyView Of(ClusterReading reading)
    {
        var view = reading.View;
        var leaders = view.Map.Shards.CountBy(shard => shard.LeaderNode).ToDictionary();
        var replicas = view.Map.Shards.SelectMany(shard => shard.Replicas).CountBy(one => one.Node).ToDictionary();
        var zones = view.Nodes.GroupBy(node => node.Zone).Select(zone => new TopologyZoneView
        {
            Zone = zone.Key,
            Region = reading.Regions.Of(zone.Key) is { Length: > 0 } region ? region : null,
            Nodes = [.. zone.Select(node => node.Name)],
            MetadataVotes = zone.Count(node => view.KnownVoters.Contains(node.Number)),
            Leaders = zone.Where(node => !reading.IsDown(node.Number))
                .Sum(node => leaders.GetValueOrDefault(node.Number)),
            Replicas = zone.Sum(node => replicas.GetValueOrDefault(node.Number)),
        });
        var ordered = zones.OrderBy(zone => zone.Region, StringComparer.Ordinal)
            .ThenBy(zone => zone.Zone, StringComparer.Ordinal);
        return new TopologyView([.. ordered], [.. view.Links.Select(Of)], LossTolerance.Of(reading));
    }

    public static AlertView? ElectionAlert(ClusterReading reading)
    {
        var link = reading.View.Links.MaxBy(each => each.RoundTripMicros);
        var neededMs = RoundTripsPerElection * (link?.RoundTripMicros ?? 0) / 1000;
        if (link is null || neededMs <= reading.ElectionMs)
            return null;
        var where = link.From == link.To ? $"within zone {link.From}" : $"between the zones {link.From} and {link.To}";
        return new AlertView
        {
            Kind = "electionTimeoutShort",
            Severity = "warning",
            Text = $"A round trip {where} takes {link.RoundTripMicros / 1000} ms, so election-ms should be at least "
                + $"{(neededMs + 99) / 100 * 100}, but it is {reading.ElectionMs}.",
            SinceUnixMs = 0,
            Value = reading.ElectionMs,
            Limit = neededMs,
        };
    }

    private static ZoneLinkView Of(MeasuredLink link) => new()
    {
        From = link.From,
        To = link.To,
        RoundTripMs = link.RoundTripMicros > 0 ? link.RoundTripMicros / 1000.0 : null,
        BandwidthBytesPerSecond = link.BandwidthBytesPerSecond > 0 ? link.BandwidthBytesPerSecond : null,
        ReplicationBytesPerSecond = link.BytesPerSecond.Replication,
        ForwardingBytesPerSecond = link.BytesPerSecond.Forwarding,
        CopyBytesPerSecond = link.BytesPerSecond.Copies,
        OtherBytesPerSecond = link.BytesPerSecond.Other,
    };
}
