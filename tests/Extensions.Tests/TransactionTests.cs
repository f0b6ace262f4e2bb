using ShardStore.Client;
using ShardStore.Extensions.Tests.Support;

namespace ShardStore.Extensions.Tests;

/// <summary>The client's transactions, through the cluster ports of real nodes.</summary>
[Collection(SharedClusterCollection.Name)]
public sealed class TransactionTests(SharedCluster cluster) : IDisposable
{
    private static readonly TimeSpan s_long = TimeSpan.FromSeconds(60);

    // With two lanes, each transaction gets the connection that the previous one has used.
    private readonly ShardStoreClient _client = ShardStoreClient.Create(
        cluster.Options with { Deadline = s_long, LanesMax = 2 });

    public void Dispose() => _client.Dispose();

    [Fact]
    public async Task Commands_on_keys_of_all_shards_run_together_and_return_their_own_results()
    {
        await using var transaction = _client.CreateTransaction();
        var sums = Enumerable.Range(0, 30).Select(i => transaction.IncrementAsync($"tx:sum:{i}", i)).ToArray();
        var field = transaction.Hash("tx:hash").SetAsync("a", "1").AsTask();
        var wrongType = transaction.IncrementAsync("tx:hash");
        var read = transaction.GetStringAsync("tx:sum:7");
        Assert.Null(await _client.GetAsync("tx:sum:7"));

        Assert.True((await transaction.CommitAsync()).EnsureDone());

        Assert.All<Task>([.. sums, field, wrongType, read], task => Assert.True(task.IsCompletedSuccessfully));
        Assert.Equal(Enumerable.Range(0, 30), (await Task.WhenAll(sums)).Select(sum => (int)sum.EnsureDone()));
        Assert.True((await field).EnsureDone());
        Assert.Equal((KvOutcome.NotDone, "WRONGTYPE"), ((await wrongType).Outcome, (await wrongType).Error?.ErrorCode));
        Assert.Equal("7", await read);
        await Assert.ThrowsAsync<InvalidOperationException>(() => transaction.CommitAsync());
    }

    [Fact]
    public async Task A_changed_watch_runs_nothing()
    {
        await using var transaction = _client.CreateTransaction();
        await transaction.WatchAsync(["tx:first"]);
        await transaction.WatchAsync(["tx:second"]);
        (await _client.SetAsync("tx:second", "changed")).EnsureDone();
        var write = transaction.SetAsync("tx:third", "x");

        Assert.True((await transaction.CommitAsync()).IsConditionFailed);

        Assert.Equal(KvOutcome.NotDone, (await write).Outcome);
        Assert.False(await _client.ExistsAsync("tx:third"));
    }

    [Fact]
    public async Task A_script_that_fails_may_have_run_unless_it_was_not_found()
    {
        var failing = new RawCommand
        {
            Name = "eval",
            Arguments = ["redis.call('INCR', KEYS[1]) error('late')", "1", "tx:paid"],
            KeyIndex = 2,
        };
        var missing = failing with { Name = "EVALSHA", Arguments = [new string('0', 40), "1", "tx:paid"] };
        await using var transaction = _client.CreateTransaction();
        Task[] calls = [transaction.ExecuteAsync(failing), _client.ExecuteAsync(failing).AsTask(),
            _client.ExecuteAsync(missing).AsTask()];
        await transaction.CommitAsync();

        var errors = await Task.WhenAll(calls.Select(call => Assert.ThrowsAsync<ClientException>(() => call)));
        Assert.Equal([true, true, false], errors.Select(error => error.MayHaveRun));
        Assert.Equal("2", await _client.GetStringAsync("tx:paid"));
    }

    [Fact]
    public async Task Discarded_tasks_raise_no_unobserved_exception()
    {
        var unobserved = 0;
        TaskScheduler.UnobservedTaskException += Count;
        for (var i = 0; i < 10; i++)
        {
            await using var transaction = _client.CreateTransaction();
            _ = transaction.GetAsync("tx:discarded");
            _ = transaction.ExecuteAsync(new RawCommand { Name = "PING", KeyIndex = -1 });
        }
        GC.Collect();
        GC.WaitForPendingFinalizers();
        TaskScheduler.UnobservedTaskException -= Count;
        Assert.Equal(0, unobserved);

        void Count(object? sender, UnobservedTaskExceptionEventArgs raised) =>
            unobserved += raised.Exception.Message.Contains("was not committed", StringComparison.Ordinal) ? 1 : 0;
    }

    [Fact]
    public async Task The_next_transaction_inherits_neither_watches_nor_commands()
    {
        await using (var refused = _client.CreateTransaction())
        {
            _ = refused.IncrementAsync("tx:next", 100);
            _ = refused.ExecuteAsync(new RawCommand { Name = "NOSUCH" });
            var result = await refused.CommitAsync();
            Assert.Equal(KvOutcome.NotDone, result.Outcome);
            Assert.Contains("unknown command 'NOSUCH'", result.Error!.Message);
        }
        await using (var abandoned = _client.CreateTransaction())
        {
            await abandoned.WatchAsync(["tx:next"]);
            _ = abandoned.IncrementAsync("tx:next", 100);
        }
        (await _client.IncrementAsync("tx:next")).EnsureDone();

        await using var next = _client.CreateTransaction();
        var sum = next.IncrementAsync("tx:next");
        (await next.CommitAsync()).EnsureDone();
        Assert.Equal(2, (await sum).Value);
    }

    [Fact]
    public async Task Awaiting_a_command_before_the_commit_is_explained_and_runs_nothing()
    {
        await using var transaction = _client.CreateTransaction(TimeSpan.FromMilliseconds(50));
        Assert.Contains("only after CommitAsync", (await transaction.SetAsync("tx:early", "x")).Error?.Message);
        Assert.Equal(KvOutcome.NotDone, (await transaction.CommitAsync()).Outcome);
        Assert.False(await _client.ExistsAsync("tx:early"));
    }

    [Fact]
    public async Task Concurrent_read_modify_writes_across_shards_lose_nothing()
    {
        await Task.WhenAll(Enumerable.Range(0, 4).Select(async worker =>
        {
            for (var done = 0; done < 10;)
            {
                await using var transaction = cluster.Client.CreateTransaction(s_long);
                await transaction.WatchAsync(["tx:total"]);
                var total = long.Parse(await cluster.Client.GetStringAsync("tx:total", s_long) ?? "0");
                _ = transaction.SetAsync("tx:total", $"{total + 1}");
                _ = transaction.IncrementAsync($"tx:worker:{worker}");
                var result = await transaction.CommitAsync();
                done += !result.IsConditionFailed && result.EnsureDone() ? 1 : 0;
            }
        }));
        var counts = await _client.GetManyAsync(["tx:total", .. Enumerable.Range(0, 4).Select(i => $"tx:worker:{i}")]);
        Assert.Equal(["40", "10", "10", "10", "10"], counts.Select(count => $"{count.Value}"));
    }
}
