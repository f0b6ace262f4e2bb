using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;

namespace ShardStore.Node.Shards.Serving;

/// <summary>Posts each request to the loop of its shard. Thread-safe.</summary>
internal sealed class RequestRouter(Mailbox[] mailboxes, LoopSpread spread, ReadBoard reads) : IRequestRouter
{
    public bool TryRead(int loop, ClientRequest request) => reads.TryAnswer(loop, request);

    public int Read(int loop, ReadOnlySpan<ClientRequest> run) => reads.Answer(loop, run);

    public void Submit(ClientRequest request)
    {
        if (!mailboxes[spread.LoopOf((ulong)request.ShardId)].TryPost(request))
            request.Fail(RequestOutcome.Overloaded);
    }
}
