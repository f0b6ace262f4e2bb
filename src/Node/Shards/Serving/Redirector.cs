using System.Collections.Immutable;
using ShardStore.Engine;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Shards.Routing;

namespace ShardStore.Node.Shards.Serving;

/// <summary>Starts the next request of a queue on another node, or returns why it has to wait.</summary>
internal delegate WaitReason ForwardRequest(ShardQueue queue, ClientRequest request, NodeEntry leader);

/// <summary>Sends a request that no replica on this loop can serve to the successors of its shard, or to its leader.
/// Owned by the loop.</summary>
internal sealed class Redirector(IRequestLoop loop, IClusterView cluster, IRequestRouter router, ForwardRequest forward)
{
    /// <summary>A client that is notified of moves has heard of one after this time.</summary>
    private static readonly TimeSpan NoticeTime = TimeSpan.FromSeconds(5);

    public long RedirectedTotal { get; private set; }

    public int LeaderOf(int shardId, ReplicaGroup? group) =>
        group?.LeaderNode is > 0 and var node ? node : cluster.Map.Shard(shardId)?.LeaderNode ?? 0;

    public WaitReason Start(ShardQueue queue, ClientRequest request, ReplicaGroup? group)
    {
        var map = cluster.Map;
        if (group?.Shard!.Commands.Lifecycle is { IsSealed: true } lifecycle)
            return ToSuccessor(queue, request, lifecycle.Successors);
        if (group is not { IsServing: true } && map.Retired.ContainsKey(request.ShardId))
            return ToSuccessor(queue, request, [.. map.Successors(request.ShardId).Select(shard => shard.Range)]);
        // A step of a transaction must be repeated until it arrives, so it gets no final error.
        if (group is null && queue.Started == 0 && request.Spec is not TransactionStep
            && cluster.IsLoading(request.ShardId))
        {
            request.Fail(RequestOutcome.Loading);
            return WaitReason.None;
        }
        var leader = LeaderOf(request.ShardId, group);
        // The redirect of a request for a whole shard never reaches the client.
        if (leader != 0 && request.Slot >= 0 && !cluster.IsReachable(leader))
            leader = group is null ? ReplicaToAskInstead(request) : 0;
        if (leader == 0 || leader == cluster.SelfNode || map.Node(leader) is not { } node)
            return WaitReason.Leader;
        if (request is { Options.FollowsMoves: true, Script: null }
            && (request.Slot < 0 || cluster.LedWithin(NoticeTime).Contains(request.ShardId)))
            return queue.NeedsPause ? WaitReason.Leader : forward(queue, request, node);
        if (queue.Started > 0)
            return WaitReason.Predecessors;
        RedirectedTotal++;
        request.Fail(new RequestOutcome.NotLeader(request.Slot, node));
        return WaitReason.None;
    }

    private WaitReason ToSuccessor(ShardQueue queue, ClientRequest request, ImmutableArray<ShardRange> successors)
    {
        if (queue.Started > 0)
            return WaitReason.Predecessors;
        queue.Remove(request);
        // The successors may open only after this transaction has ended in the other parent of a merge.
        if (request.Spec is TransactionStep)
        {
            request.Reply.WriteRaw(TransactionStep.Gone);
            request.Complete();
        }
        else if (ShardTarget.Reassign(request, successors) is { } outcome)
            request.Fail(outcome);
        else
            router.Submit(request);
        return WaitReason.None;
    }

    /// <summary>A node without a replica learns of a new leader only through the metadata, which may have lost its own
    /// majority. Shortly before the request would fail, it names a replica of a shard that can still elect a leader.
    /// Otherwise, it returns 0.</summary>
    private int ReplicaToAskInstead(ClientRequest request) =>
        loop.NowMicros - request.SubmittedMicros >= loop.Options.HoldMsMax * 800L
        && cluster.Map.Shard(request.ShardId) is { } shard && shard.HasMajority(cluster.IsReachable)
            ? shard.Replicas.First(replica => replica.IsVoter && cluster.IsReachable(replica.Node)).Node
            : 0;
}
