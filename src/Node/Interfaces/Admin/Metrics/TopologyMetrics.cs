namespace ShardStore.Node.Interfaces.Admin.Metrics;

/// <summary>The links between all zones, which every node reports alike, and this node's own traffic.</summary>
internal static class TopologyMetrics
{
    public static void Write(MetricSet set, ClusterReading reading, NodeFigures figures)
    {
        var links = reading.View.Links;
        set.Gauge("zone_round_trip_seconds", "Shortest round trip between two zones in about the last minute.");
        foreach (var link in links.Where(link => link.RoundTripMicros > 0))
            set.Sample(link.RoundTripMicros / 1e6, ("from", link.From), ("to", link.To));
        set.Gauge("zone_bandwidth_bytes_per_second", "Highest rate that copies have reached between two zones.");
        foreach (var link in links.Where(link => link.BandwidthBytesPerSecond > 0))
            set.Sample(link.BandwidthBytesPerSecond, ("from", link.From), ("to", link.To));
        set.Gauge("zone_traffic_bytes_per_second", "Traffic of all nodes from one zone to another, by purpose.");
        foreach (var link in links)
        {
            foreach (var (purpose, bytes) in link.BytesPerSecond.ByPurpose())
                set.Sample(bytes, ("from", link.From), ("to", link.To), ("purpose", purpose));
        }
        set.Counter("peer_traffic_bytes_total", "Bytes that this node has sent to the peer, by purpose.");
        foreach (var (node, link) in figures.Links)
        {
            var (name, zone) = (reading.NameOf(node), reading.Find(node)?.Zone ?? "");
            foreach (var (purpose, bytes) in link.Sent.ByPurpose())
                set.Sample(bytes, ("peer", name), ("zone", zone), ("purpose", purpose));
        }
    }
}
