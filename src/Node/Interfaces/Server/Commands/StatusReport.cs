using System.Globalization;
using System.Text;
using ShardStore.Node.Interfaces.Users;
using ShardStore.Node.Shards.Channels;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>The text of INFO: sections of "key:value" lines, with the keys that Redis clients read.</summary>
internal static class StatusReport
{
    public static string Build(
        ConnectionSession session, Func<string, bool, bool> isWanted, DatabaseKeys[]? keyspace)
    {
        var server = session.Server;
        var text = new StringBuilder(2048);
        void Section(string name, Func<IEnumerable<string>> lines, bool inDefault = true)
        {
            if (isWanted(name, inDefault))
                Append(text, name, lines());
        }
        Section("Server", () => ServerLines(server, session));
        Section("Clients", () => ClientLines(server));
        Section("Memory", () => new MemoryReport(server).Lines());
        Section("Persistence", () => PersistenceCommands.ReportLines(server));
        Section("Stats", () => StatLines(server));
        Section("Replication", () => ReplicationLines(server, session.IsStandalone));
        Section("CPU", CpuLines);
        Section("Modules", BuiltInModules.ReportLines);
        Section("Commandstats", () => server.Calls.Lines(), inDefault: false);
        Section("Errorstats", () => server.Errors.Lines());
        Section("Latencystats", () => server.Calls.PercentileLines(), inDefault: false);
        Section("Cluster", () => [session.IsStandalone ? "cluster_enabled:0" : "cluster_enabled:1"]);
        if (keyspace is { } counts)
            Section("Keyspace", () => KeyspaceLines(counts));
        return text.ToString();
    }

    private static void Append(StringBuilder text, string name, IEnumerable<string> lines)
    {
        if (text.Length > 0)
            text.Append("\r\n");
        text.Append("# ").Append(name).Append("\r\n");
        foreach (var line in lines)
            text.Append(line).Append("\r\n");
    }

    private static IEnumerable<string> ServerLines(ServerState server, ConnectionSession session) =>
    [
        "redis_version:" + server.RedisVersion,
        "redis_git_sha1:00000000",
        "redis_git_dirty:0",
        session.IsStandalone ? "redis_mode:standalone" : "redis_mode:cluster",
        "server_name:shardstore",
        "os:" + Environment.OSVersion.VersionString,
        "arch_bits:64",
        "multiplexing_api:epoll",
        "process_id:" + Number(Environment.ProcessId),
        "run_id:" + server.RunId,
        "tcp_port:" + PortOf(session),
        "server_time_usec:" + Number(server.Options.Time()),
        "uptime_in_seconds:" + Number((long)server.Uptime.TotalSeconds),
        "uptime_in_days:" + Number((long)server.Uptime.TotalDays),
        "hz:" + Number(ReplicaHostOptions.TicksPerSecond),
        "executable:" + Environment.ProcessPath,
        // As in Redis, this is empty without a redis.conf.
        "config_file:",
        "availability_zone:" + server.Zone,
    ];

    /// <summary>A script that another node has forwarded has no connection here.</summary>
    private static string PortOf(ConnectionSession session) =>
        session is { IsStandalone: true, Connection: not null } ? session.Local.Split(':')[^1]
        : Number((session.IsStandalone ? session.Server.Options.StandaloneListen?.Port : null) ?? session.Server.Port);

    private static IEnumerable<string> ClientLines(ServerState server) =>
    [
        "connected_clients:" + Number(server.Connections.Count),
        "cluster_connections:" + Number(server.Cluster.Map.Nodes.Count(node => node.Number != server.Cluster.SelfNode
            && server.Options.Gateway?.Messenger.IsConnected(node.Number) == true)),
        "maxclients:" + Number(server.Options.Limits.ConnectionsMax),
        "blocked_clients:" + Number(server.Blocked.Count),
        "tracking_clients:" + Number(server.KeyChanges.Tracking.Clients.Count()),
        "pubsub_clients:" + Number(server.Connections.Sessions.Count(static each => each.IsListening)),
        "watching_clients:" + Number(server.Connections.Sessions.Count(static each => each.Transaction.HasWatches)),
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
        "tracking_total_prefixes:" + Number(server.KeyChanges.Tracking.Clients.Sum(each => each.Prefixes.Length)),
        "acl_access_denied_auth:" + Number(server.Users.Log.CountOf(RefusalKind.Login)),
        "acl_access_denied_cmd:" + Number(server.Users.Log.CountOf(RefusalKind.Command)),
        "acl_access_denied_key:" + Number(server.Users.Log.CountOf(RefusalKind.Key)),
        "acl_access_denied_channel:" + Number(server.Users.Log.CountOf(RefusalKind.Channel)),
        "acl_access_denied_db:" + Number(server.Users.Log.CountOf(RefusalKind.Database)),
        "latest_fork_usec:0",
        "total_forks:0",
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
            .. server.Gate.Reason is null ? (string[])["role:master"]
                : ["role:slave", "master_host:?", "master_port:0", "master_link_status:down"],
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

    private static IEnumerable<string> KeyspaceLines(DatabaseKeys[] counts) =>
        counts.Index().Where(each => each.Item.Keys > 0).Select(each =>
            $"db{each.Index}:keys={Number(each.Item.Keys)},expires={Number(each.Item.Expiring)},"
            + $"avg_ttl={Number(each.Item.AverageTtlMs)}");

    private static string Number(long value) => value.ToString(CultureInfo.InvariantCulture);

    private static string Decimal(double value) => value.ToString("F2", CultureInfo.InvariantCulture);

    private static string Seconds(TimeSpan time) => time.TotalSeconds.ToString("F6", CultureInfo.InvariantCulture);
}
