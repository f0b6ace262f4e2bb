using System.Text.RegularExpressions;

namespace ShardStore.Node.Tests.Commands;

/// <summary>Compares the commands and the fields of the reports with those of the Redis version that a node reports.
/// </summary>
public sealed class ReplyFieldTests
{
    /// <summary>Every name that Redis has and ShardStore lacks, by reason.</summary>
    private static readonly Dictionary<string, string> s_missing = new()
    {
        ["Redis added them after 8.0."] = """
            used_memory_peak_time mem_cluster_slot_migration_output_buffer mem_cluster_slot_migration_input_buffer
            mem_cluster_slot_migration_input_buffer_peak rdb_saves_consecutive_failures expired_subkeys_active
            expired_keys_active acl_access_denied_tls_cert tot-net-in tot-net-out tot-cmds idmp-duration idmp-maxsize
            pids-tracked iids-tracked iids-added iids-duplicates cluster|migration cluster|syncslots hotkeys
            hotkeys|get hotkeys|help hotkeys|reset hotkeys|start hotkeys|stop trimslots xidmprecord
            """,
        ["They describe how Redis was built or started."] = """
            redis_build_id monotonic_clock atomicvar_api gcc_version process_supervised listener0
            """,
        ["They describe the timer, the event loop and the I/O threads of Redis. /metrics has the node's loops."] = """
            configured_hz lru_clock io_threads_active io_thread_0 clients_in_timeout_table total_reads_processed
            total_writes_processed io_threaded_reads_processed io_threaded_writes_processed
            io_threaded_total_prefetch_batches io_threaded_total_prefetch_entries eventloop_cycles
            eventloop_duration_sum eventloop_duration_cmd_sum instantaneous_eventloop_cycles_per_sec
            instantaneous_eventloop_duration_usec used_cpu_sys_main_thread used_cpu_user_main_thread
            """,
        ["The garbage collector takes the place of jemalloc, of defragmentation and of lazy freeing."] = """
            allocator_active allocator_resident allocator_muzzy allocator_frag_ratio allocator_frag_bytes
            allocator_rss_ratio allocator_rss_bytes rss_overhead_ratio rss_overhead_bytes active_defrag_running
            active_defrag_hits active_defrag_misses active_defrag_key_hits active_defrag_key_misses
            total_active_defrag_time current_active_defrag_time lazyfree_pending_objects lazyfreed_objects
            allocator.active allocator.muzzy allocator-fragmentation.ratio allocator-fragmentation.bytes
            allocator-rss.ratio allocator-rss.bytes rss-overhead.ratio rss-overhead.bytes
            """,
        ["used_memory counts only keys and values, so it has no such parts."] = """
            used_memory_startup used_memory_dataset_perc mem_not_counted_for_evict mem_overhead_db_hashtable_rehashing
            mem_cluster_links startup.allocated cluster.links db.0 overhead.db.hashtable.lut
            overhead.db.hashtable.rehashing db.dict.rehashing.count dataset.percentage
            """,
        ["A node stores other keys than it counts, because it also has followers."] = "keys.bytes-per-key",
        ["Scripts and functions share one budget, which used_memory_vm_total reports."] =
            "used_memory_vm_eval used_memory_vm_functions",
        ["A node neither forks nor writes RDB or AOF files. /metrics describes its log."] = """
            current_cow_peak current_cow_size current_cow_size_age current_fork_perc current_save_keys_processed
            current_save_keys_total rdb_last_bgsave_time_sec rdb_saves rdb_last_cow_size rdb_last_load_keys_expired
            rdb_last_load_keys_loaded aof_last_rewrite_time_sec aof_rewrites aof_rewrites_consecutive_failures
            aof_last_cow_size module_fork_in_progress module_fork_last_cow_size aof_current_size aof_base_size
            aof_buffer_length aof_pending_bio_fsync mem_aof_buffer aof.buffer
            """,
        ["Raft replicates each shard, so there is no replication stream of the node."] = """
            mem_replication_backlog mem_total_replication_buffers mem_replica_full_sync_buffer mem_clients_slaves
            total_net_repl_input_bytes total_net_repl_output_bytes instantaneous_input_repl_kbps
            instantaneous_output_repl_kbps sync_full sync_partial_ok sync_partial_err slave_expires_tracked_keys
            unexpected_error_replies repl_backlog_size repl_backlog_first_byte_offset repl_backlog_histlen
            replication.backlog replica.fullsync.buffer clients.slaves failover psync replicaof slaveof
            """,
        ["Expiry uses an index instead of sampling cycles."] =
            "expired_stale_perc expired_time_cap_reached_count expire_cycle_cpu_milliseconds",
        ["The node does not count these. evicted_clients has the sum of the disconnections."] = """
            client_recent_max_input_buffer client_recent_max_output_buffer total_watched_keys total_blocking_keys
            total_blocking_keys_on_nokey expired_subkeys subexpiry evicted_scripts total_eviction_exceeded_time
            current_eviction_exceeded_time tracking_total_items dump_payload_sanitizations reply_buffer_shrinks
            reply_buffer_expands client_query_buffer_limit_disconnections client_output_buffer_limit_disconnections
            """,
        ["The stores keep no histograms of sizes. 'ctl bigkeys' scans for them."] = """
            db0_distrib_strings_sizes db0_distrib_zsets_items
            """,
        ["The controller places the slots, and 'ctl' adds and removes nodes."] = """
            cluster|addslots cluster|addslotsrange cluster|bumpepoch cluster|count-failure-reports cluster|delslots
            cluster|delslotsrange cluster|failover cluster|flushslots cluster|forget cluster|meet cluster|replicate
            cluster|reset cluster|saveconfig cluster|set-config-epoch cluster|setslot migrate migrate_cached_sockets
            """,
        ["The modules are built in."] = "module|load module|loadex module|unload",
        ["They are refused with an error that names the alternative."] =
            "acl|load acl|save config|rewrite debug script|debug shutdown",
    };

