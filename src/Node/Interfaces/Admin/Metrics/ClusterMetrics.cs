using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Interfaces.Admin.Metrics;

/// <summary>What the node knows of the others: utilization, connections, moves, alerts.</summary>
internal static class ClusterMetrics
{
    public static void Write(
        MetricSet set, ClusterReading reading, NodeFigures figures, IReadOnlyList<AlertView> alerts)
    {
        WriteUtilization(set, reading);
        WritePlacement(set, reading);
        WriteBlocks(set, reading, figures);
        WriteTransport(set, figures);
        WriteLinks(set, reading, figures);
        set.Gauge("backup_running", "Whether a continuous backup has been started.")
            .Sample(reading.Backup is null ? 0 : 1);
        set.Gauge("backup_age_seconds", "Age of the newest time that the continuous backup can restore.");
        if (reading.Backup is { } backup)
            set.Sample(backup.AgeMs(reading.UnixMs) / 1000.0);
        set.Gauge("cluster_primary", "Whether the cluster is a primary, and neither a standby nor demoted.")
            .Sample(reading.View.Role.Role == ClusterRole.Primary ? 1 : 0);
        set.Gauge("standby_lag_seconds", "Age of the time that all shards of a standby have reached.");
        if (Views.StandbyViews.Of(reading).LagSeconds is { } lagSeconds)
            set.Sample(lagSeconds);
        set.Gauge("map_epoch", "Version of the shard map.").Sample(reading.View.Map.Epoch);
        set.Gauge("shards_without_leader", "Number of shards that no node can serve.").Sample(
            reading.View.Map.Shards.Count(shard => Views.ClusterViews.IsUnserved(reading, shard)));
        set.Gauge("migrations", "Number of migrations by stage, including finished ones that are still recorded.");
        foreach (var stage in Enum.GetValues<MigrationStage>())
        {
            var count = reading.View.Migrations.Count(migration => migration.Stage == stage);
            set.Sample(count, ("stage", Words.Camel(stage.ToString())));
        }
        set.Gauge("alerts", "Number of firing alerts, by kind and severity.");
        foreach (var kind in alerts.CountBy(alert => (alert.Kind, alert.Severity)))
            set.Sample(kind.Value, ("kind", kind.Key.Kind), ("severity", kind.Key.Severity));
    }

    private static void WritePlacement(MetricSet set, ClusterReading reading)
    {
        set.Gauge("replica_count", "How many replicas each shard should have.").Sample(reading.View.ReplicaCount);
        set.Gauge("node_maintenance", "Whether the node is in maintenance.");
        foreach (var node in reading.View.Nodes)
            set.Sample(node.IsInMaintenance(reading.UnixMs) ? 1 : 0, ("node", node.Name));
        var health = reading.Placement;
        set.Gauge("shards_under_replicated", "Shards with fewer live replicas than they should have.")
            .Sample(health?.UnderReplicated.Length ?? 0);
        set.Gauge("shards_violating_zones", "Shards with more replicas in one zone than necessary.")
            .Sample(health?.ZoneViolations.Length ?? 0);
        set.Gauge("placement_unevenness", "Largest distance of a node from its fair share, as a fraction of it.")
            .Sample(health?.Leaders.Ratio ?? 0, ("of", "leaders"))
            .Sample(health?.Replicas.Ratio ?? 0, ("of", "replicas"))
            .Sample(health?.Bytes.Ratio ?? 0, ("of", "bytes"));
    }

