using System.Text;
using ShardStore.Client;
using ShardStore.Cluster.Tests.Standalone;
using ShardStore.Engine;
using ShardStore.Resp;
using ShardStore.Tests;
using ShardStore.Tests.Redis;

namespace ShardStore.Cluster.Tests.Changes;

/// <summary>Keeps a copy that takes a value from the stream where that has one, and otherwise reads the key. All keys
/// are copied before the commands run, so a change that is not captured leaves an old value.</summary>
[Collection(nameof(ChangeCollection))]
[Trait("Category", Categories.Slow)]
public sealed class EveryChangeTests(StandaloneNodes nodes) : ChangeScene(nodes)
{
    private const string Alone = "alone";
    private const string InScript = "in a script";
    private const string AcrossShards = "across shards";

    private readonly SortedDictionary<string, string> _copy = [];
    private string _lastId = "0";

    [Theory]
    [InlineData(Alone)]
    [InlineData(InScript)]
    [InlineData(AcrossShards)]
    public async Task A_copy_equals_the_database_after_every_write_command(string way)
    {
        await CreateAsync("c", "--values");
        var calls = ShardCommands.Table.WithSubcommands.Where(spec => MayRun(spec, way))
            .Select(CommandSamples.ValidCall).ToArray();
        Assert.True(calls.Length > 100, $"{calls.Length} commands");
        string KeyOf(int call, string word) => way == AcrossShards ? $"{call}{word}" : $"{{{call}}}{word}";
        foreach (var (i, call) in calls.Index())
        {
            foreach (var creating in call.Select(word => CommandSamples.Creating(word, KeyOf(i, word), "10")))
                Call(creating ?? ["ping"]);
        }
        await FollowAsync();

        foreach (var (i, call) in calls.Index())
        {
            var keys = call.Where(CommandSamples.IsKey).Select(word => KeyOf(i, word));
            Run(way, [.. call.Select(word => CommandSamples.IsKey(word) ? KeyOf(i, word) : word)], [.. keys]);
        }
        await FollowAsync();

        SortedDictionary<string, string> stored = [];
        await foreach (var key in Client.ScanAsync())
            stored[$"{key}"] = await DescribeAsync($"{key}");
        stored.Remove("changes:c");
        Assert.Equal(stored.Select(pair => $"{pair}"), _copy.Select(pair => $"{pair}"));
    }

    private static bool MayRun(CommandSpec spec, string way) =>
        spec is { IsListed: true, IsWrite: true, Scope: CommandScope.Shard, InnerAt: 0 }
        && (way == Alone || !(spec.Has(CommandFlags.NoScript | CommandFlags.NoMulti) || spec.Name == "shardstore.cas"));

    private static string TextOf(RespReply reply) => reply.Items.IsEmpty
        ? Encoding.Latin1.GetString(reply.Bytes.Span) : string.Join(' ', reply.Items.ToArray().Select(TextOf));

    private void Run(string way, string[] words, string[] keys)
    {
        if (way == AcrossShards)
            Plain.Pipeline("multi", "incr one", "incr other");
        var reply = Call(
            way == InScript ? ["eval", "return redis.call(unpack(ARGV))", $"{keys.Length}", .. keys, .. words] : words);
        reply = way == AcrossShards ? Plain.Call("exec") : reply;
        Assert.False(reply.StartsWith('-') || reply.Contains("-ERR"), $"{string.Join(' ', words)}: {reply}");
    }

    private async Task FollowAsync()
    {
        await RelayedAsync();
        foreach (var entry in await Client.Stream("changes:c").GetRangeAsync($"({_lastId}"))
        {
            var change = entry.Fields.ToDictionary(
                each => $"{each.Key}", each => Encoding.Latin1.GetString(each.Value.Span));
            (_lastId, var key) = (entry.Id, change["key"]);
            if (change["op"] != "write")
            {
                Assert.True(_copy.Remove(key), key);
                continue;
            }
            var fields = change.Where(each => each.Key.StartsWith("field:"))
                .Select(each => $"{each.Key[6..]} {each.Value}");
            _copy[key] = $"{change["expires"]} " + (change["type"] == "hash" ? string.Join(' ', fields)
                : change.GetValueOrDefault("value") ?? TextOf(await ReadAsync("dump", key)));
        }
    }

    private async Task<string> DescribeAsync(string key)
    {
        var command = (await ReadAsync("type", key)).Text switch
        {
            "string" => "get",
            "hash" => "hgetall",
            "ReJSON-RL" => "json.get",
            _ => "dump",
        };
        return $"{Math.Max(0, (await ReadAsync("pexpiretime", key)).Integer)} {TextOf(await ReadAsync(command, key))}";
    }

    private ValueTask<RespReply> ReadAsync(string command, string key) =>
        Client.ExecuteAsync(new() { Name = command, Arguments = [key], Kind = RawCommandKind.Read });

    private string Call(string[] words) => Plain.Call(Array.ConvertAll(
        words, word => word == "PAYLOAD" ? DumpFormat.OfString("10"u8).ToArray() : Encoding.Latin1.GetBytes(word)));
}
