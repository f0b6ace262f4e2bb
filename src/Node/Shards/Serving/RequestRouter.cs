using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;

namespace ShardStore.Node.Shards.Serving;

/// <summary>Posts each request to the loop of its shard. Thread-safe.</summary>
internal sealed class RequestRouter(ReplicaHosts hosts, ReadQuorums quorums) : IRequestRouter
{
    private readonly ReadBoard _reads = hosts.First.Reads;

    public bool TryRead(int loop, ClientRequest request, ReadProof proof) => _reads.TryAnswer(loop, request, proof);

    public int Read(int loop, ReadOnlySpan<ClientRequest> run, ReadProof proof) => _reads.Answer(loop, run, proof);

    public void Confirm(int loop, ClientRequest read, IReadWaiter waiter) => quorums.Of(loop).Add(read, waiter);

    public void Submit(ClientRequest request)
    {
        if (!hosts.Of((ulong)request.ShardId).Mailbox.TryPost(request))
            request.Fail(RequestOutcome.Overloaded);
    }
}
