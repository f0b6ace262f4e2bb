using ShardStore.Client;
using ShardStore.Extensions.Locking;
using ShardStore.Extensions.Tests.Support;
using ShardStore.Tests;

namespace ShardStore.Extensions.Tests.Locking;

[Collection(SharedClusterCollection.Name)]
public sealed class LockTests(SharedCluster cluster)
{
    private static readonly LockOptions AskOnce = new() { Wait = TimeSpan.Zero };
    private readonly ShardStoreClient _client = cluster.Client;

    [Fact]
    public async Task One_holder_at_a_time_and_each_with_a_larger_token()
    {
        var tokens = new List<long>();
        var inside = 0;
        await Task.WhenAll(Enumerable.Range(0, 8).Select(async _ =>
        {
            for (var i = 0; i < 3; i++)
            {
                await using var held = await _client.LockAsync("lock:shared");
                Safety.Equal(1, Interlocked.Increment(ref inside), "holders of one lock");
                await _client.GetAsync("lock:other");
                tokens.Add(held.FencingToken);
                Interlocked.Decrement(ref inside);
            }
        }));
        Assert.Equal(24, tokens.Count);
        Safety.Equal(tokens.Distinct().Order().ToArray(), [.. tokens], "the order of fencing tokens");
    }

    [Fact]
    public async Task A_lock_that_another_holds_is_not_had_and_can_be_had_once_it_is_given_back()
    {
        var held = await _client.LockAsync("lock:busy");
        Assert.Null(await _client.TryLockAsync("lock:busy", AskOnce));
        var late = await Assert.ThrowsAsync<TimeoutException>(
            () => _client.LockAsync("lock:busy", new() { Wait = TimeSpan.FromMilliseconds(30) }));
        Assert.Contains("lock:busy", late.Message);
        await held.DisposeAsync();
        Assert.False(held.IsHeld);
        Assert.False(held.Lost.IsCancellationRequested);
        await using var next = await _client.LockAsync("lock:busy");
        Assert.True(next.FencingToken > held.FencingToken);
        // Giving back twice takes nothing from the next holder.
        await held.DisposeAsync();
        Assert.Null(await _client.TryLockAsync("lock:busy", AskOnce));
    }

    [Fact]
    public async Task A_holder_keeps_its_lock_for_longer_than_it_lasts()
    {
        await using var held = await _client.LockAsync("lock:long", new() { Expiry = TimeSpan.FromSeconds(6) });
        var renewals = 0;
        var version = held.FencingToken;
        await Waiting.UntilAsync(
            async () =>
            {
                var seen = await _client.GetVersionedAsync("lock:long");
                Assert.True(seen.Version >= version, $"the lock was at {version} and is at {seen.Version}");
                renewals += seen.Version > version ? 1 : 0;
                version = seen.Version;
                return renewals == 5;
            },
            SharedCluster.Deadline, () => $"{renewals} renewals");
        Assert.True(held.IsHeld);
    }

    [Fact]
    public async Task A_holder_is_told_that_its_lock_is_gone_and_leaves_the_next_one_alone()
    {
        var held = await _client.LockAsync("lock:lost", new() { Expiry = TimeSpan.FromMilliseconds(600) });
        await _client.DeleteAsync("lock:lost");
        await using var next = await _client.LockAsync("lock:lost");
        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => Task.Delay(Timeout.Infinite, held.Lost).WaitAsync(SharedCluster.Deadline));
        Assert.False(held.IsHeld);
        await held.DisposeAsync();
        Assert.True(next.IsHeld);
        Assert.Null(await _client.TryLockAsync("lock:lost", AskOnce));
    }

    [Fact]
    public async Task A_holder_that_cannot_reach_the_cluster_knows_when_its_time_is_over()
    {
        var client = ShardStoreClient.Create(cluster.Options);
        await using var held = await client.LockAsync("lock:away", new() { Expiry = TimeSpan.FromMilliseconds(300) });
        await client.DisposeAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => Task.Delay(Timeout.Infinite, held.Lost).WaitAsync(SharedCluster.Deadline));
        // Nobody gave it back: it ended by itself.
        await using var next = await _client.LockAsync("lock:away");
        Assert.True(next.FencingToken > held.FencingToken);
    }

    [Fact]
    public async Task Who_gives_up_waiting_leaves_no_lock_behind()
    {
        for (var i = 0; i < 50; i++)
        {
            using var cancel = new CancellationTokenSource();
            // A new client connects during its first call, so the cancellation always precedes the reply.
            await using var client = ShardStoreClient.Create(
                new ClientOptions { Endpoints = cluster.Nodes.Endpoints, OnConnection = _ => cancel.Cancel() });
            var locking = client.LockAsync("lock:cancelled", cancellationToken: cancel.Token);
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => locking);
            var next = await _client.TryLockAsync("lock:cancelled", new() { Wait = TimeSpan.FromSeconds(1) });
            Assert.NotNull(next);
            await next.DisposeAsync();
        }
    }

    [Fact]
    public void Times_out_of_range_are_refused_by_name()
    {
        var expiry = Assert.Throws<ArgumentOutOfRangeException>(() => new LockOptions { Expiry = TimeSpan.Zero });
        Assert.Contains(
            "Expiry 00:00:00 is out of range; it must be from 00:00:00.1000000 to 01:00:00", expiry.Message);
        Assert.Throws<ArgumentOutOfRangeException>(() => new LockOptions { Wait = TimeSpan.FromSeconds(-1) });
        Assert.Equal(TimeSpan.FromSeconds(15), default(LockOptions).Expiry);
    }
}
