using System.Collections.Concurrent;
using System.Text;
using System.Text.RegularExpressions;
using ShardStore.Engine;
using ShardStore.Node.Interfaces.Server.Commands;
using ShardStore.Resp;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;

namespace ShardStore.Cluster.Tests.Commands;

/// <summary>Sends every row of the command table, with valid and invalid arguments, to real nodes by every route that a
/// request can take. Each call must get a well-formed reply, and no handler may throw.</summary>
public sealed class EveryCommandTests : IAsyncLifetime
{
    private const StringComparison Ordinal = StringComparison.Ordinal;
    private const string EndMarker = "end-of-call";
    private const string Number = "10";

    /// <summary>More than a loop reads by itself, so that the value is read in the background.</summary>
    private const int LargeBytes = 300_000;

    /// <summary>Three times the memory of the store, which pushes older records to disk.</summary>
    private const int FillerBytes = 12 << 20;

    /// <summary>Each invalid call takes every route in the long tests, and a third of them otherwise.</summary>
    private static readonly int s_invalidCallStride = LongTests.Unasked is null ? 1 : 3;

    private static readonly Route s_leased = new("leased");
    private static readonly Route s_onDisk = new("on-disk");
    private static readonly Route s_large = new("large");
    private static readonly Route s_followerOnDisk = new("follower-on-disk", "readonly") { IsFollower = true };

    private static readonly Route[] s_routes =
    [
        s_onDisk, s_followerOnDisk, s_leased, s_large,
        // A connection with a read in flight leaves the next one to the shard's loop; with a write, to the log.
        new("loop", "dbsize"), new("log", "set other 1"),
        new("follower", "readonly") { IsFollower = true },
        new("redirected") { IsFollower = true },
        new("resp3", "hello 3"),
        new("multi", "multi"), new("multi-write", "multi", "set other 1"),
    ];

    /// <summary>These fail here, because the routes share the stored code and flush it. See <see cref="ScriptTests"/>.
    /// </summary>
    private static readonly string[] s_needCode =
    [
        "evalsha", "evalsha_ro", "fcall", "fcall_ro", "script|kill", "function|kill", "function|load",
        "function|delete", "function|restore",
    ];

    private LiveCluster _cluster = null!;
    private int _leader;
    private int _lastClient;
    private string _payload = "";
    private string _nodeId = "";

    /// <summary>One shard, so that commands that cover a whole node are allowed in a transaction. The long
    /// election timeout keeps its leader in place on a busy machine.</summary>
    public async ValueTask InitializeAsync() => _cluster = await LiveCluster.StartAsync(
        new ClusterShape { Shards = 1, MemoryMb = 16, More = ["--election-ms", "10000"] });

    public ValueTask DisposeAsync() => _cluster?.DisposeAsync() ?? ValueTask.CompletedTask;

    [Fact]
    public async Task Every_command_is_answered_on_every_route_and_no_handler_throws()
    {
        Call[] calls =
        [
            .. from spec in AllCommands.Table.WithSubcommands
               from route in s_routes
               where spec.Scope != CommandScope.Connection || route.IsMulti || route.Name is "leased" or "resp3"
               from call in CallsOf(spec, route)
               select call,
        ];
        await PrepareAsync(calls);
        var expected = new ConcurrentDictionary<string, string>();
        // The flushes come last, because they delete the keys of the other calls.
        foreach (var phase in calls.GroupBy(call => call.Spec.Name.StartsWith("flush", Ordinal)).OrderBy(g => g.Key))
            await RunAsync(phase, expected);
        for (var node = 0; node < _cluster.Count; node++)
        {
            using var client = await _cluster.ConnectAsync(node);
            Assert.Contains("total_internal_errors:0\r\n", client.Call("info stats"), Ordinal);
        }
        Assert.DoesNotContain("internal error", _cluster.Errors(), Ordinal);
    }

