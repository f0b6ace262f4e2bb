using ShardStore.Node.Cluster;
using ShardStore.Node.Replication;
using ShardStore.Node.Requests;

namespace ShardStore.Node.Hosting;

/// <summary>Answers reads on the loop of their connection where a lease allows it, and hands everything else to the
/// loop of its shard, or refuses it when that cannot keep up.</summary>
/// <param name="mailboxes">Of the loops, in their order.</param>
/// <param name="reads">The node's shards as all loops may read them.</param>
/// <param name="currentLoop">Place of the loop that calls; -1 elsewhere.</param>
/// <param name="elsewhere">For shards that other nodes lead.</param>
public sealed class RequestRouter(
    IReadOnlyList<Mailbox> mailboxes, ReadBoard reads, Func<int> currentLoop, ShardsElsewhere elsewhere)
    : IRequestRouter
{
    public void SubmitElsewhere(ClientRequest request) => mailboxes[0].Post(() => elsewhere.Submit(request));

    public bool TryAnswer(ClientRequest request)
    {
        if (currentLoop() is not (>= 0 and var loop) || !reads.TryAnswer(loop, request))
            return false;
        request.Complete();
        return true;
    }

    public void Submit(ClientRequest request)
    {
        var loop = LoopSpread.LoopOf((ulong)request.ShardId, mailboxes.Count);
        if (!mailboxes[loop].TryPost(request))
            request.Fail("SHARDSTORE.OVERLOADED too many requests are waiting on this node; retry later");
    }
}
