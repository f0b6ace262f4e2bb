using Xunit;

namespace ShardStore.Simulation.Tests;

public sealed class SingleReplicaTests
{
    [Fact]
    public void Reads_alone_keep_the_published_lease_of_a_shard_without_followers_current()
    {
        var calm = new CalmCluster(replicas: 1);
        var node = calm.NodeOf(calm.Leader!);
        node.Stores!.IsOnDisk = () => false;
        var client = new ShardConnection(node);

        // These four seconds span about twenty leases.
        for (var i = 0; i < 400; i++)
        {
            client.Send("GET b");
            calm.Run(10_000);
        }

        Assert.InRange(client.ImmediateReplies, 390, 400);
    }
}
