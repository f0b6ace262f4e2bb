using ShardStore.Client;
using ShardStore.Cluster.Tests.Standalone;
using ShardStore.Engine;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Changes;

[Collection(nameof(ChangeCollection))]
[Trait("Category", Categories.Slow)]
public sealed class ChangeStreamTests(StandaloneNodes nodes) : ChangeScene(nodes)
{
    [Fact]
    public async Task Bad_input_names_its_cause_and_changes_nothing()
    {
        Plain.Call("set changes:taken:1 x");
        await CreateAsync("orders", "--match", "order:*", "--retention", "24h", "--max-size", "1gb");
        await CreateAsync("orders", "--match", "order:*", "--retention", "1d");

        (await ChangesAsync("create", "orders", "--values"))
            .AssertRefused(1, "match is 'order:*', not '*'", "values is off");
        (await ChangesAsync("create", "taken", "--partitions", "2")).AssertRefused(1, "changes:taken:1 already exists");
        (await ChangesAsync("create", "a", "--retention", "24")).AssertRefused(2, "'24'", "with the unit");
        (await ChangesAsync("create", "a", "--partitions", "65")).AssertRefused(2, "'65'", "1 to 64");
        (await ChangesAsync("create", "a", "--database", "16")).AssertRefused(1, "database 16", "0 to 15");
        (await ChangesAsync("create", "a:0")).AssertRefused(2, "'a:0'", "letters");
        (await ChangesAsync("delete", "order")).AssertRefused(1, "'order'", "orders");
        Assert.Single(await Nodes.Api.ChangeStreamsAsync());
        foreach (var call in (string[])["xadd changes:orders * f v", "xsetid changes:orders 9-9",
            "eval \"redis.call('set', KEYS[1], 1) redis.call('xadd', KEYS[2], '*', 1, 1)\" 2 a changes:orders"])
            Assert.Contains("only the cluster appends", Plain.Call(call));
        for (var i = 1; i < ChangeDefinition.CountMax; i++)
            await CreateAsync($"more{i}");
        (await ChangesAsync("create", "last")).AssertRefused(1, "16 change streams");
    }

    [Fact]
    public async Task Nothing_is_appended_after_the_deletion_and_the_name_is_free_once_the_key_is()
    {
        await CreateAsync("c", "--partitions", "3", "--database", "2");
        Plain.Pipeline("select 2", "mset a 1 b 2 c 3 d 4");
        Assert.Equal(4, (await RelayedAsync()).Partitions.Sum(partition => partition.Length));
        Assert.Matches(@"c +\* +2 +no +3 +4 ", (await ChangesAsync("list")).Checked());

        (await ChangesAsync("delete", "c")).Checked();
        (await ChangesAsync("create", "c", "--partitions", "3", "--database", "2")).AssertRefused(1, "already exists");
        Assert.Equal(":3", Plain.Call("del changes:c:0 changes:c:1 changes:c:2"));
        Plain.Call("mset a 1 b 2 c 3 d 4");
        await CreateAsync("c", "--partitions", "3", "--database", "2");

        Assert.Equal(0, (await RelayedAsync()).Partitions.Sum(partition => partition.Length));
    }

    [Fact]
    public async Task The_client_resumes_behind_what_it_has_processed_and_announces_gaps()
    {
        await CreateAsync("c", "--values", "--max-size", "1mb");
        Plain.Pipeline("set {a}s v ex 1000", "hset {a}h f 1", "del {a}s", "set {a}t 1");

        var first = await TakeAsync(3);
        var second = await TakeAsync(3);

        Assert.Equal([ChangeKind.Resync, ChangeKind.Written, ChangeKind.Written], first.Select(change => change.Kind));
        Assert.True(first[1] is { Type: "string", ExpiresAt: not null, Fields: null } && first[1].Value == "v");
        Assert.Equal(
            ["Written {a}h", "Deleted {a}s", "Written {a}t"], second.Select(each => $"{each.Kind} {each.Key}"));
        Assert.Equal([new("f", "1")], second[0].Fields!);
        await FillAsync(15);
        await AwaitAlertAsync("changeConsumerBehind", "the group reader of the stream c");
        Assert.Equal(0, (await RelayedAsync()).Groups.Single().Missed);
        await FillAsync(20);
        Assert.True((await RelayedAsync()).Groups.Single().Missed > 0);
        Assert.Equal([ChangeKind.Resync, ChangeKind.Written], (await TakeAsync(2)).Select(change => change.Kind));
    }

    [Fact]
    public async Task Changes_wait_for_a_stream_that_is_overwritten_until_they_overflow()
    {
        await CreateAsync("c", "--values", "--max-backlog", "1mb");
        // The key is in another shard than the one that overflows.
        Plain.Pipeline("set changes:c other", "set a 1");
        await AwaitAlertAsync("changeStreamBlocked", "changes:c cannot be written: the key holds another value");
        Assert.Contains("Problem of c: changes:c", (await ChangesAsync("list")).Checked());
        await FillAsync(30);
        await Waiting.UntilAsync(
            async () => (await Nodes.Api.ChangeStreamsAsync()).Single().BacklogBytes < 1_060_000, Patience,
            () => "the backlog has not been dropped");

        Plain.Call("del changes:c");
        await RelayedAsync();

        var entries = await Client.Stream("changes:c").GetRangeAsync();
        Assert.Contains(entries, entry => entry.Fields[1].Value == "resync");
        Assert.Contains(entries, entry => entry.Fields.Any(field => field.Value == "a"));
        Assert.InRange(entries.Count(entry => entry.Fields.Any(field => field.Value == "big")), 0, 20);
    }

    /// <summary>Each write takes a twentieth of a mebibyte.</summary>
    private async Task FillAsync(int writes)
    {
        for (var i = 0; i < writes; i++)
            (await Client.SetAsync("big", new byte[52_000])).EnsureDone();
    }

    /// <summary>The last change is received, but not processed.</summary>
    private async Task<List<KeyChange>> TakeAsync(int count)
    {
        using var patience = new CancellationTokenSource(Patience);
        List<KeyChange> changes = [];
        await foreach (var change in Client.Changes("c").ReadAsync("reader", patience.Token))
        {
            changes.Add(change);
            if (changes.Count == count)
                break;
        }
        return changes;
    }
}
