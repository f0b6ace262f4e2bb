using System.Text;
using ShardStore.Cluster.Tests.Support;
using ShardStore.Engine;
using ShardStore.Tests;
using ShardStore.Tests.Redis;
using static ShardStore.Cluster.Tests.Memory.SmallHeapNodes;

namespace ShardStore.Cluster.Tests.Memory;

/// <summary>Sends each write command of the command table, in the form that <see cref="CommandSamples"/> gives it, with
/// the largest arguments. Those that use what their keys hold are then sent to the largest keys.</summary>
[Collection(MeasuringCollection.Name)]
[Trait("Category", Categories.Processes)]
public sealed class LargestWritesTests
{
    /// <summary>A pop of this many elements of 1 MiB is just within the limit.</summary>
    private const int Elements = 63;

    private const int JsonPathBytesMax = 64 << 10;

    private static readonly string s_largest = new('v', ShardCommands.ElementBytesMax - (256 << 10));

    private readonly Dictionary<string, long> _sizes = [];
    private RespClient _client = null!;
    private int _calls;

    [Fact]
    public async Task Nodes_with_a_heap_of_1_GiB_survive_the_largest_form_of_every_write_and_a_restart()
    {
        await using var cluster = await StartAsync();
        using (_client = await ConnectAsync(cluster))
        {
            var writes = ShardCommands.Table.WithSubcommands.Where(spec => spec is { IsWrite: true, IsListed: true })
                .OrderBy(spec => spec.Scope != CommandScope.Node).ToList();
            Assert.InRange(writes.Count, 100, CommandTable.OrdinalMax);
            var enlarged = writes.Count(spec => SendLargestArguments(CommandSamples.ValidCall(spec)));
            Assert.InRange(enlarged, 30, writes.Count);
            var longReplies = writes.Where(UsesStoredData)
                .Count(spec => SendToLargestKeys(CommandSamples.ValidCall(spec)) > Elements * MiB);
            Assert.InRange(longReplies, 15, writes.Count);
            SendExpandingWrites();
            Assert.Equal("+OK", _client.Call("set {t}last 1"));
        }
        await CrashAndRestartAsync(cluster);
        await ExpectEqualReplicasAsync(cluster, "{t}last");
        using var client = await ConnectAsync(cluster, node: 1);
        Assert.Equal("\"1\"", client.Call("get {t}last"));
    }

    private static bool UsesStoredData(CommandSpec spec) => spec.Has(CommandFlags.Rewrites) || spec.Group == "stream"
        || spec.Keys.Any(key => key.Needs.HasFlag(KeyPermissions.Read) || key.NeedsOf is not null);

    /// <summary>A payload of less than 1 MiB that unpacks to a string of about that many bytes.</summary>
    private static string Compressed(int bytes)
    {
        const int bytesPerCopy = 264;
        var (payload, copies) = (new RdbWriter(), bytes / bytesPerCopy);
        payload.WriteRaw([(byte)RdbType.String, RdbWriter.Compressed]);
        payload.WriteLength(2 + (3 * (ulong)copies));
        payload.WriteLength(1 + (bytesPerCopy * (ulong)copies));
        payload.WriteRaw([0, (byte)'a']);
        for (var i = 0; i < copies; i++)
            payload.WriteRaw([0xE0, 0xFF, 0]);
        return Encoding.Latin1.GetString(DumpFormat.Finish(payload, DumpFormat.Redis70));
    }

    private static string Payload(string value) =>
        Encoding.Latin1.GetString(DumpFormat.OfString(Encoding.Latin1.GetBytes(value)));

    /// <summary>Uses the longest key names, and the longest value for the last argument that accepts any text. Returns
    /// false if there is no such argument.</summary>
    private bool SendLargestArguments(string[] sample)
    {
        for (var at = sample.Length - 1; at > 0; at--)
        {
            if (CommandSamples.IsKey(sample[at]) || SendToNewKeys(sample, at, "text").StartsWith('-'))
                continue;
            var largest = sample[at].StartsWith('$') ? s_largest[..JsonPathBytesMax] : s_largest;
            Assert.NotEqual('-', SendToNewKeys(sample, at, largest)[0]);
            return true;
        }
        Assert.NotEqual('-', SendToNewKeys(sample, at: 0, sample[0])[0]);
        return false;
    }

    private string SendToNewKeys(string[] sample, int at, string text)
    {
        var keys = sample.Where(CommandSamples.IsKey).Distinct()
            .ToDictionary(word => word, word => $"{{t}}{word}".PadRight(ShardCommands.KeyBytesMax, 'k'));
        foreach (var (word, key) in keys)
        {
            if (CommandSamples.Creating(word, key, "10") is { } creating)
                Send(creating);
        }
        var reply = Send(sample.Select((word, i) => word == "PAYLOAD" ? Payload(i == at ? text : "10")
            : i == at ? text : word == "CLIENT" ? $"{++_calls}" : keys.GetValueOrDefault(word, word)));
        Send(["del", "{t}none", .. keys.Values]);
        return reply;
    }

