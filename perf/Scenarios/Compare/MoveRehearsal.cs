using ShardStore.Tests.Nodes;

namespace ShardStore.Scenarios.Compare;

/// <summary>One replica of a shard of each leader moves before anything counts. A program compiles what it runs for the
/// first time, which fills a node of a third of a core for seconds: a cluster that has been up for a day has that
/// behind it.</summary>
internal static class MoveRehearsal
{
    public static async Task RunAsync(AdminApi api)
    {
        string[] nodes = [.. (await api.NodesAsync()).Select(node => node.Name)];
        foreach (var leader in nodes)
        {
            var shard = (await api.ShardsAsync()).First(shard => shard.Leader == leader);
            string[] holders = [.. shard.Replicas.Select(replica => replica.Node)];
            if (holders.Length == nodes.Length)
                return;
            // The next ones round the ring, so that the nodes take turns in giving and taking.
            var from = NextOf(leader, holders.Contains);
            var to = NextOf(from, node => !holders.Contains(node));
            await new Move(api, await api.MigrateAsync(shard.Id, from, to)).WaitEndAsync();
        }

        string NextOf(string node, Func<string, bool> fits) => Enumerable.Range(1, nodes.Length)
            .Select(step => nodes[(Array.IndexOf(nodes, node) + step) % nodes.Length]).First(fits);
    }
}
