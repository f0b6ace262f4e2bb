using System.Globalization;
using System.Text;
using ShardStore.Node.Shards.Channels;
using ShardStore.Storage;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>The text of INFO: sections of "key:value" lines, with the keys that Redis clients read.</summary>
internal static class StatusReport
{
    public static string Build(
        ConnectionSession session, Func<string, bool, bool> isWanted, KeyCounts[]? keyspace)
    {
        var server = session.Server;
        var text = new StringBuilder(2048);
        void Section(string name, Func<IEnumerable<string>> lines, bool inDefault = true)
        {
            if (isWanted(name, inDefault))
                Append(text, name, lines());
        }
        Section("server", () => ServerLines(server, session));
        Section("clients", () => ClientLines(server));
        Section("memory", () => MemoryLines(server));
        Section("persistence", PersistenceLines);
        Section("stats", () => StatLines(server));
        Section("replication", () => ReplicationLines(server, session.IsStandalone));
        Section("cpu", CpuLines);
        Section("modules", () => BuiltInModules.ReportLines(session));
        Section("commandstats", () => server.Calls.Lines(), inDefault: false);
        Section("errorstats", () => server.Errors.Lines());
        Section("cluster", () => [session.IsStandalone ? "cluster_enabled:0" : "cluster_enabled:1"]);
        if (keyspace is { } counts)
            Section("keyspace", () => KeyspaceLines(counts));
        return text.ToString();
    }

    private static void Append(StringBuilder text, string name, IEnumerable<string> lines)
    {
        if (text.Length > 0)
            text.Append("\r\n");
        text.Append("# ").Append(char.ToUpperInvariant(name[0])).Append(name.AsSpan(1)).Append("\r\n");
        foreach (var line in lines)
            text.Append(line).Append("\r\n");
    }

    private static IEnumerable<string> ServerLines(ServerState server, ConnectionSession session) =>
    [
        "redis_version:" + ConnectionCommands.RedisVersion,
        "redis_git_sha1:00000000",
        "redis_git_dirty:0",
        session.IsStandalone ? "redis_mode:standalone" : "redis_mode:cluster",
        "server_name:shardstore",
        "os:" + Environment.OSVersion.VersionString,
        "arch_bits:64",
        "process_id:" + Number(Environment.ProcessId),
        "run_id:" + server.RunId,
        "tcp_port:" + (session.IsStandalone ? session.Local.Split(':')[^1] : Number(server.Port)),
        "uptime_in_seconds:" + Number((long)server.Uptime.TotalSeconds),
        "uptime_in_days:" + Number((long)server.Uptime.TotalDays),
        "hz:10",
        "executable:" + Environment.ProcessPath,
        "config_file:",
    ];

    private static IEnumerable<string> ClientLines(ServerState server) =>
    [
        "connected_clients:" + Number(server.Connections.Count),
        "cluster_connections:0",
        "maxclients:" + Number(server.Options.Limits.ConnectionsMax),
        "blocked_clients:" + Number(server.Blocked.Count),
        "tracking_clients:" + Number(server.KeyChanges.Tracking.Clients.Count()),
        "client_bytes_max:" + Number(server.Options.Limits.HeldBytesMax),
        "clients_bytes:" + Number(server.Memory.Bytes),
        "clients_bytes_max:" + Number(server.Memory.BytesMax),
        "clients_state_bytes:" + Number(server.Memory.State.Bytes),
        "clients_state_bytes_max:" + Number(server.Memory.State.BytesMax),
        "clients_buffer_bytes:" + Number(server.Memory.Buffers.Bytes),
        "clients_buffer_bytes_max:" + Number(server.Memory.Buffers.BytesMax),
        "reply_bytes:" + Number(server.Options.Limits.Replies.Bytes),
        "reply_bytes_max:" + Number(server.Options.Limits.Replies.BytesMax),
    ];

    private static IEnumerable<string> MemoryLines(ServerState server)
    {
        // The stores take their memory at once and touch it as they fill: what was never touched is not used.
        var resident = Environment.WorkingSet;
        var heap = Math.Min(resident, GC.GetTotalMemory(forceFullCollection: false));
        // Monitoring divides used_memory by maxmemory, so it must be the number that the limit is compared with.
        var used = server.Live.Memory.StoredBytes;
        return
        [
            "used_memory:" + Number(used),
            "used_memory_human:" + Megabytes(used),
            "used_memory_rss:" + Number(resident),
            "used_memory_rss_human:" + Megabytes(resident),
            "used_memory_peak:" + Number(server.Live.Memory.PeakBytes),
            "total_system_memory:" + Number(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes),
            "used_memory_dataset:" + Number(used),
            "number_of_cached_scripts:" + Number(server.Scripts.ScriptCount),
            "number_of_functions:" + Number(server.Scripts.State.Functions.Count),
            "number_of_libraries:" + Number(server.Scripts.State.Libraries.Count),
            "maxmemory:" + Number(server.Live.Memory.BytesMax),
            "maxmemory_human:" + Megabytes(server.Live.Memory.BytesMax),
            "maxmemory_policy:" + server.Live.Memory.Policy.Name,
            "allocator_allocated:" + Number(heap),
            "mem_fragmentation_ratio:" + Decimal((double)resident / heap),
            "mem_clients_normal:" + Number(server.Memory.Bytes),
            "mem_allocator:dotnet",
        ];
    }

