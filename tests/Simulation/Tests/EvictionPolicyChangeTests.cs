using ShardStore.Node.Shards.Requests;
using Xunit;

namespace ShardStore.Simulation.Tests;

public sealed class EvictionPolicyChangeTests
{
    [Fact]
    public void A_sweep_that_outlasts_a_volatile_policy_keeps_the_keys_without_a_TTL()
    {
        var calm = new CalmCluster();
        var (group, node) = (calm.Leader!, calm.NodeOf(calm.Leader!));
        var (client, memory) = (new ShardConnection(node), node.Server!.Live.Memory);
        string[] kept = [.. Enumerable.Range(0, 50).Select(i => $"{{b}}kept{i}")];
        client.Send([.. kept.Select(key => $"SET {key} 1")]);
        for (var round = 0; round < 10; round++)
        {
            client.Send([.. kept.Select(key => $"SETEX {key}-cached 1000 1")]);
            calm.WaitUntil(() => client.IsIdle);
            node.Stores!.IsPartlyOnDisk = () => true;
            (memory.Policy, memory.BytesMax) = (EvictionPolicy.Find("volatile-random")!, 1);
            calm.World.Events.RunUntil(calm.World.NowMicros + 2_000_000, () => group.Applier.IsBusy);
            Assert.True(group.Applier.IsBusy);
            (memory.Policy, memory.BytesMax) = (EvictionPolicy.Find("noeviction")!, 0);
            calm.Run(200_000);
        }

        var replies = client.Send("EXISTS " + string.Join(' ', kept));
        calm.WaitUntil(() => client.IsIdle);
        Assert.Equal(":50", replies[0]);
    }
}
