using ShardStore.Node.Interfaces.Server;
using ShardStore.Node.Tests.Commands;
using ShardStore.Resp;

namespace ShardStore.Node.Tests.Server;

public sealed class FullHeapTests
{
    [Fact]
    public async Task A_reply_that_fits_the_budget_but_not_the_heap_gets_the_error_of_the_budget()
    {
        // No array can have the largest length, so the runtime throws as it does when the heap is full.
        var budget = new ReplyBudget(64 << 20) { Allocate = size => new byte[size < 1 << 20 ? size : int.MaxValue] };
        await using var cluster = LocalCluster.Start(limits: new ServerLimits { Replies = budget });
        using var client = await cluster.ConnectAsync();
        client.Call("sadd set " + new string('m', 1000));
        Assert.StartsWith("-SHARDSTORE.OVERLOADED", client.Call("srandmember set -2000"), StringComparison.Ordinal);
        Assert.StartsWith("[\"m", client.Call("srandmember set -1"), StringComparison.Ordinal);
        Assert.Equal(0, budget.Bytes);
    }
}
