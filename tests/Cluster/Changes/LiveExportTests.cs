using System.Diagnostics;
using ShardStore.Cluster.Tests.Standalone;
using ShardStore.Cluster.Tests.Support;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;

namespace ShardStore.Cluster.Tests.Changes;

[Collection(nameof(ChangeCollection))]
[Trait("Category", Categories.Processes)]
public sealed class LiveExportTests(StandaloneNodes nodes, ITestOutputHelper output)
    : ExportScene(nodes)
{
    private const string Library = "\"#!lua name=exported\\nredis.register_function('one', function() return 1 end)\"";

    [CondaFact("valkey-server")]
    public async Task An_export_to_Valkey_is_killed_under_load_resumes_and_is_verified()
    {
        var program = await CondaTools.InstallAsync("valkey-server", "valkey-server");
        using var valkey = await RedisProcess.StartProgramAsync(program);
        using var target = await RespClient.ConnectAsync(valkey.Port);
        Plain.Pipeline(
            [.. Enumerable.Range(0, 2_000).Select(i => $"set old{i} {i}"), $"function load replace {Library}"]);
        using var writing = new CancellationTokenSource();
        var load = Task.Run(() => WriteAsync(writing.Token));
        await using (var killed = Follow(valkey.Port))
            await killed.WaitForLineAsync("following: ", Patience);
        Assert.Equal(":2", Plain.Call("del old1 old2"));

        await using var resumed = Follow(valkey.Port);
        await resumed.WaitForLineAsync("following: ", Patience);
        await writing.CancelAsync();
        await load;
        var stopped = Stopwatch.StartNew();
        Plain.Call("set last 1");
        await Waiting.UntilAsync(
            () => target.Call("exists last") == ":1", Patience, () => resumed.Output + resumed.Errors);
        new Figures(output).Write($"caught up {stopped.ElapsedMilliseconds} ms after the writer stopped");
        resumed.Interrupt();

        Assert.DoesNotContain("copying all keys", (await resumed.WaitAsync(Patience)).Checked());
        Assert.Contains("values and TTLs are equal", (await ExportAsync(valkey.Port, "--verify")).Checked());
        Assert.Equal([":0", ":1"], target.Pipeline("exists old1 old2", "fcall one 0"));
        Assert.Empty(await Nodes.Api.ChangeStreamsAsync());
    }

    [ToolFact(RedisProcess.Path)]
    public async Task A_flush_and_a_swap_reach_the_target_and_a_difference_is_found()
    {
        using var redis = await RedisProcess.StartAsync();
        using var target = await RespClient.ConnectAsync(redis.Port);
        Plain.Pipeline("mset a 1 b 2", "select 1", "set c 3", "select 0");
        await using (var export = Follow(redis.Port))
        {
            await export.WaitForLineAsync("following: ", Patience);
            Plain.Pipeline("flushdb", "set d 4", "swapdb 1 2");
            await Waiting.UntilAsync(
                () => target.Pipeline("select 2", "exists c", "select 1", "dbsize", "select 0", "dbsize", "exists d")
                    is [_, ":1", _, ":0", _, ":1", ":1"],
                Patience, () => export.Output + export.Errors);
            export.Interrupt();
            (await export.WaitAsync(Patience)).Checked();
        }
        await RelayedAsync();
        (await ExportAsync(redis.Port, "--verify")).Checked();
        Plain.Call("hsetex h ex 1000 fields 1 f v");

        var rejected = await ExportAsync(redis.Port, "--restart");
        rejected.AssertRefused(1, "rejected 'h'", "--drop-field-ttls");
        Assert.Contains($"ctl changes delete {(await RelayedAsync()).Name}", rejected.Output);
        Assert.Contains("left out 'h'", (await ExportAsync(redis.Port, "--skip-unsupported", "--verify")).Checked());
        Assert.Contains("1 more were", (await ExportAsync(redis.Port, "--skip-unsupported", "--verify")).Checked());
        (await ExportAsync(redis.Port, "--verify")).AssertRefused(1, "1 of 3 keys differ", "'h'");
        await using (var export = Follow(redis.Port, "--drop-field-ttls", "--restart"))
            await export.WaitForLineAsync("following: ", Patience);
        target.Call("set d other");
        (await ExportAsync(redis.Port, "--drop-field-ttls", "--verify")).AssertRefused(1, "1 of 3 keys differ", "'d'");
        (await ExportAsync(redis.Port, "--drop-field-ttls", "--verify", "--restart")).Checked();
    }

    [ToolFact(RedisProcess.Path)]
    public async Task A_target_that_has_keys_or_is_this_cluster_is_not_written()
    {
        using var redis = await RedisProcess.StartAsync();
        using var target = await RespClient.ConnectAsync(redis.Port);
        target.Pipeline("select 5", "set theirs 1");

        (await ExportAsync(redis.Port)).AssertRefused(1, "contains keys");
        (await ExportAsync(Nodes.Cluster.Ports[1])).AssertRefused(1, "is this cluster");
        (await ExportAsync(Nodes.Cluster.StandalonePorts[2])).AssertRefused(1, "is this cluster");

        Assert.Equal((":1", ":0"), (target.Call("dbsize"), Plain.Call("dbsize")));
        Assert.Empty(await Nodes.Api.ChangeStreamsAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Another_cluster_receives_all_types_on_either_port(bool isStandalone)
    {
        await using var other = await LiveCluster.StartAsync(new() { Shards = 3, HasStandalonePorts = true });
        using var writing = new CancellationTokenSource(TimeSpan.FromMilliseconds(300));
        await WriteAsync(writing.Token);
        Plain.Pipeline("json.set j $ [1]", "bf.add b 1", "setbit sparse 100000000 1");
        (await Ctl.TryRunAsync(other.AdminPorts[0], ["changes", "create", "theirs"])).Checked();

        var result = await ExportAsync((isStandalone ? other.StandalonePorts : other.Ports)[0], "--verify");

        Assert.Contains("values and TTLs are equal", result.Checked());
    }

    private ToolProcess Follow(int port, params string[] options) =>
        ToolProcess.Start("dotnet", [NodeProcess.Program, .. Arguments(port, ["--follow", .. options])]);

    private async Task WriteAsync(CancellationToken stop)
    {
        using var writer = await Nodes.Cluster.ConnectStandaloneAsync(1);
        var random = TestSeed.NewRandom();
        do
        {
            var (n, m) = (random.Next(200), random.Next(200));
            writer.Pipeline(
                $"incr s{n}", $"set e{n} 1 px {1 + (10 * m)}", $"hset h{n} f{m} 1", $"hexpire h{n} 1000 fields 1 f{m}",
                $"rpush l{n} {m}", $"lmove l{m} l{n} left right", $"zadd z{n} {m} m{m}", $"sadd t{n} {m}", $"del t{m}",
                $"xadd x{n} maxlen 5 * f {m}", $"mset a{n} {m} b{m} {n}", "select 1", $"incr s{n}", "select 0");
        }
        while (!stop.IsCancellationRequested);
    }
}
