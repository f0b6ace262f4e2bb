using System.Collections.Concurrent;
using ShardStore.Tests;
using Xunit;

namespace ShardStore.Client.Tests;

/// <summary>Clients that connect at their first call, and what they tell of their connections.</summary>
public sealed class LateConnectionTests
{
    [Fact]
    public async Task A_client_connects_at_its_first_call_and_then_knows_what_the_servers_can()
    {
        await using var node = new FakeNode { KnowsOnce = true };
        await using var client = ShardStoreClient.Create(OptionsFor(node.Address));
        Assert.Equal(0, node.Accepted);
        Assert.True((await client.SetAsync("k", "v")).IsDone);
        Assert.True(client.AppliesWritesOnce);
        Assert.StartsWith("SHARDSTORE.ONCE ", Assert.Single(node.Received));
    }

    [Fact]
    public async Task A_first_call_waits_for_the_cluster_until_its_deadline_and_the_next_one_tries_anew()
    {
        var address = new NodeAddress("127.0.0.1", Ports.Free(1)[0]);
        await using var client = ShardStoreClient.Create(OptionsFor(address));
        var calls = Enumerable.Range(0, 3)
            .Select(_ => Assert.ThrowsAsync<ClientException>(
                () => client.GetAsync("k", TimeSpan.FromSeconds(5)).AsTask()));
        foreach (var error in await Task.WhenAll(calls))
        {
            Assert.Equal(ClientErrorKind.TimedOut, error.Kind);
            Assert.Contains($"could not fetch the slot map from {address}", error.Message);
        }
        var written = await client.SetAsync("k", "v", deadline: TimeSpan.FromMilliseconds(50));
        Assert.Equal(KvOutcome.NotDone, written.Outcome);
    }

    /// <summary>With the longer timeout, the client closes the silent connection first.</summary>
    [Theory]
    [InlineData(300)]
    [InlineData(30_000)]
    public async Task Connecting_asks_again_if_the_slot_map_does_not_arrive_in_time(int timeoutMs)
    {
        await using var node = new FakeNode { DelaysFirstMap = true };
        await using var client = await ShardStoreClient.ConnectAsync(OptionsFor(node.Address) with
        {
            Deadline = TimeSpan.FromMinutes(1),
            ConnectTimeout = TimeSpan.FromMilliseconds(timeoutMs),
        });
        Assert.True((await client.SetAsync("k", "v")).IsDone);
    }

    [Fact]
    public async Task A_scan_can_be_the_first_call()
    {
        await using var node = new FakeNode { Answer = (_, _) => "*2\r\n$1\r\n0\r\n*1\r\n$1\r\nk\r\n" };
        await using var client = ShardStoreClient.Create(OptionsFor(node.Address));
        var keys = new List<string>();
        await foreach (var key in client.ScanAsync())
            keys.Add(key.ToString());
        Assert.Equal(["k"], keys);
    }

    [Fact]
    public async Task Connections_that_open_fail_and_break_are_told()
    {
        var told = new ConcurrentQueue<ConnectionEvent>();
        var node = new FakeNode { Answer = (_, _) => "$1\r\nv\r\n" };
        await using var client = ShardStoreClient.Create(OptionsFor(node.Address) with { OnConnection = told.Enqueue });
        await client.GetAsync("k");
        Assert.Equal(new ConnectionEvent(node.Address, ConnectionChange.Opened, null), Assert.Single(told));
        await node.DisposeAsync();
        await Waiting.UntilAsync(() => told.Count > 1, "the connection is lost");
        // The call redials until it is cancelled, however long a busy machine takes to refuse the connection.
        using var giveUp = new CancellationTokenSource();
        var call = client.GetAsync("k", TimeSpan.FromMinutes(1), giveUp.Token).AsTask();
        await Waiting.UntilAsync(() => told.Count > 2, "the next connection is refused");
        await giveUp.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
        Assert.Equal(
            [ConnectionChange.Opened, ConnectionChange.Lost, ConnectionChange.Failed],
            told.Take(3).Select(change => change.Change));
        Assert.All(told.Skip(1), change => Assert.NotNull(change.Error));
    }

    [Fact]
    public async Task A_client_can_be_closed_twice_and_says_that_it_is()
    {
        await using var node = new FakeNode();
        var client = await ShardStoreClient.ConnectAsync(OptionsFor(node.Address));
        client.Dispose();
        await client.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => client.GetAsync("k").AsTask());
    }

    private static ClientOptions OptionsFor(NodeAddress node) => new() { Endpoints = [node.ToString()] };
}