    [Fact]
    public async Task Every_command_and_field_of_redis_exists_or_has_a_reason()
    {
        await using var cluster = LocalCluster.Start();
        using var client = await cluster.ConnectAsync();
        client.Pipeline("hello 3", "xadd s 1 f v", "xgroup create s g 0", "xreadgroup group g c streams s >");
        client.Call("auth nobody wrong");
        var recorded = File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Commands/Recorded/redis-fields.txt"));

        var missing = recorded.Replace("\n    ", " ", StringComparison.Ordinal).Trim().Split('\n').Skip(1)
            .Select(line => line.Split(" -> "))
            .SelectMany(reply => Words(reply[1]).Except(NamesIn(client.Call(reply[0])))).ToArray();

        var explained = s_missing.Values.SelectMany(Words).ToArray();
        Assert.Equal("", string.Join(' ', missing.Except(explained)));
        Assert.Equal("", string.Join(' ', explained.Except(missing)));
    }

    [Fact]
    public async Task The_fields_follow_the_state_of_the_node_and_the_connection()
    {
        await using var cluster = LocalCluster.Start();
        using var client = await cluster.ConnectAsync();
        using var other = await cluster.ConnectAsync();
        var id = other.Call("client id")[1..];
        other.Pipeline("set k v ex 5000", "watch k l", "multi", $"set k {new string('x', 50_000)}");
        client.Pipeline("auth nobody wrong", "auth somebody wrong", "auth nobody wrong", "script load return");
        cluster.Server.State.Live.Memory.Report(loop: 0, storedBytes: 1536);

        var line = client.Call($"client list id {id}");
        Assert.Matches(@" multi=1 watch=2 .* multi-mem=\d{5,} .* tot-mem=[1-9]\d+ ", line);
        Assert.NotEqual(Number(line, " fd="), Number(client.Call("client info"), " fd="));
        var info = client.Call("info");
        Assert.InRange(Number(info, "avg_ttl="), 4_000_000, 5_000_000);
        Assert.Equal((1, 3), (Number(info, "watching_clients:"), Number(info, "acl_access_denied_auth:")));
        Assert.Contains("used_memory_peak_human:1.50K\r\n", info, StringComparison.Ordinal);
        Assert.Contains("availability_zone:z1\r\n", info, StringComparison.Ordinal);
        Assert.Equal(6, Number(info, "used_memory_scripts_eval:"));
        Assert.InRange(Number(info, "used_memory_overhead:"), 6, long.MaxValue);
        Assert.Matches(
            @"""count"", :2,.*""entry-id"", :0, ""timestamp-created"", :\d{13},.*""count"", :1,.*""entry-id"", :1,",
            client.Call("acl log"));

        static long Number(string text, string name) =>
            long.Parse(Regex.Match(text, name + @"(\d+)").Groups[1].Value, provider: null);
    }

    private static string[] Words(string text) => text.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries);

    /// <summary>The names of lines, of pairs with an equals sign, and the strings of maps and lists.</summary>
    private static IEnumerable<string> NamesIn(string reply) =>
        Regex.Matches(reply, @"(?<=\n)\w+(?=:)|(?<=[ :,])[\w.-]+(?==)|(?<="")[\w.|-]+(?="")")
            .Select(name => name.Value);
}
