using ShardStore.Cluster.Tests.Standalone;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Changes;

/// <summary>Change streams together with access rules, limits and restores.</summary>
[Trait("Category", Categories.Slow)]
public sealed class HarmlessCaptureTests
{
    private static readonly string s_value = new('x', 1000);

    [Fact]
    public async Task A_stream_needs_access_to_all_that_it_captures_for_as_long_as_its_key_exists()
    {
        await using var node = await CapturingNode.StartAsync();
        using var shop = await node.LogInAsync("shop", "~* db=0,2");
        using var reader = await node.LogInAsync("reader", "~changes:* %R~order:* %W~user:*");
        using var other = await node.LogInAsync("other", "~* db=1");
        await node.CtlAsync("changes", "create", "all", "--database", "all");
        await node.CtlAsync("changes", "create", "eu", "--match", "order:eu:*", "--partitions", "2");
        await node.CtlAsync("changes", "create", "users", "--match", "user:*");

        StandaloneNodes.Expect(other, "select 1 -> +OK\nset changes:all own -> +OK\ndel changes:all -> :1");
        StandaloneNodes.Expect(reader, """
            xrange changes:eu:1 - + -> []
            xrange changes:users - + -> -NOPERM…
            xrange changes:all - + -> -NOPERM…
            """);
        StandaloneNodes.Expect(shop, """
            xrange changes:users - + -> []
            type changes:all -> +stream
            set changes:allowed 1 -> +OK
            xread block 1 streams changes:users changes:all 0 0 -> -NOPERM…
            xinfo stream changes:all -> -NOPERM…
            dump changes:all -> -NOPERM…
            rename changes:all mine -> -NOPERM…
            del changes:all -> -NOPERM…
            eval "return redis.call('xrange', 'changes:all', '-', '+')" 0 -> -ERR…can't access…
            multi -> +OK
            swapdb 0 2 -> +QUEUED
            select 2 -> +QUEUED
            xrange changes:all - + -> -NOPERM…
            discard -> +OK
            """);
        await node.CtlAsync("changes", "delete", "all");
        Assert.StartsWith("-NOPERM", shop.Call("xrange changes:all - +"));
        Assert.Equal(":1", node.Plain.Call("del changes:all"));
        await Waiting.UntilAsync(
            () => shop.Call("set changes:all own") == "+OK", LiveCluster.ReadyTimeout, () => "the name stays reserved");
    }

    [Theory]
    [InlineData("allkeys-lru")]
    [InlineData("noeviction")]
    public async Task A_stream_that_outgrows_maxmemory_and_a_quota_costs_no_key_and_no_write(string policy)
    {
        await using var node = await CapturingNode.StartAsync();
        await node.SetTenantsAsync("""{"name":"t","users":["t"],"databases":[0],"bytesMax":1000000}""");
        node.Plain.Call($"config set maxmemory 1000000 maxmemory-policy {policy}");
        await node.CtlAsync("changes", "create", "c", "--values");

        for (var round = 0; round < 8; round++)
        {
            Write();
            await node.RelayedAsync("c");
        }
        Assert.Equal(4_000, (await node.RelayedAsync("c")).Partitions[0].Length);
        await node.CtlAsync("changes", "delete", "c");
        node.Plain.Call("setrange marker 99999 x");
        long? stored = null;
        await Waiting.UntilAsync(
            async () => (stored = (await node.Api.TenantsAsync()).Single(each => each.Name == "t").Use?.StoredBytes)
                is > 600_000 and < 610_000,
            LiveCluster.ReadyTimeout, () => $"the tenant has {stored} bytes");
        Write();

        Assert.Equal((":502", 0), (node.Plain.Call("dbsize"), StandaloneNodes.Statistic(node.Plain, "evicted_keys")));

        void Write() => Assert.All(
            node.Plain.Pipeline(Enumerable.Range(0, 500).Select(i => $"set k{i} {s_value}")),
            reply => Assert.Equal("+OK", reply));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_full_cluster_or_tenant_is_captured_and_consumed(bool isTenant)
    {
        await using var node = await CapturingNode.StartAsync();
        node.Plain.Pipeline("set small 1", "setrange large 200000 x");
        if (isTenant)
            await node.SetTenantsAsync("""{"name":"t","users":["t"],"databases":[0],"bytesMax":100000}""");
        else
            node.Plain.Call("config set maxmemory 100000");
        await Waiting.UntilAsync(
            () => node.Plain.Call("set small 1").StartsWith("-OOM"), LiveCluster.ReadyTimeout, () => "it is not full");

        await node.CtlAsync("changes", "create", "c");
        node.Plain.Call("del small");
        await node.RelayedAsync("c");

        StandaloneNodes.Expect(node.Plain, """
            xgroup create changes:c g 0 -> +OK
            xreadgroup group g c streams changes:c > -> …"del"…"small"…
            xgroup create other g 0 mkstream -> -OOM…
            """);
    }

    [Fact]
    public async Task A_burst_beyond_the_backlog_limit_arrives_whole()
    {
        await using var node = await CapturingNode.StartAsync();
        await node.CtlAsync("changes", "create", "c", "--values", "--max-backlog", "1mb");
        node.Plain.Call($"hset h long {new string('x', 30_000)}");

        node.Plain.Pipeline(Enumerable.Repeat("hincrby h count 1", 300));

        Assert.Equal(301, (await node.RelayedAsync("c")).Partitions[0].Length);
    }

    [Fact]
    public async Task A_restored_stream_continues_with_its_entries_and_groups_after_a_resync()
    {
        await using var source = await CapturingNode.StartAsync();
        await using var target = await CapturingNode.StartAsync();
        var backup = Path.Combine(source.Cluster.Folder, "backup");
        await source.CtlAsync("changes", "create", "c", "--match", "order:*", "--values", "--retention", "1h");
        source.Plain.Pipeline("set order:1 old", "xgroup create changes:c g 0");
        await source.RelayedAsync("c");
        await source.CtlAsync("backup", "--to", backup);

        await target.CtlAsync("restore", "--from", backup, "--verify");
        target.Plain.Call("mset order:2 new other 1");

        Assert.True(await target.RelayedAsync("c") is { RetentionSeconds: 3_600, Partitions: [{ Length: 3 }] });
        StandaloneNodes.Expect(
            target.Plain, """xreadgroup group g c streams changes:c > -> …"old"…"resync"…"0-16383"…"new"…""");
    }
}
