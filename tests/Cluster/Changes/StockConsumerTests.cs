using System.Collections.Concurrent;
using ShardStore.Client;
using ShardStore.Cluster.Tests.Clients;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using StackExchange.Redis;

namespace ShardStore.Cluster.Tests.Changes;

[Trait("Category", Categories.Processes)]
public sealed class StockConsumerTests
{
    private const int Writes = 100_000;
    private const int Expirations = 10_000;
    private const int Rounds = 4;

    private static readonly TimeSpan s_patience = LiveCluster.ReadyTimeout;

    /// <summary>Node 0 stays, because the consumers on its standalone port know no other.</summary>
    [LongToolFact(OutsidePrograms.RedisPy, NodePackages.Node, NodePackages.Npm)]
    public async Task Three_clients_receive_every_change_while_leaders_and_consumers_are_killed()
    {
        await NodePackages.InstallAsync();
        await using var cluster = await LiveCluster.StartAsync(new() { Shards = 6, HasStandalonePorts = true });
        await using var client = await ShardStoreClient.ConnectAsync(
            new() { Endpoints = cluster.Endpoints, Deadline = s_patience, AttemptsMax = 1000 });
        await Ctl.RunAsync(cluster.AdminPorts[0], "changes", "create", "c");
        var received = new Dictionary<string, ConcurrentDictionary<string, bool>>();
        foreach (var group in (string[])["python", "node", "dotnet"])
        {
            (await client.Stream("changes:c").Group(group).CreateAsync()).EnsureDone();
            received[group] = [];
        }

        for (var round = 0; round < Rounds; round++)
        {
            await using var python = ToolProcess.Start(
                OutsidePrograms.Python, Path.Combine(DocPages.Root, "tests/Cluster/Changes/consumer.py"),
                $"{cluster.Ports[0]}");
            await using var node = ToolProcess.Start(
                NodePackages.Node, Path.Combine(NodePackages.Modules, "../changes.mjs"),
                $"{cluster.StandalonePorts[0]}");
            using var killed = new CancellationTokenSource();
            var dotnet = ConsumeAsync(cluster.Ports[0], received["dotnet"], killed.Token);
            var writing = WriteAsync(client, round);
            await Waiting.UntilAsync(() => python.Output.Length > 0, s_patience, () => python.Errors);
            await cluster.KillAsync(1 + (round % 2));
            if (await Record.ExceptionAsync(() => writing) is { } failure)
                Assert.Fail($"round {round}: {failure.Message}\n{cluster.Errors()}");
            cluster.Start(1 + (round % 2));
            await cluster.WaitReadyAsync();
            if (round == Rounds - 1)
                await AwaitGroupsAsync(cluster);
            foreach (var (group, process) in new[] { ("python", python), ("node", node) })
            {
                await process.KillAsync();
                foreach (var line in process.Output.Split('\n').SkipLast(1))
                    received[group][line] = true;
            }
            await killed.CancelAsync();
            await dotnet;
        }

        string[] expected = [.. Enumerable.Range(0, Writes).Select(i => $"write k{i}")
            .Concat(Enumerable.Range(0, Writes).Where(Expires).Select(i => $"expired k{i}"))
            .Order(StringComparer.Ordinal)];
        foreach (var (group, lines) in received)
        {
            var changes = lines.Keys.Select(line => line.Split(' ', 2)[1]).Order(StringComparer.Ordinal);
            Safety.Check(expected.SequenceEqual(changes), $"{group} has {lines.Count} of {expected.Length} changes");
        }
    }

    private static bool Expires(int key) => key % (Writes / Expirations) == 0;

    private static Task WriteAsync(ShardStoreClient client, int round) => Parallel.ForAsync(
        round * Writes / Rounds, (round + 1) * Writes / Rounds, new ParallelOptions { MaxDegreeOfParallelism = 200 },
        async (i, stop) =>
        {
            var options = new SetOptions { TimeToLive = Expires(i) ? TimeSpan.FromSeconds(1) : null };
            (await client.SetAsync($"k{i}", "v", options, cancellationToken: stop)).EnsureDone();
        });

    private static async Task AwaitGroupsAsync(LiveCluster cluster)
    {
        using var api = new AdminApi(cluster.AdminPorts);
        var seen = "";
        await Waiting.UntilAsync(
            async () =>
            {
                var stream = (await api.ChangeStreamsAsync()).Single();
                seen = $"{stream} {stream.Partitions[0]} {string.Join(' ', stream.Groups)}";
                return stream.Partitions[0].Length >= Writes + Expirations
                    && stream.Groups.All(group => group.Lag == 0);
            },
            s_patience, () => seen);
    }

    /// <summary>When it is stopped, it leaves its last entries pending.</summary>
    private static async Task ConsumeAsync(int port, ConcurrentDictionary<string, bool> lines, CancellationToken killed)
    {
        await using var redis = await ConnectionMultiplexer.ConnectAsync($"127.0.0.1:{port},abortConnect=false");
        var database = redis.GetDatabase();
        for (var position = "0"; !killed.IsCancellationRequested;)
        {
            try
            {
                var entries = await database.StreamReadGroupAsync("changes:c", "dotnet", "one", position, count: 1000);
                if (killed.IsCancellationRequested)
                    return;
                foreach (var entry in entries)
                    lines[$"{entry["seq"]} {entry["op"]} {entry["key"]}"] = true;
                if (entries.Length > 0)
                    await database.StreamAcknowledgeAsync(
                        "changes:c", "dotnet", Array.ConvertAll(entries, each => each.Id));
                else
                    position = ">";
            }
            catch (Exception failure) when (failure is RedisException or RedisTimeoutException)
            {
                position = "0";
            }
            await Task.Delay(20, CancellationToken.None);
        }
    }
}