    /// <summary>The routes run side by side, so that their writes share log syncs.</summary>
    private async Task RunAsync(IEnumerable<Call> calls, ConcurrentDictionary<string, string> expected) =>
        await Task.WhenAll(calls.GroupBy(call => call.Route).Select(async route =>
        {
            var node = route.Key.IsFollower ? (_leader + 1) % _cluster.Count : _leader;
            using var shared = await _cluster.ConnectAsync(node);
            // RESET does not undo these two.
            foreach (var row in route.GroupBy(call => call.Words[0] is "quit" or "shardstore.standalone" ? call : null))
            {
                using var own = row.Key is null ? null : await _cluster.ConnectAsync(node);
                await Task.Factory.StartNew(
                    () => Assert.All(
                        row.Select(call => (Call: call, Reply: Send(own ?? shared, call))),
                        sent => Check(sent.Call, sent.Reply, expected)),
                    CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            }
        }));

    /// <summary>A write brings a record back into memory, so every call on disk has keys of its own.</summary>
    private static IEnumerable<Call> CallsOf(CommandSpec spec, Route route) => CommandSamples.InvalidCalls(spec)
        .Where(_ => route.Name is not ("redirected" or "resp3"))
        .Where((_, index) => (index + Array.IndexOf(s_routes, route)) % s_invalidCallStride == 0)
        .Prepend(CommandSamples.ValidCall(spec))
        .Select((words, index) => new Call(spec, route, words, IsValid: index == 0)
        {
            KeyPrefix = $"{route.Name}:{spec.Name}:{(route == s_onDisk ? index : 0)}:",
        });

    private static void Check(Call call, string reply, ConcurrentDictionary<string, string> expected)
    {
        var (spec, route) = (call.Spec, call.Route);
        var what = $"'{string.Join(' ', call.Words)}' by route {route.Name}: {reply[..Math.Min(300, reply.Length)]}";
        string[] faults = ["internal error", "CLUSTERDOWN", "SHARDSTORE.UNKNOWN"];
        Assert.False(faults.Any(fault => reply.Contains(fault, Ordinal)) && spec.Name != "info", what);
        if (!call.IsValid || route == s_large || (route.IsMulti && spec.Has(CommandFlags.NotQueued)))
            return;
        // The routes run side by side.
        if (spec.Name is "save" or "bgsave" && reply.Contains("save already in progress", Ordinal))
            return;
        if (route.IsFollower && spec.Scope == CommandScope.Shard && spec.Keys.Length > 0
            && (spec.IsWrite || spec.IsScript || route.Before.Length == 0) && !spec.Has(CommandFlags.Internal))
        {
            Assert.True(reply.StartsWith("-MOVED ", Ordinal), what);
            return;
        }
        var isRefused = !spec.IsListed || spec.Name is "exec" or "discard" or "client|caching" or "sync" or "swapdb"
            || spec.Name is "object|freq" or "latency|graph"
            || (route.IsMulti && (spec.Has(CommandFlags.NoMulti) || spec.Name is "acl|setuser" or "acl|deluser"))
            || s_needCode.Contains(spec.Name) || (route.IsMulti && spec.Name == "script|flush")
            || (route.IsFollower && spec.InnerAt > 0);
        var result = route.IsMulti && reply.StartsWith('[')
            ? reply[(route.Before.Length == 1 ? "[" : "[+OK, ").Length..^1] : reply;
        Assert.True(isRefused == result.StartsWith('-'), what);
        // Versions and hashes differ from call to call, and RESP3 has types of its own.
        if (!isRefused && spec.Scope == CommandScope.Shard && route.Name != "resp3"
            && !spec.Name.StartsWith("shardstore.", Ordinal) && spec.Name is not ("memory|usage" or "object|idletime"))
        {
            // Each route has its own keys, which were created at different times.
            result = Regex.Replace(result.Replace(call.KeyPrefix, "", Ordinal), @"(?<=(time|idle|ctive)"", :)\d+", "");
            expected.TryAdd(spec.Name, result);
            Assert.True(expected[spec.Name] == result, $"{what}; expected {expected[spec.Name]}");
        }
    }

    private static byte[] Encode(IEnumerable<string> words)
    {
        var arguments = new RespArguments();
        foreach (var word in words)
            arguments.Add(Encoding.Latin1.GetBytes(word));
        return RespClient.Encode(arguments);
    }

    private async Task PrepareAsync(Call[] calls)
    {
        for (; _leader < _cluster.Count - 1; _leader++)
        {
            using var candidate = await _cluster.ConnectAsync(_leader);
            if (candidate.Call("set other 1") == "+OK")
                break;
        }
        using var client = await _cluster.ConnectAsync(_leader);
        Assert.Equal("+OK", client.Call("set other 1"));
        await Waiting.UntilAsync(
            () => client.Call("restore-asking other 0 x").StartsWith("-BUSYKEY", Ordinal),
            LiveCluster.ReadyTimeout, () => "the nodes have not all reported the current command level");
        _payload = client.Call("dump other")[1..^1];
        _nodeId = client.Call("cluster myid")[1..^1];
        var keys = calls.SelectMany(call => call.Words.Where(word => word != "N" && CommandSamples.IsKey(word))
            .Select(word => (call.Route, Word: word, Key: call.KeyPrefix + word))).Distinct().ToLookup(
                pair => pair.Route == s_onDisk || pair.Route == s_followerOnDisk || pair.Route == s_large);
        var (large, filler) = (new string('1', LargeBytes), new string('f', 100_000));
        Store(client, keys[true].Select(pair => (pair.Word, pair.Key, pair.Route == s_large ? large : Number)));
        Store(client, Enumerable.Range(0, FillerBytes / filler.Length).Select(i => ("K", $"filler:{i}", filler)));
        Store(client, keys[false].Select(pair => (pair.Word, pair.Key, Number)));
    }

    private static void Store(RespClient client, IEnumerable<(string Word, string Key, string Value)> keys)
    {
        foreach (var batch in keys.Chunk(20))
        {
            client.SendRaw([.. batch.SelectMany(k => Encode(CommandSamples.Creating(k.Word, k.Key, k.Value)!))]);
            Assert.All(batch, _ => Assert.Contains(client.Read(), (string[])["+OK", ":1"]));
        }
    }

    /// <summary>Returns the last reply before the connection is reset for the next call. A malformed reply swallows the
    /// end marker, and the read then times out.</summary>
    private string Send(RespClient client, Call call)
    {
        var words = call.Words.Select(word => word switch
        {
            _ when CommandSamples.IsKey(word) => call.KeyPrefix + word,
            "PAYLOAD" => _payload,
            "CLIENT" => $"{Interlocked.Increment(ref _lastClient)}",
            "NODE" => _nodeId,
            _ => word,
        });
        string[] after = [.. call.Route.IsMulti ? ["exec"] : Array.Empty<string>(), "reset", $"echo {EndMarker}"];
        var before = call.Route.Before.SelectMany(RespClient.Encode);
        client.SendRaw([.. before, .. Encode(words), .. after.SelectMany(RespClient.Encode)]);
        var replies = new List<string>();
        try
        {
            while (client.Read() is var reply && reply != $"\"{EndMarker}\"")
            {
                if (reply == "closed")
                    return call.Words[0] == "quit" ? replies[^1] : throw new IOException("the connection was closed");
                replies.Add(reply);
            }
        }
        catch (IOException failure)
        {
            Assert.Fail($"'{string.Join(' ', call.Words)}' by route {call.Route.Name}: {failure.Message}\n"
                + _cluster.Errors());
        }
        return replies[^2];
    }

    private sealed record Route(string Name, params string[] Before)
    {
        public bool IsFollower { get; init; }
        public bool IsMulti => Before is ["multi", ..];
    }

    private sealed record Call(CommandSpec Spec, Route Route, string[] Words, bool IsValid)
    {
        public required string KeyPrefix { get; init; }
    }
}
