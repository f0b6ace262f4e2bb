using System.Runtime.CompilerServices;
using ShardStore.Engine;
using ShardStore.Node.Network.Transport;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;

namespace ShardStore.Node.Coordination.Forwarding;

/// <summary>Lets this node's leaders and followers serve the reads of one loop's standalone connections. Nothing waits
/// for a follower: what it cannot serve at once is forwarded. Owned by the loop.</summary>
internal sealed class ReplicaReads(IRequestLoop loop, Gateway gateway, ReadBoard replicas)
{
    /// <summary>The reads that followers have served, including those that other nodes of the zone have sent.</summary>
    public long ServedCount { get; set; }

    /// <summary>
    /// Costly reads stay with the leader, where the balancer can move them. So do those of a client that caches,
    /// because only the leader reports changes.
    /// </summary>
    public static bool IsSimple(ClientRequest request) =>
        request is { IsWrite: false, Options.WatchesKeys: false, Slot: >= 0, Spec.ReadsKeysOnly: true }
        && request.Spec.Has(CommandFlags.Fast);

    /// <summary>A follower of release 1.5.0 would trust a read index without confirming it, so it gets none, and
    /// forwards its reads. <code>question: loop id (shard readsServed)*, answer: loop id index*</code></summary>
    public static void RefuseReadIndexes(PeerMessenger messenger, int fromNode, ReadOnlySpan<byte> bytes)
    {
        var question = new MessageReader(bytes);
        Span<byte> answer = new byte[bytes.Length];
        var length = 0;
        Varint.Write(answer, ref length, question.ReadInt());
        Varint.Write(answer, ref length, question.ReadNumber());
        for (; question.HasMore; length++)
            _ = (question.ReadInt(), question.ReadInt());
        if (!messenger.IsBackedUp(fromNode))
            messenger.Send(fromNode, MessageTopic.ReadIndexes, answer[..length]);
    }

    public bool SuitsFollower(ClientRequest request) => IsSimple(request)
        && Features.QuorumReads.IsEnabledAt(request.Level)
        && replicas.Find(request.ShardId)?.ExpectsReadIndex() == true;

    /// <summary>Executes the reads of a batch that can be served here, and marks them as sent. After a request that has
    /// to go elsewhere, the rest for its shard must follow it. Returns whether the waiter will be called.</summary>
    public bool Serve(Span<Attempt> batch, bool mayUseFollowers, IReadWaiter waiter)
    {
        // Eviction and OBJECT IDLETIME must see a use at once, and only the leader's record of it counts.
        mayUseFollowers &= !gateway.Accesses.CountsReads;
        var (run, bypassedShards, room, isWaiting) = (default(Run), 0UL, CallServer.ReplyBytesMax, false);
        Span<int> places = stackalloc int[IRequestRouter.RunReadsMax];
        var (next, nowMicros) = (0, loop.NowMicros);
        while (next < batch.Length && room > 0)
        {
            var count = 0;
            for (; next < batch.Length && count < places.Length; next++)
            {
                var request = batch[next].Request;
                var bit = 1UL << request.ShardId;
                if ((bypassedShards & bit) == 0 && TryPrepare(batch[next], mayUseFollowers, nowMicros))
                    (places[count], run[count++]) = (next, request);
                else
                    bypassedShards |= bit;
            }
            var answered = count == 0 ? 0 : replicas.Answer(loop.Options.Loop, run[..count], ReadProof.Deferred);
            foreach (var place in places[..answered])
            {
                (batch[place].Node, batch[place].IsSent) = (0, true);
                room -= batch[place].Request.Reply.Length;
                isWaiting |= TryConfirm(batch[place].Request, waiter);
            }
            if (answered == count)
                continue;
            foreach (var read in run[answered..count])
                read.Forwarding.IsForFollower = false;
            (bypassedShards, next) = (bypassedShards | (1UL << run[answered].ShardId), places[answered] + 1);
        }
        // These wait for the next attempt, when the client may have taken the replies so far.
        foreach (ref var attempt in batch[next..])
            attempt.Node = 0;
        return isWaiting;
    }

    private bool TryPrepare(in Attempt attempt, bool mayUseFollowers, long nowMicros)
    {
        if (attempt is not { Node: not 0, Request: { IsWrite: false, Spec.ReadsKeysOnly: true } read }
            || read.Forwarding.IsForFollower)
            return false;
        if (attempt.Node == loop.Options.Node)
            read.SubmittedMicros = nowMicros;
        else if (!(read.Forwarding.IsForFollower = mayUseFollowers && SuitsFollower(read)))
            return false;
        read.Outcome = RequestOutcome.Answered;
        return true;
    }

    private bool TryConfirm(ClientRequest read, IReadWaiter waiter)
    {
        if (read.Forwarding.Unconfirmed is null)
            return false;
        gateway.Router.Confirm(loop.Options.Loop, read, waiter);
        return true;
    }

    [InlineArray(IRequestRouter.RunReadsMax)]
    private struct Run
    {
        private ClientRequest _first;
    }
}
