using System.Text.RegularExpressions;
using ShardStore.Tests;
using ShardStore.Tests.Redis;
using static ShardStore.Node.Tests.Eviction.CacheNodes;

namespace ShardStore.Node.Tests.Eviction;

/// <summary>What a tool sees on the standalone port, whichever node leads the keys.</summary>
[Trait("Category", Categories.Slow)]
public sealed class ObservedClusterTests
{
    private static readonly string[] s_keys = [.. Enumerable.Range(0, 8).Select(i => $"k{i}")];

    [Fact]
    public async Task Tools_see_the_use_of_keys_the_calls_of_scripts_and_waiting_consumers()
    {
        await using var nodes = await StartAsync(count: 2, shards: 4);
        using var client = await ConnectAsync(nodes.All[0]);
        using var other = await ConnectAsync(nodes.All[1]);
        await SeeIdleTimesAsync(client);
        await nodes.CountUsesAsync(client);
        SeeFrequencies(client);
        await SeeWaitingConsumersAsync(client, other, nodes);
        await SeeScriptsAsync(client, other, nodes);
    }

    private static async Task SeeIdleTimesAsync(RespClient client)
    {
        client.Pipeline(s_keys.Select(key => $"set {key} 1"));
        Assert.StartsWith("-ERR An LFU maxmemory policy is not selected", client.Call("object freq k0"));
        await Waiting.UntilAsync(() => s_keys.All(key => Idle(key) >= 1), Deadline, () => "the keys are not idle");
        foreach (var key in s_keys)
        {
            await Waiting.UntilAsync(
                () => client.Call($"get {key}") == "\"1\"" && Idle(key) == 0, Deadline, () => "a read is not seen");
        }

        long Idle(string key) => long.Parse(client.Call($"object idletime {key}")[1..], provider: null);
    }

    private static void SeeFrequencies(RespClient client)
    {
        client.Pipeline(s_keys.Select(key => $"del {key}").Concat(s_keys.Select(key => $"set {key} 1")));
        client.Pipeline(Enumerable.Repeat("get k3", 50));
        string[] queries = [.. s_keys.Select(key => $"object freq {key}"), "object freq none"];
        var counts = client.Pipeline(queries);
        Assert.Equal(counts[3], counts[..^1].MaxBy(count => long.Parse(count[1..], provider: null)));
        Assert.NotEqual(counts[2], counts[3]);
        Assert.Equal($"[{string.Join(", ", counts)}]", client.Pipeline(["multi", .. queries, "exec"])[^1]);
        Assert.Equal(counts[3], client.Call("eval \"return redis.call('object', 'freq', KEYS[1])\" 1 k3"));
        Assert.StartsWith("-ERR An LFU maxmemory policy is selected", client.Call("object idletime k0"));
    }

    /// <summary>Only the first attempt of each call writes, or the two would wake each other forever.</summary>
    private static async Task SeeWaitingConsumersAsync(RespClient client, RespClient other, CacheNodes nodes)
    {
        using var observer = await ConnectAsync(nodes.All[0]);
        observer.Call("xgroup create s g 0 mkstream");
        client.SendRaw("xreadgroup group g a count 1 block 0 streams s >\r\n");
        other.SendRaw("xreadgroup group g b count 1 block 0 streams s >\r\n");
        const string waiting = @"""pending"", :0, ""idle"", :([3-9]\d\d|\d{4,}), ""inactive"", :-1";
        await Waiting.UntilAsync(
            () => Regex.Count(observer.Call("xinfo consumers s g"), waiting) == 2, Deadline, () => "no consumers wait");
        observer.Pipeline("xadd s 1 f v", "xadd s 2 f v");
        Assert.All([client.Read(), other.Read()], reply => Assert.StartsWith("[[\"s\", [[", reply));
    }

    /// <summary>The second script is abandoned by its shard, and runs again across shards.</summary>
    private static async Task SeeScriptsAsync(RespClient client, RespClient monitor, CacheNodes nodes)
    {
        const string guarded = "if redis.call('info'):find('role:master') then return redis.call('wait', 1, 0) end";
        Assert.All(s_keys, key => Assert.Equal(":1", client.Call($"eval \"{guarded}\" 1 {key}")));
        Assert.Equal("\"8.0.5\"", client.Call("eval \"return redis.REDIS_VERSION\" 0"));
        Assert.Equal("+OK", monitor.Call("monitor"));
        await Waiting.UntilAsync(
            () => nodes.All[0].Resp.State.Monitors.IsWatched, Deadline, () => "the monitor is not announced");
        client.Pipeline(s_keys.Select(key => $"eval \"redis.call('incr', KEYS[1])\" 1 {key}"));
        client.Pipeline("eval \"for i = 0, 7 do redis.call('decr', 'k' .. i) end\" 1 k0", "echo last");
        List<string> calls = [];
        while (monitor.Read() is var line && !line.EndsWith("\"last\"", StringComparison.Ordinal))
            calls.AddRange(line.Split("[0 lua] ").Skip(1));
        string[] commands = ["decr", "incr"];
        Assert.Equal(
            commands.SelectMany(command => s_keys.Select(key => $"\"{command}\" \"{key}\"")),
            calls.Order(StringComparer.Ordinal));
    }
}