    /// <summary>Asks for all elements. Returns the length of the reply.</summary>
    private int SendToLargestKeys(string[] sample)
    {
        foreach (var word in sample.Where(CommandSamples.IsKey).Distinct())
            Restore(word);
        string[] words = sample[0] switch
        {
            "lpop" or "rpop" or "spop" or "zpopmin" or "zpopmax" => [.. sample[..2], "1000000"],
            "sort" => ["sort", "Q", "by", "nosort"],
            "georadius" => sample[..^2],
            "xclaim" => [.. sample[..4], "0", .. Enumerable.Range(1, Elements).Select(id => $"1-{id}")],
            _ => [.. sample.Select((word, i) => i > 0 && sample[i - 1] == "count" ? "1000000" : word)],
        };
        return Send(words.Select(word => CommandSamples.IsKey(word) ? "{t}" + word : word)).Length;
    }

    /// <summary>Copies the key from its template, unless the earlier commands have left it about as it was.</summary>
    private void Restore(string word)
    {
        var (key, template) = ("{t}" + word, "{t}template:" + word);
        if (word == "N")
        {
            Send(["del", key]);
            return;
        }
        if (!_sizes.TryGetValue(word, out var size))
        {
            Create(word, template);
            _sizes[word] = size = SizeOf(template);
        }
        if (SizeOf(key) < size - (MiB / 2))
            Assert.Equal(":1", Send(["copy", template, key, "replace"]));
    }

    private void Create(string word, string key)
    {
        Send(CommandSamples.Creating(word, key, "10")!);
        if (word is "K" or "L")
            Assert.Equal($":{WriteBytesMax}", Send(["setrange", key, $"{WriteBytesMax - 1}", "x"]));
        for (var i = 0; word == "H" && i < Elements; i++)
            Fill(_client, $"hset {key} f{i}", count: 1);
        if (word is "S" or "Q" or "Z" or "X")
        {
            var command = word switch { "S" => "sadd @", "Q" => "rpush @", "Z" => "zadd @ 2", _ => "xadd @ 1-* f" };
            Fill(_client, command.Replace("@", key, StringComparison.Ordinal), Elements);
        }
        if (word == "X")
            Send($"xreadgroup group 1 c streams {key} >".Split(' '));
    }

    /// <summary>These are small on the wire, and need far more memory than their arguments.</summary>
    private void SendExpandingWrites()
    {
        Assert.Equal(":0", Send(["setbit", "{t}bits", $"{(8L * WriteBytesMax) - 1}", "1"]));
        Assert.Equal(":0", Send(["setbit", "{t}bits", $"{uint.MaxValue}", "1"]));
        Assert.Equal("[:0]", Send(["bitfield", "{t}bits", "set", "i64", "#60000000", "1"]));
        foreach (var line in (string[])["getdel @", "bitop not {t}new @", "pfadd @ 1", "set @ v get"])
            Assert.StartsWith(TooLarge, Send(line.Replace("@", "{t}bits", StringComparison.Ordinal).Split(' ')));
        foreach (var read in (string[])["get", "dump", "digest"])
            Assert.StartsWith("-", Send([read, "{t}bits"]));
        Assert.StartsWith(TooLarge, Send(["setrange", "{t}new", $"{500 * MiB}", "x"]));
        Assert.StartsWith("-ERR string exceeds", Send(["append", "{t}bits", "x"]));
        Assert.Equal("+OK", Send(["restore", "{t}unpacked", "0", Compressed(WriteBytesMax - 1)]));
        Assert.StartsWith(TooLarge, Send(["restore", "{t}new", "0", Compressed(500 * MiB)]));
        var keys = Enumerable.Repeat("{t}new", 1_000_000).ToArray();
        Assert.Equal("nil", Send(["lmpop", $"{keys.Length}", .. keys, "left"]));
        Assert.StartsWith(TooLarge, Send(["sunionstore", "{t}new", .. keys]));
        Assert.Equal(":1000000", Send(["rpush", "{t}many", .. keys]));
        Send(["sadd", "{t}one", s_largest]);
        Assert.StartsWith(TooLarge, Send(["sunionstore", "{t}new", .. Enumerable.Repeat("{t}one", 100)]));
        Assert.Equal(":1", Send(["eval", "return redis.call('rpush', KEYS[1], ARGV[1])", "1", "{t}new", s_largest]));
    }

    private long SizeOf(string key) => Send(["memory", "usage", key]) is [':', .. var bytes] ? long.Parse(bytes) : 0;

    private string Send(IEnumerable<string> command)
    {
        string[] words = [.. command];
        var reply = Call(_client, words);
        var start = Shorten(reply);
        Assert.False(
            start == "closed" || start.StartsWith("-SHARDSTORE.", StringComparison.Ordinal)
            || start.StartsWith("-CLUSTERDOWN", StringComparison.Ordinal)
            || start.StartsWith("-ERR internal", StringComparison.Ordinal), $"{words[0]} returned {start}");
        return reply;
    }
}
