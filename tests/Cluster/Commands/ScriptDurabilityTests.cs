using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Commands;

public sealed class ScriptDurabilityTests
{
    // The new value is computed in Lua, so a script that read an outdated value would lose an increment.
    private const string Body =
        "local n = (redis.call('get', KEYS[1]) or 0) + 1 redis.call('set', KEYS[1], n) return n";
    private const int Workers = 4;

    [LongFact]
    public async Task Scripts_and_functions_run_exactly_once_through_a_failover_a_move_a_split_a_restart_and_a_restore()
    {
        await using var cluster = await LiveCluster.StartAsync(new ClusterShape { Nodes = 4, Shards = 1 });
        using var api = new AdminApi(cluster.AdminPorts);
        var digest = (await CallAsync(cluster, $"script load \"{Body}\"")).Trim('"');
        await CallAsync(cluster,
            $"function load \"#!lua name=counting\\nredis.register_function('count', function(KEYS) {Body} end)\"");
        string[] calls = [$"evalsha {digest} 1 counter", "fcall count 1 counter"];
        using var stop = new CancellationTokenSource();
        var workers = Task.WhenAll(Enumerable.Range(1, Workers)
            .Select(id => Task.Run(() => CountAsync(cluster, id, calls[id % 2], stop.Token))));

        var nodes = await api.NodesAsync();
        var shard = await api.ShardAsync(1);
        await cluster.RestartAsync(nodes.Single(node => node.Name == shard.Leader).Number - 1);
        await cluster.WaitReadyAsync();
        shard = await api.ShardAsync(1);
        var spare = nodes.Single(node => shard.Replicas.All(replica => replica.Node != node.Name));
        await Ctl.RunAsync(
            cluster.AdminPorts[0], "migrate", "1", "--from", shard.Leader!, "--to", spare.Name, "--watch");
        await Ctl.RunAsync(cluster.AdminPorts[0], "split", "1", "--at", "8192", "--watch");
        await stop.CancelAsync();
        var counts = (await workers).SelectMany(replies => replies).Order().ToArray();
        Safety.Equal(Enumerable.Range(1, counts.Length), counts, "a script was lost or ran twice");

        await Task.WhenAll(Enumerable.Range(0, cluster.Count).Select(cluster.StopAsync));
        for (var node = 0; node < cluster.Count; node++)
            cluster.Start(node);
        await cluster.WaitReadyAsync();
        var next = await CallAsync(cluster, $"shardstore.once 9 0 1 {calls[0]}");
        Safety.Equal($":{counts.Length + 1}", next, "the counter after the restart");

        var backup = Path.Combine(cluster.Folder, "backup");
        await Ctl.RunAsync(cluster.AdminPorts[0], "backup", "--to", backup);
        await using var copy = await LiveCluster.StartAsync(new ClusterShape { Nodes = 1, Replicas = 1 });
        await Ctl.RunAsync(copy.AdminPorts[0], "restore", "--from", backup);
        Safety.Equal($":{counts.Length + 2}", await CallAsync(copy, calls[1]), "the restored counter");
    }

    private static async Task<List<int>> CountAsync(LiveCluster cluster, int id, string call, CancellationToken stop)
    {
        List<int> counts = [];
        while (!stop.IsCancellationRequested)
        {
            counts.Add(int.Parse((await CallAsync(cluster, $"shardstore.once {id} 0 {counts.Count + 1} {call}"))[1..]));
            // The pause leaves the processor to the nodes that are starting.
            await Task.Delay(20, CancellationToken.None);
        }
        return counts;
    }

    /// <summary>Tries the nodes in turn until one of them executes the command.</summary>
    private static async Task<string> CallAsync(LiveCluster cluster, string line)
    {
        var (reply, attempts) = ("", 0);
        await Waiting.WatchAsync(async () =>
        {
            try
            {
                using var client = await cluster.ConnectAsync(attempts++ % cluster.Count);
                reply = client.Call(line);
                return reply[0] is ':' or '"';
            }
            catch (Exception failure) when (failure is IOException or System.Net.Sockets.SocketException)
            {
                return false;
            }
        }, LiveCluster.ReadyTimeout, () => $"{line}: {reply}");
        return reply;
    }
}
