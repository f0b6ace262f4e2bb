using ShardStore.Node.Hosting;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Tests.Hosting;

public sealed class NodeActivityTests
{
    private static readonly NodeUtilization Quiet = new(Node: 1, Sequence: 1) { NetworkInBytesPerSecond = 2_000 };

    [Fact]
    public void A_follower_is_in_use_for_as_long_as_it_applies_writes_however_few()
    {
        var activity = new NodeActivity();
        ulong[] applied = [7, 8, 8, 9];

        Assert.Equal([true, true, false, true], applied.Select(sum => activity.WasUsed(Quiet, sum)).ToList());
    }

    [Fact]
    public void A_node_that_serves_reads_or_receives_a_shard_is_in_use()
    {
        Assert.True(new NodeActivity().WasUsed(Quiet with { ReadsPerSecond = 1 }, 0));
        Assert.True(new NodeActivity().WasUsed(Quiet with { NetworkInBytesPerSecond = 1 << 20 }, 0));
    }
}
