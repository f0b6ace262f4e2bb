using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Interfaces.Admin.Metrics;

/// <summary>Only the controller knows the change streams, and writes their metrics.</summary>
internal static class ChangeStreamMetrics
{
    public static void Write(MetricSet set, IReadOnlyList<ChangeStreamView> streams)
    {
        if (streams.Count == 0)
            return;
        set.Gauge("changes_backlog_bytes", "Changes that the shards have not sent to the stream yet.")
            .OfStreams(streams, stream => stream.BacklogBytes);
        set.Gauge("changes_delay_seconds", "Age of the oldest change that has not reached the stream.")
            .OfStreams(streams, stream => stream.DelaySeconds);
        set.Gauge("changes_stored_bytes", "Size of one replica of the stream's partitions.")
            .OfStreams(streams, stream => stream.Partitions.Sum(partition => partition.Bytes ?? 0));
        set.Gauge("changes_lag_entries", "Entries that the consumer group has not read or acknowledged.")
            .OfGroups(streams, group => group.Lag);
        set.Gauge("changes_lag_seconds", "Age of the oldest entry that the consumer group still needs.")
            .OfGroups(streams, group => group.LagSeconds);
        set.Gauge("changes_lag_ratio", "Share of the stream's retention or size that the lag takes. At 1, the group "
            + "misses entries.").OfGroups(streams, group => group.LimitShare);
    }

    private static void OfStreams(
        this MetricSet set, IReadOnlyList<ChangeStreamView> streams, Func<ChangeStreamView, double> read)
    {
        foreach (var stream in streams)
            set.Sample(read(stream), ("stream", stream.Name));
    }

    private static void OfGroups(
        this MetricSet set, IReadOnlyList<ChangeStreamView> streams, Func<ChangeGroupView, double> read)
    {
        foreach (var stream in streams)
        {
            foreach (var group in stream.Groups)
                set.Sample(read(group), ("stream", stream.Name), ("group", group.Name));
        }
    }
}
