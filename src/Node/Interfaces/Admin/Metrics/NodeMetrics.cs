using ShardStore.Node.Interfaces.Admin.Views;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Raft;

namespace ShardStore.Node.Interfaces.Admin.Metrics;

/// <summary>What the node counts about itself: consensus, requests, log, runtime.</summary>
internal static class NodeMetrics
{
    /// <summary>Upper bounds of the latency buckets. Unit: microseconds.</summary>
    private static readonly long[] s_latencyBoundMicros =
    [
        100, 250, 500, 1_000, 2_500, 5_000, 10_000, 25_000, 50_000, 100_000, 250_000, 500_000, 1_000_000, 2_500_000,
    ];

    public static void Write(MetricSet set, ClusterReading reading, NodeFigures figures)
    {
        set.Gauge("build_info", "Build information in the labels. The value is always 1.").Sample(
            1, ("version", ClusterViews.Version), ("node", reading.NameOf(reading.SelfNode)));
        WriteConsensus(set, reading, figures);
        WriteRequests(set, figures);
        WriteLatency(set, figures.RequestLatency);
        WriteShards(set, figures);
        WriteLog(set, figures);
        WriteScrub(set, figures);
        WriteRuntime(set);
    }

    private static void WriteConsensus(MetricSet set, ClusterReading reading, NodeFigures figures)
    {
        set.Gauge("has_leader", "Whether this node knows a leader of the metadata group.")
            .Sample(reading.View.LeaderNode == 0 ? 0 : 1);
        set.Gauge("is_controller", "Whether this node leads the metadata group.")
            .Sample(reading.View.IsLeader ? 1 : 0);
        set.Gauge("groups", "Number of Raft groups on this node, by the role of the local replica.");
        foreach (var role in Enum.GetValues<RaftRole>())
            set.Sample(figures.GroupsByRole.GetValueOrDefault(role), ("role", Words.Camel(role.ToString())));
        set.Gauge("groups_without_leader", "Number of Raft groups on this node that have no known leader.")
            .Sample(figures.GroupsWithoutLeader.Count);
        set.Counter("leader_changes_seen_total", "Changes of role, leader or term in this node's Raft groups.")
            .Sample(figures.LeaderChanges);
        set.Gauge("raft_groups_hibernating", "Raft groups on this node that are idle and send no heartbeats.")
            .Sample(figures.GroupsAsleep);
        set.Gauge("replicas_unopened", "Replicas that this node has not opened yet since it started.")
            .Sample(figures.ReplicasUnopened);
        set.Gauge("proposals_pending", "Proposals on this node that have not been committed yet.")
            .Sample(figures.ProposalsPending);
        set.Counter("proposals_committed_total", "Committed log entries, summed over this node's Raft groups.")
            .Sample(figures.EntriesCommitted);
        set.Counter("proposals_applied_total", "Applied log entries, summed over this node's Raft groups.")
            .Sample(figures.EntriesApplied);
        set.Gauge("apply_lag_entries",
            "Committed entries that have not been applied yet, in the group with the largest lag.")
            .Sample(figures.ApplyLagEntries);
    }

    private static void WriteRequests(MetricSet set, NodeFigures figures)
    {
        set.Gauge("connected_clients", "Open client connections.").Sample(figures.Clients.Open);
        set.Counter("connections_total", "Client connections accepted.").Sample(figures.Clients.Accepted);
        set.Counter("connections_rejected_total", "Client connections rejected.").Sample(figures.Clients.Rejected);
        set.Gauge("client_bytes", "Memory used by buffered client requests and replies.")
            .Sample(figures.Clients.Bytes);
        set.Counter("connections_evicted_total",
            "Client connections closed because the client did not read its replies.")
            .Sample(figures.Clients.Evicted);
        set.Counter("commands_total", "Commands received from clients.").Sample(figures.Clients.Commands);
        set.Counter("command_internal_errors_total", "Commands that failed with an unexpected exception.")
            .Sample(figures.Clients.InternalErrors);
        set.Counter("keys_evicted_total", "Keys evicted from the shards that this node leads.")
            .Sample(figures.Clients.KeysEvicted);
        set.Counter("requests_forwarded_total", "Requests of the standalone port that were sent to other nodes.")
            .Sample(figures.Clients.RequestsForwarded);
        set.Counter("replica_reads_total", "Reads of the standalone port that a follower on this node served.")
            .Sample(figures.Clients.ReplicaReads);
        var transactions = figures.Clients.Transactions ?? new();
        set.Counter("transactions_total", "Requests that this node has run as transactions across shards.")
            .Sample(transactions.Completed);
        set.Counter("transaction_retries_total", "Retries of transactions across shards after a conflict.")
            .Sample(transactions.Retries);
        set.Counter("transaction_lock_waits_total", "Requests that waited for a transaction across shards.")
            .Sample(transactions.LockWaits);
        set.Gauge("transaction_intent_age_seconds", "Age of the oldest unresolved intent in the shards led here.")
            .Sample(transactions.OldestIntentMs / 1000.0);
        set.Counter("pubsub_messages_dropped_total", "Published messages dropped for an unreachable or slow node.")
            .Sample(figures.Clients.MessagesDropped);
        set.Counter("pubsub_subscribers_disconnected_total", "Subscribers disconnected because they missed messages.")
            .Sample(figures.Clients.SubscribersDisconnected);
        set.Gauge("requests_held", "Requests currently waiting for a leader or a switchover.")
            .Sample(figures.RequestsHeldNow);
        set.Counter("requests_held_total", "Requests that had to wait for a leader or a switchover.")
            .Sample(figures.RequestsHeld);
        set.Counter("requests_redirected_total", "Requests answered with MOVED.").Sample(figures.RequestsRedirected);
        set.Counter("snapshot_sent_bytes_total", "Checkpoint bytes sent to other nodes, after compression.")
            .Sample(figures.SnapshotBytesSent);
        set.Counter("snapshot_received_bytes_total",
            "Checkpoint bytes received from other nodes, before decompression.")
            .Sample(figures.SnapshotBytesReceived);
    }

