using System.Globalization;
using System.Text;
using ShardStore.Node.Hosting;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Tests.Admin;
using ShardStore.Resp;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;

namespace ShardStore.Node.Tests.Loops;

/// <summary>A whole node whose shards are on several threads.</summary>
public sealed class SeveralLoopsTests : IAsyncLifetime
{
    private const int Shards = 12;
    private const int Keys = 500;
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);
    private readonly NodeFailures _failures = new();
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("shardstore-loops-");
    private NodeRuntime? _node;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _directory.Delete(recursive: true);
        _failures.Dispose();
    }

    [Fact]
    public async Task A_node_keeps_all_data_when_it_comes_back_with_another_number_of_loops()
    {
        await StartAsync(loops: 3);
        using (var client = await ConnectAsync())
        {
            client.SendRaw(Batch(key => $"set key-{key} {key}"));
            Assert.All(Enumerable.Range(0, Keys), _ => Assert.Equal("+OK", client.Read()));
        }
        foreach (var loops in new[] { 1, 5, 2 })
        {
            await StopAsync();
            await StartAsync(loops);
            Assert.Equal(Shards, _node!.Core.Routing.LedShards.Length);
            using var client = await ConnectAsync();
            Safety.Reply($":{Keys}", client.Call("dbsize"), "the number of keys after a restart");
            client.SendRaw(Batch(key => $"incr key-{key}"));
            client.SendRaw(Batch(key => $"decr key-{key}"));
            Assert.All(Enumerable.Range(0, Keys), key => Safety.Reply($":{key + 1}", client.Read(), "a counter"));
            Assert.All(Enumerable.Range(0, Keys), key => Safety.Reply($":{key}", client.Read(), "a counter"));
        }
    }

    [Fact]
    public async Task A_pipeline_over_the_shards_of_all_loops_is_answered_in_its_order()
    {
        await StartAsync(loops: 4);
        Assert.Equal(4, Enumerable.Range(0, Keys).Select(key => LoopOf($"key-{key}")).Distinct().Count());
        using var client = await ConnectAsync();
        var expected = new List<string>();
        var sent = new List<byte>();
        for (var key = 0; key < Keys; key++)
        {
            Send($"set key-{key} {key}", "+OK");
            Send($"append key-{key} x", $":{Text(key).Length + 1}");
            // Of another loop, most often; written some commands ago, so a read that overtakes would find nothing.
            Send($"get key-{key / 2}", $"\"{key / 2}x\"");
            Send("ping", "+PONG");
        }
        Send("dbsize", $":{Keys}");
        Send("flushall", "+OK");
        Send("exists key-7", ":0");
        Send("dbsize", ":0");
        client.SendRaw([.. sent]);
        Assert.All(expected, reply => Safety.Reply(reply, client.Read(), "a reply in a pipeline"));

        void Send(string command, string reply)
        {
            sent.AddRange(RespClient.Encode(command));
            expected.Add(reply);
        }
    }

    [Fact]
    public async Task Figures_are_of_all_loops_together()
    {
        await StartAsync(loops: 3);
        using var client = await ConnectAsync();
        client.SendRaw(Batch(key => $"set key-{key} {key}"));
        Assert.All(Enumerable.Range(0, Keys), _ => Assert.Equal("+OK", client.Read()));
        await using var bench = AdminBench.Of(_node!.Admin!);
        var (status, metrics) = await bench.TextAsync("/metrics");
        Assert.Equal(200, status);
        var lines = metrics.Split('\n');
        Assert.Contains($"shardstore_groups{{role=\"leader\"}} {Shards + 1}", lines);
        var written = lines.Where(line => line.StartsWith("shardstore_shard_writes_total{", StringComparison.Ordinal))
            .Select(line => int.Parse(line.Split(' ')[1], CultureInfo.InvariantCulture)).ToArray();
        Assert.Equal((Shards, Keys), (written.Length, written.Sum()));
        Assert.Contains($"shardstore_request_duration_seconds_count {Keys}", lines);
    }

    [Fact]
    public async Task Keys_expire_while_their_shard_is_never_idle()
    {
        await StartAsync(loops: 1);
        using var listener = await ConnectAsync();
        using var writer = await ConnectAsync();
        Assert.Equal("+OK", writer.Call("config set notify-keyspace-events Ex"));
        listener.Call("subscribe __keyevent@0__:expired");
        Assert.Equal("+OK", writer.Call("set {a}job 1 px 100"));
        var writes = Enumerable.Range(0, Keys).SelectMany(key => RespClient.Encode($"set {{a}}{key} {key}")).ToArray();
        using var deadline = new CancellationTokenSource(Deadline);
        // The next ones are there before the last are answered.
        writer.SendRaw(writes);
        while (listener.Socket.Available == 0)
        {
            deadline.Token.ThrowIfCancellationRequested();
            writer.SendRaw(writes);
            Assert.All(Enumerable.Range(0, Keys), _ => Assert.Equal("+OK", writer.Read()));
        }
        Assert.Equal("[\"message\", \"__keyevent@0__:expired\", \"{a}job\"]", listener.Read());
    }

    /// <summary>A counter that falls looks like a restart, and rates over it are nonsense.</summary>
    [Fact]
    public async Task Counters_do_not_fall_when_shards_leave()
    {
        await StartAsync(loops: 2);
        using var client = await ConnectAsync();
        // One entry for each write, so that this shard has counted far more than its split adds.
        Assert.All(Enumerable.Range(0, Keys), key => Assert.Equal("+OK", client.Call($"set {{a}}{key} {key}")));
        await using var bench = AdminBench.Of(_node!.Admin!);
        string[] names = ["proposals_committed_total", "proposals_applied_total", "request_duration_seconds_count"];
        var before = await ValuesAsync(bench, names);
        Assert.All(before, value => Assert.NotEqual(0, value));
        using var api = new AdminApi([_node.Admin!.EndPoint.Port]);
        var parent = _node.Core.Routing.Map.ShardOfSlot(HashSlot.Of("a"u8))!.Id;
        await api.ReshardAsync(new("split", [parent]));
        var host = _node.Core.Hosts.Of((ulong)parent);
        await Waiting.UntilAsync(
            () => host.AskAsync(() => host.Group((ulong)parent) is null), Deadline, () => "the parent is still there");
        var after = await ValuesAsync(bench, names);
        Assert.All(names.Zip(before, after), row => Assert.True(row.Third >= row.Second, $"{row}"));
    }

    [Fact]
    public async Task A_pipeline_of_large_values_takes_no_more_memory_than_a_client_may_have()
    {
        const int mebibyte = 1 << 20;
        await StartAsync(loops: 1, clientMb: 16);
        using var client = await ConnectAsync();
        client.Call($"setrange big {mebibyte - 1} x");
        client.SendRaw([.. Enumerable.Range(0, 100).SelectMany(_ => RespClient.Encode("get big"))]);
        var memory = _node!.Resp.State.Memory;
        for (var reply = 0; reply < 100; reply++)
        {
            Assert.InRange(memory.Bytes, 0, 17 * mebibyte);
            Assert.Equal(mebibyte + 2, client.Read().Length);
        }
    }

    [Fact]
    public async Task Requests_of_a_connection_keep_their_order_around_slow_ones_and_others_do_not_wait()
    {
        const int bytes = 3 << 20;
        const int appends = 40;
        await StartAsync(loops: 1);
        using var slow = await ConnectAsync();
        using var other = await ConnectAsync();
        slow.Call($"setrange {{a}}big {bytes - 1} x");
        slow.SendRaw([.. Enumerable.Range(0, appends).SelectMany(turn => new[]
        {
            $"append {{a}}big {turn % 10}", $"set {{a}}small {turn}", $"getrange {{a}}big -1 -1", "get {a}small",
            "get {a}big", $"strlen {{a}}big",
        }).SelectMany(RespClient.Encode)]);
        var asked = 0;
        for (var turn = 0; turn < appends; turn++)
        {
            Assert.Equal($":{bytes + turn + 1}", slow.Read());
            Assert.Equal("+OK", slow.Read());
            Assert.Equal($"\"{turn % 10}\"", slow.Read());
            Assert.Equal($"\"{turn}\"", slow.Read());
            Assert.Equal(bytes + turn + 3, slow.Read().Length);
            Assert.Equal($":{bytes + turn + 1}", slow.Read());
            // The same shard answers others meanwhile.
            Safety.Reply($":{++asked}", other.Call("incr {a}other"), "a counter");
        }
    }

    private static async Task<double[]> ValuesAsync(AdminBench bench, string[] names)
    {
        var (_, metrics) = await bench.TextAsync("/metrics");
        return [.. names.Select(name => double.Parse(
            metrics.Split('\n').Single(line => line.StartsWith($"shardstore_{name} ", StringComparison.Ordinal))
                .Split(' ')[1], CultureInfo.InvariantCulture))];
    }

    private int LoopOf(string key) => _node!.Core.Hosts.Spread.LoopOf(
        (ulong)_node.Core.Routing.Map.ShardOfSlot(HashSlot.Of(Encoding.ASCII.GetBytes(key)))!.Id);

    private static byte[] Batch(Func<int, string> command) =>
        [.. Enumerable.Range(0, Keys).SelectMany(key => RespClient.Encode(command(key)))];

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);

    private Task<RespClient> ConnectAsync() => RespClient.ConnectAsync(_node!.Resp.EndPoint);

    private async Task StartAsync(int loops, int clientMb = 64)
    {
        var options = TestCluster.OptionsOf("n1", Path.Combine(_directory.FullName, "n1")) with
        {
            Loops = loops,
            ClientMb = clientMb,
            Shards = Shards,
        };
        Directory.CreateDirectory(options.Dir);
        _node = await NodeRuntime.StartAsync(options, _failures.Environment);
        using var deadline = new CancellationTokenSource(Deadline);
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        while (!_node.IsReady())
            await pace.WaitForNextTickAsync(deadline.Token);
    }

    private async Task StopAsync()
    {
        if (_node is not null)
            await _node.DisposeAsync();
        _node = null;
    }
}