    private static IEnumerable<string> PersistenceLines() =>
    [
        "loading:0",
        "async_loading:0",
        "rdb_changes_since_last_save:0",
        "rdb_bgsave_in_progress:0",
        "rdb_last_bgsave_status:ok",
        "aof_enabled:1",
        "aof_rewrite_in_progress:0",
        "aof_last_write_status:ok",
    ];

    private static IEnumerable<string> StatLines(ServerState server) =>
    [
        "total_connections_received:" + Number(server.ConnectionCount),
        "total_commands_processed:" + Number(server.CommandCount),
        "rejected_connections:" + Number(server.RejectedCount),
        "instantaneous_ops_per_sec:" + Number((long)server.Traffic.Lately.Commands),
        "total_net_input_bytes:" + Number(server.Traffic.BytesIn),
        "total_net_output_bytes:" + Number(server.Traffic.BytesOut),
        "instantaneous_input_kbps:" + Decimal(server.Traffic.Lately.BytesIn / 1024),
        "instantaneous_output_kbps:" + Decimal(server.Traffic.Lately.BytesOut / 1024),
        "expired_keys:" + Number(server.Live.Events.ExpiredCount),
        "keyspace_hits:" + Number(server.Traffic.Hits),
        "keyspace_misses:" + Number(server.Traffic.Misses),
        "total_error_replies:" + Number(server.Traffic.ErrorReplies),
        "total_internal_errors:" + Number(server.Live.Failures.Count),
        "evicted_keys:" + Number(server.Live.Memory.EvictedCount),
        "tracking_total_keys:" + Number(server.KeyChanges.Tracking.KeyCount),
        "forwarded_requests:" + Number(server.Options.Gateway?.ForwardedCount ?? 0),
        "replica_reads:" + Number(server.Options.Gateway?.ReplicaReadCount ?? 0),
        "forwarded_retries:" + Number(server.Options.Gateway?.RetryCount ?? 0),
        "evicted_clients:" + Number(server.Memory.EvictedCount),
        "pubsub_messages_dropped:" + Number(server.Options.Relay?.DroppedCount ?? 0),
        "pubsub_subscribers_disconnected:" + Number(server.Options.Relay?.ClosedCount ?? 0),
        "pubsub_channels:" + Number(server.Channels.Names(ChannelKind.Plain).Count),
        "pubsub_patterns:" + Number(server.Channels.PatternCount),
        "pubsubshard_channels:" + Number(server.Channels.Names(ChannelKind.Sharded).Count),
    ];

    private static IEnumerable<string> ReplicationLines(ServerState server, bool isStandalone)
    {
        var map = server.Cluster.Map;
        // Some clients would connect to the listed replicas, which are cluster ports.
        var followers = isStandalone ? [] : FollowerNodes.Of(server.Cluster);
        return
        [
            "role:master",
            "connected_slaves:" + Number(followers.Length),
            .. followers.Select((node, place) => string.Create(CultureInfo.InvariantCulture,
                $"slave{place}:ip={node.Host},port={node.Port},state=online,offset={map.Epoch},lag=0")),
            "master_failover_state:no-failover",
            "master_replid:" + (map.Node(server.Cluster.SelfNode)?.HexId ?? server.RunId),
            "master_replid2:0000000000000000000000000000000000000000",
            "master_repl_offset:" + Number(map.Epoch),
            "second_repl_offset:-1",
            "repl_backlog_active:0",
        ];
    }

    private static IEnumerable<string> CpuLines()
    {
        var usage = Environment.CpuUsage;
        return
        [
            "used_cpu_sys:" + Seconds(usage.PrivilegedTime),
            "used_cpu_user:" + Seconds(usage.UserTime),
            "used_cpu_sys_children:0.000000",
            "used_cpu_user_children:0.000000",
        ];
    }

    private static IEnumerable<string> KeyspaceLines(KeyCounts[] counts) =>
        counts.Index().Where(each => each.Item.Keys > 0).Select(each =>
            $"db{each.Index}:keys={Number(each.Item.Keys)},expires={Number(each.Item.Expiring)},avg_ttl=0");

    private static string Number(long value) => value.ToString(CultureInfo.InvariantCulture);

    private static string Decimal(double value) => value.ToString("F2", CultureInfo.InvariantCulture);

    private static string Megabytes(long bytes) => Decimal(bytes / 1048576.0) + "M";

    private static string Seconds(TimeSpan time) => time.TotalSeconds.ToString("F6", CultureInfo.InvariantCulture);
}