    private static void WriteLatency(MetricSet set, LatencyCounts latency)
    {
        set.Histogram("request_duration_seconds",
            "Time from arrival to reply for requests to the shards that this node leads.");
        var (seen, sumMicros, bound) = (0L, 0.0, 0);
        for (var bucket = 0; bucket < latency.Counts.Length; bucket++)
        {
            var middle = LatencyHistogram.MiddleOf(bucket);
            for (; bound < s_latencyBoundMicros.Length && middle > s_latencyBoundMicros[bound]; bound++)
                WriteBucket(set, s_latencyBoundMicros[bound] / 1e6, seen);
            seen += latency.Counts[bucket];
            sumMicros += (double)latency.Counts[bucket] * middle;
        }
        WriteBucket(set, double.PositiveInfinity, seen);
        set.Sample("_sum", sumMicros / 1e6).Sample("_count", seen);
    }

    private static void WriteBucket(MetricSet set, double bound, long seen) =>
        set.Sample("_bucket", seen, ("le", PrometheusText.Number(bound)));

    private static void WriteShards(MetricSet set, NodeFigures figures)
    {
        WriteShards(set.Counter("shard_reads_total", "Reads served by this node's replica."), figures, t => t.Reads);
        WriteShards(set.Counter("shard_writes_total", "Writes served by this node's replica."), figures,
            t => t.Writes);
        WriteShards(set.Counter("shard_in_bytes_total",
            "Request bytes received for the shard."), figures, t => t.BytesIn);
        WriteShards(set.Counter("shard_out_bytes_total", "Reply bytes sent for the shard."), figures, t => t.BytesOut);
        WriteShards(set.Counter("shard_cpu_seconds_total", "CPU time attributed to the replica."), figures,
            t => t.CpuMicros / 1e6);
        WriteShards(set.Gauge("shard_size_bytes", "Size of the replica's live data."), figures, t => t.SizeBytes);
        WriteShards(set.Gauge("shard_disk_bytes", "Size of the replica's files, after compression."), figures,
            t => t.DiskBytes);
        WriteShards(set.Gauge("shard_keys", "Number of keys in the replica."), figures, t => t.KeyCount);
        set.Gauge("shard_is_leader", "Whether this node leads the shard.");
        foreach (var shard in figures.Shards)
            set.Sample(shard.IsLeader ? 1 : 0, ("shard", shard.Shard.ToString()));
    }

    private static void WriteShards(MetricSet family, NodeFigures figures, Func<ShardTotals, double> value)
    {
        foreach (var shard in figures.Shards)
            family.Sample(value(shard.Totals), ("shard", shard.Shard.ToString()));
    }

    private static void WriteLog(MetricSet set, NodeFigures figures)
    {
        set.Summary("wal_fsync_duration_seconds", "Duration of log syncs. The quantiles cover the last 512 syncs.")
            .Sample(figures.Log.SyncMicrosP50 / 1e6, ("quantile", "0.5"))
            .Sample(figures.Log.SyncMicrosP99 / 1e6, ("quantile", "0.99"))
            .Sample("_count", figures.Log.Syncs);
        set.Counter("wal_written_bytes_total", "Bytes written to the log.").Sample(figures.Log.BytesWritten);
        set.Gauge("wal_disk_bytes", "Size of the log on disk.").Sample(figures.Log.DiskBytes);
    }

    private static void WriteScrub(MetricSet set, NodeFigures figures)
    {
        set.Counter("scrub_read_bytes_total", "Bytes that the scrubber has reread and verified.")
            .Sample(figures.Scrub.BytesRead);
        set.Counter("scrub_passes_total", "Completed scrubber passes over all data on disk.")
            .Sample(figures.Scrub.Passes);
        set.Gauge("scrub_pass_age_seconds",
            "Time since the last completed scrubber pass, or since startup if none has completed.")
            .Sample(figures.Scrub.PassAgeMs / 1000.0);
        set.Counter("damage_found_total", "Stores and log segments in which corruption was found.")
            .Sample(figures.Scrub.Found);
        set.Counter("damage_repaired_total",
            "Corrupt stores and log segments that were replaced, or discarded after their live data was saved.")
            .Sample(figures.Scrub.Repaired);
        set.Gauge("damaged", "Stores and log segments that are currently corrupt.").Sample(figures.Scrub.Open);
    }

    private static void WriteRuntime(MetricSet set)
    {
        set.Gauge("process_resident_memory_bytes", "Resident memory of the process.")
            .Sample(Environment.WorkingSet);
        set.Counter("process_cpu_seconds_total", "CPU time of the process.")
            .Sample(Environment.CpuUsage.TotalTime.TotalSeconds);
        set.Counter("dotnet_gc_pause_seconds_total", "Time that the process was paused for garbage collection.")
            .Sample(GC.GetTotalPauseDuration().TotalSeconds);
        set.Counter("dotnet_gc_allocated_bytes_total", "Bytes that the process has allocated on its managed heap.")
            .Sample(GC.GetTotalAllocatedBytes(precise: true));
        set.Gauge("dotnet_thread_pool_queue_length", "Work items waiting in the thread pool queue.")
            .Sample(ThreadPool.PendingWorkItemCount);
    }
}
