using ShardStore.Engine;
using ShardStore.Node.Requests;
using ShardStore.Simulation.Nodes;
using Xunit;

namespace ShardStore.Simulation.Tests;

public sealed class SingleReplicaTests : IRequestOwner
{
    bool IRequestOwner.IsGone => false;

    [Fact]
    public void Reads_alone_keep_the_published_lease_of_a_shard_without_followers_current()
    {
        var calm = new CalmCluster(replicas: 1);
        var node = calm.NodeOf(calm.Leader!);
        node.Stores!.IsOnDisk = () => false;
        var host = node.Core!.Hosts.Of(CalmCluster.Shard);
        var answeredDirectly = 0;

        // These four seconds span about twenty leases.
        for (var i = 0; i < 400; i++)
        {
            if (host.Reads.TryAnswer(host.Options.Loop, NewRead()))
                answeredDirectly++;
            else
                node.Submit(new PendingRequest(calm.World, ["GET", "b"], fromReplica: false, _ => { }));
            calm.Run(10_000);
        }

        Assert.InRange(answeredDirectly, 390, 400);
    }

    void IRequestOwner.OnCompleted(ClientRequest request, int replyBytes) =>
        Assert.Fail("A direct read is completed by its caller.");

    private ClientRequest NewRead()
    {
        var request = new ClientRequest(this);
        request.Prepare(2);
        request.Arguments.Add("GET"u8);
        request.Arguments.Add("b"u8);
        (request.Spec, request.ShardId) = (ShardCommands.Table.Find("GET"u8)!, CalmCluster.Shard);
        return request;
    }
}
