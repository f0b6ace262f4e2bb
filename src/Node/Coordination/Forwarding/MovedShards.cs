using ShardStore.Engine;
using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Shards.Routing;
using ShardStore.Resp;

namespace ShardStore.Node.Coordination.Forwarding;

/// <summary>Forwards the requests of the cluster port that must follow their shard to another node, instead of being
/// redirected (<see cref="RequestOptions.FollowsMoves"/>). A request keeps its place in its queue, and a copy is sent,
/// because the shard may come back. Owned by the shards' loop.</summary>
internal sealed class MovedShards(Forwarder forwarder)
{
    private readonly Dictionary<ShardQueue, ForwardedClient> _clients = [];

    public WaitReason Forward(ShardQueue queue, ClientRequest request, NodeEntry leader)
    {
        if (!queue.CanStart(ShardQueue.Forwarded))
            return WaitReason.Predecessors;
        queue.Start(request, ShardQueue.Forwarded);
        // The cluster port keeps the order of all requests to a shard, not only of those to one slot.
        if (!_clients.TryGetValue(queue, out var client))
            _clients[queue] = client = new(forwarder, isBackedUp: static () => false) { IsStrict = true };
        var copy = request.NewPart(new CopyOwner(this, request), request.Spec, request.Arguments.List);
        (copy.ShardId, copy.Slot, copy.IsWrite) = (request.ShardId, request.Slot, request.IsWrite);
        client.Submit(copy);
        return WaitReason.None;
    }

    private sealed class CopyOwner(MovedShards shards, ClientRequest original) : IRequestOwner
    {
        public bool IsGone => false;

        public ReplyBudget? ReplyBudget => original.Reply.Budget;

        public void OnCompleted(ClientRequest request, int replyBytes)
        {
            if (original.Queued.Queue is { Started: 1 } queue)
                shards._clients.Remove(queue);
            original.TakeResultOf(request);
            original.Complete();
        }
    }
}
