using ShardStore.Client;
using ShardStore.Resp;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Types;

public sealed class CollectionDurabilityTests
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(60);
    private static readonly (string Name, int Elements)[] s_sizes = [("small", 3), ("paged", 60), ("large", 1_500)];

    [Fact]
    public async Task Collections_survive_a_split_a_kill_and_a_restore_and_a_queue_delivers_each_job_once()
    {
        await using var cluster = await LiveCluster.StartAsync(new ClusterShape { Shards = 1, MemoryMb = 16 });
        await using var client = Connect(cluster);
        await Task.WhenAll(s_sizes.Select(size => FillAsync(client, size.Name, size.Elements)));
        var before = await ContentAsync(client);

        var queue = client.List("jobs");
        var consuming = ConsumeAsync(queue);
        var (faults, pushed) = (SplitAndKillAsync(cluster), new List<string>());
        while (!faults.IsCompleted)
        {
            pushed.Add($"{pushed.Count}".PadRight(5_000));
            (await queue.PushAsync([pushed[^1]])).EnsureDone();
            await Task.Delay(10);
        }
        await faults;
        (await queue.PushAsync(["end"])).EnsureDone();
        Safety.Check(pushed.SequenceEqual(await consuming), "a job was lost, repeated or reordered");
        Safety.Check(before == await ContentAsync(client), "a collection has changed");

        var directory = Path.Combine(cluster.Folder, "backup");
        await Ctl.RunAsync(cluster.AdminPorts[0], "backup", "--to", directory);
        await using var copy = await LiveCluster.StartAsync(new ClusterShape { Nodes = 1, Replicas = 1 });
        await Ctl.RunAsync(copy.AdminPorts[0], "restore", "--from", directory, "--verify");
        await using var restored = Connect(copy);
        Safety.Check(before == await ContentAsync(restored), "a restored collection differs");
    }

    private static ShardStoreClient Connect(LiveCluster cluster) => ShardStoreClient.Create(
        new ClientOptions { Endpoints = cluster.Endpoints, Deadline = s_patience, AttemptsMax = 100 });

    private static async Task SplitAndKillAsync(LiveCluster cluster)
    {
        await Ctl.RunAsync(cluster.AdminPorts[0], "split", "1", "--at", "8192", "--watch");
        for (var node = 0; node < cluster.Count; node++)
            await cluster.KillAsync(node);
        for (var node = 0; node < cluster.Count; node++)
            cluster.Start(node);
        await cluster.WaitReadyAsync();
    }

    private static async Task<List<string>> ConsumeAsync(ListKey queue)
    {
        List<string> jobs = [];
        while ($"{(await queue.WaitAndPopAsync(3 * s_patience)).EnsureDone()}" is var job and not ("end" or ""))
            jobs.Add(job);
        return jobs;
    }

    private static async Task FillAsync(ShardStoreClient client, string name, int count)
    {
        KvBytes[] elements = [.. Enumerable.Range(0, count).Select(i => $"{i}".PadRight(200, '.'))];
        var (hash, stream) = (client.Hash($"{name}:hash"), client.Stream($"{name}:stream"));
        (await hash.SetManyAsync(elements.Select(each => KeyValuePair.Create(each, each)).Append(new("f", "1"))))
            .EnsureDone();
        (await hash.ExpireAsync("f", TimeSpan.FromDays(1))).EnsureDone();
        (await client.Set($"{name}:set").AddAsync(elements)).EnsureDone();
        (await client.List($"{name}:list").PushAsync(elements)).EnsureDone();
        (await client.ExpireAsync($"{name}:list", TimeSpan.FromDays(1))).EnsureDone();
        (await client.SortedSet($"{name}:zset").AddAsync(elements.Select((each, i) => new ScoredMember(each, i / 7.0))))
            .EnsureDone();
        await Task.WhenAll(elements.Select(async each => (await stream.AddAsync([new("f", each)])).EnsureDone()));
        (await stream.Group("g").CreateAsync()).EnsureDone();
        (await stream.Group("g").WaitAndReadAsync("c", s_patience, count / 2)).EnsureDone();
        (await client.Json($"{name}:json").SetAsync("$", $"[\"{string.Join("\",\"", elements)}\"]")).EnsureDone();
        (await client.BloomFilter($"{name}:filter").CreateAsync(0.01, 150 * count)).EnsureDone();
        (await client.BloomFilter($"{name}:filter").AddManyAsync(elements)).EnsureDone();
    }

    private static async Task<string> ContentAsync(ShardStoreClient client)
    {
        string[] reads =
        [
            "hgetall hash", "hpexpiretime hash fields 1 f", "smembers set", "lrange list 0 -1", "pexpiretime list",
            "zrange zset 0 -1 withscores", "xrange stream - +", "xpending stream g", "json.get json",
            "bf.debug filter", "bf.scandump filter 1",
        ];
        var replies = await Task.WhenAll(
            from size in s_sizes
            from words in reads.Select(read => read.Split(' '))
            select client.ExecuteAsync(new RawCommand
            {
                Name = words[0],
                Arguments = [$"{size.Name}:{words[1]}", .. words[2..]],
                Kind = RawCommandKind.Read,
            }).AsTask());
        return string.Join('\n', replies.Select(Show));
    }

    private static string Show(RespReply reply) => reply.Text + string.Join(' ', reply.Items.ToArray().Select(Show));
}