    private static void WriteUtilization(MetricSet set, ClusterReading reading)
    {
        set.Gauge("node_up", "Whether the node has recently reported its load.");
        foreach (var node in reading.View.Nodes)
            set.Sample(reading.IsDown(node.Number) ? 0 : 1, ("node", node.Name));
        Each(set.Gauge("node_sample_age_seconds", "Age of the node's latest load sample."), reading,
            known => known.AgeMs(reading.NowMs) / 1000.0);
        Each(set.Gauge("node_cpu_share", "CPU usage as a fraction of the node's capacity."), reading,
            known => known.Utilization.CpuShare);
        Each(set.Gauge("node_cpu_attributed_share",
            "CPU usage attributed to shards, as a fraction of the node's capacity."), reading,
            known => known.Utilization.CpuAttributedShare);
        Each(set.Gauge("node_memory_bytes",
            "Resident memory of the node."), reading, known => known.Utilization.MemoryBytes);
        Each(set.Gauge("node_disk_slow", "Whether the balancer keeps leaders off the node because its disk is slow."),
            reading, known => reading.SlowDisks.Any(disk => disk.Node.Value == known.Utilization.Node) ? 1 : 0);
        Each(set.Gauge("node_disk_reads_per_second", "Keys per second that the node reads from disk."), reading,
            known => known.Utilization.Storage.DiskReadsPerSecond);
        Each(set.Gauge("node_reads_per_second", "Reads per second served by the node."), reading,
            known => known.Utilization.ReadsPerSecond);
        Each(set.Gauge("node_writes_per_second", "Writes per second served by the node."), reading,
            known => known.Utilization.WritesPerSecond);
        Each(set.Gauge("node_request_seconds_p99",
            "99th percentile of request latency over the last second."), reading,
            known => known.Utilization.RequestMicrosP99 / 1e6);
        set.Gauge("node_certificate_expiry_timestamp_seconds",
            "When the node's TLS certificate, or a CA that has signed it, expires. Only nodes with TLS report it.");
        foreach (var node in reading.View.Nodes)
        {
            if (reading.Known(node.Number)?.Utilization.Certificate is { AtUnixS: > 0 and var expiry })
                set.Sample(expiry, ("node", node.Name));
        }
    }

    private static void Each(MetricSet family, ClusterReading reading, Func<KnownNode, double> value)
    {
        foreach (var node in reading.View.Nodes)
        {
            if (reading.Known(node.Number) is { } known)
                family.Sample(value(known), ("node", node.Name));
        }
    }

    private static void WriteBlocks(MetricSet set, ClusterReading reading, NodeFigures figures)
    {
        set.Counter("utilization_blocks_sent_total", "Load samples sent, by the type of frame that carried them.")
            .Sample(figures.Transport.UtilizationBlocksInConsensusFrames, ("frame", "consensus"))
            .Sample(figures.Transport.UtilizationBlocksElsewhere, ("frame", "other"));
        Each(set.Counter("utilization_blocks_received_total",
            "Load samples received from the node in consensus frames."),
            reading, known => known.InConsensusFrames);
    }

    private static void WriteTransport(MetricSet set, NodeFigures figures)
    {
        var counters = figures.Transport;
        set.Counter("peer_frames_sent_total", "Frames sent to other nodes.").Sample(counters.FramesSent);
        set.Counter("peer_sent_bytes_total", "Bytes sent to other nodes.").Sample(counters.BytesSent);
        set.Counter("peer_received_bytes_total", "Bytes received from other nodes.").Sample(counters.BytesReceived);
        set.Counter("peer_messages_sent_total", "Consensus messages sent.").Sample(counters.MessagesSent);
        set.Counter("peer_messages_dropped_total",
            "Consensus messages dropped because the peer was unreachable or too slow.")
            .Sample(counters.MessagesDropped);
        set.Counter("peer_connections_refused_total", "Peer connections that were rejected.")
            .Sample(counters.ConnectionsRefused);
    }

    private static void WriteLinks(MetricSet set, ClusterReading reading, NodeFigures figures)
    {
        Each(set.Gauge("peer_connected", "Whether the peer is connected."), link => link.Link.Connected ? 1 : 0);
        Each(set.Gauge("peer_round_trip_seconds", "Smoothed round-trip time to the peer."),
            link => link.Link.RttMicros / 1e6);
        Each(set.Gauge("peer_bandwidth_bytes_per_second",
            "Measured bulk transfer rate to the peer in bytes per second, or 0 if it has not been measured."),
            link => link.Link.BandwidthBytesPerSecond);

        void Each(MetricSet family, Func<LinkFigures, double> value)
        {
            foreach (var link in figures.Links)
                family.Sample(value(link), ("peer", reading.NameOf(link.Node)));
        }
    }
}
