using ShardStore.Cluster.Tests.Standalone;
using ShardStore.Tests;
using ShardStore.Tests.Redis;

namespace ShardStore.Cluster.Tests.Changes;

/// <summary>An export harms neither side, and succeeds only if they are equal.</summary>
[Collection(nameof(ChangeCollection))]
[Trait("Category", Categories.Processes)]
public sealed class ExportSafetyTests(StandaloneNodes nodes) : ExportScene(nodes)
{
    [ToolFact(RedisProcess.Path)]
    public async Task A_finished_export_changes_the_target_again_only_with_restart()
    {
        using var redis = await RedisProcess.StartAsync();
        using var target = await RespClient.ConnectAsync(redis.Port);
        Plain.Call("mset changed old deleted old");
        (await ExportAsync(redis.Port)).Checked();
        target.Pipeline("mset changed new added new", "del deleted");

        (await ExportAsync(redis.Port)).AssertRefused(1, "already finished", "--restart");
        (await ExportAsync(redis.Port, "--verify")).AssertRefused(1, "3 of 3 keys differ");
        Assert.Equal(["\"new\"", ":1"], target.Pipeline("get changed", "exists added deleted"));

        (await ExportAsync(redis.Port, "--restart", "--verify")).Checked();
        Assert.Equal(["\"old\"", ":0"], target.Pipeline("get changed", "exists added"));
        Assert.Empty(await Nodes.Api.ChangeStreamsAsync());
    }

    [ToolFact(RedisProcess.Path)]
    public async Task What_another_client_has_written_is_neither_overwritten_nor_deleted()
    {
        (string InTarget, string InCluster, string Read)[] conflicts =
        [
            ("set k theirs", "set k ours", "get k"), ("pexpireat k 9999999999000", "del k", "pexpiretime k"),
            ("set new theirs", "set new ours", "get new"), ("set only theirs", "flushall", "get only"),
        ];
        using var redis = await RedisProcess.StartAsync();
        using var target = await RespClient.ConnectAsync(redis.Port);
        foreach (var (inTarget, inCluster, read) in conflicts)
        {
            Plain.Call("set k first");
            await using var export = await FollowAsync(redis.Port, "--restart");
            var expected = target.Pipeline(inTarget, read)[1];
            export.ExpectExit();
            Plain.Call(inCluster);
            await export.WaitForExitAsync(Patience);

            Assert.Equal((1, expected), (export.ExitCode, target.Call(read)));
            Assert.Contains($"another client has written the key '{inTarget.Split(' ')[1]}'", export.Errors);
        }
    }

    [ToolFact(RedisProcess.Path)]
    public async Task Counting_a_HyperLogLog_in_the_target_is_not_a_write()
    {
        using var redis = await RedisProcess.StartAsync();
        using var target = await RespClient.ConnectAsync(redis.Port);
        Plain.Call("pfadd visitors a");
        await using var export = await FollowAsync(redis.Port);
        Assert.Equal(":1", target.Call("pfcount visitors"));

        Plain.Call("pfadd visitors b");

        await UntilAsync(export, () => target.Call("pfcount visitors") == ":2");
    }

    [ToolFact(RedisProcess.Path)]
    public async Task Applied_changes_are_trimmed_and_a_flush_or_a_swap_leaves_other_keys_alone()
    {
        using var redis = await RedisProcess.StartAsync();
        using var target = await RespClient.ConnectAsync(redis.Port);
        await using var export = await FollowAsync(redis.Port);
        var stream = (await RelayedAsync()).Partitions[0].Key;
        Plain.Pipeline([.. Enumerable.Range(0, 300).Select(i => $"set k{i} 1"), "select 1", "set page 1", "select 0"]);
        await UntilAsync(export, () => target.Pipeline("select 1", "dbsize", "select 0", "dbsize") is
            [_, ":1", _, ":300"] && Plain.Call($"xlen {stream}") == ":1");

        target.Call("config resetstat");
        Plain.Pipeline("select 1", "flushdb", "select 0");
        await UntilAsync(export, () => !target.Call("info keyspace").Contains("db1:"));
        await PassMarkAsync(export, target);
        Assert.Contains("cmdstat_restore:calls=1,", target.Call("info commandstats"));

        Plain.Call("swapdb 0 1");
        await PassMarkAsync(export, target);
        Assert.Equal(0, await export.StopAsync());
        (await ExportAsync(redis.Port, "--verify")).Checked();
        Assert.All([Plain, target], side => Assert.Equal(
            [":0", "+OK", ":0"], side.Pipeline($"exists {stream}", "select 1", $"exists {stream}")));
    }

    [ToolFact(RedisProcess.Path)]
    public async Task A_deleted_library_is_deleted_in_the_target_and_the_targets_own_is_kept()
    {
        static string Load(string name) =>
            $"function load \"#!lua name={name}\\nredis.register_function('{name}', function() return 1 end)\"";
        using var redis = await RedisProcess.StartAsync();
        using var target = await RespClient.ConnectAsync(redis.Port);
        target.Call(Load("theirs"));
        Plain.Call(Load("ours"));
        await using var export = await FollowAsync(redis.Port);
        await UntilAsync(export, () => target.Call("fcall ours 0") == ":1");
        Assert.Equal(0, await export.StopAsync());

        Assert.Equal("+OK", Plain.Call("function delete ours"));
        (await ExportAsync(redis.Port, "--verify")).Checked();

        Assert.Equal(["-ERR Function not found", ":1"], target.Pipeline("fcall ours 0", "fcall theirs 0"));
    }

    [ToolFact(RedisProcess.Path)]
    public async Task A_full_cluster_is_exported_and_a_target_that_evicts_is_reported()
    {
        using var redis = await RedisProcess.StartAsync("--maxmemory", "2mb", "--maxmemory-policy", "allkeys-lru");
        using var target = await RespClient.ConnectAsync(redis.Port);
        Plain.Pipeline(Enumerable.Range(0, 300).Select(i => $"set k{i} {new string('v', 10_000)}"));
        try
        {
            Assert.Equal("+OK", Plain.Call("config set maxmemory 1mb"));
            await Waiting.UntilAsync(
                () => Plain.Call("set more 1").StartsWith("-OOM", StringComparison.Ordinal), Patience, () => "no OOM");

            (await ExportAsync(redis.Port)).AssertRefused(1, "the target has evicted", "maxmemory");
            target.Call("config set maxmemory 0");
            (await ExportAsync(redis.Port, "--verify")).Checked();
        }
        finally
        {
            Plain.Call("config set maxmemory 0");
        }
        Assert.Equal(Plain.Call("dbsize"), target.Call("dbsize"));
    }
}
