using System.Collections.Concurrent;
using ShardStore.Node.Shards.Requests;

namespace ShardStore.Node.Coordination.Forwarding;

/// <summary>Requests of one connection that run in order, as a transaction across shards. The coordinator sets their
/// outcomes, and then calls back on any thread. Requests that it has skipped must be repeated one by one.</summary>
internal sealed class TransactionSubmission(List<ClientRequest> requests, Action done)
{
    private volatile ConcurrentQueue<ClientRequest>? _offered;

    /// <summary>Owned by the coordinator until it calls back.</summary>
    public List<ClientRequest> Requests => requests;

    public ClientRequest First { get; } = requests[0];

    public bool IsWrite { get; } = requests.Exists(static request => request.IsWrite);

    public Action Done => done;

    /// <summary>The connection's next requests. The coordinator may move them to <see cref="Requests"/>.</summary>
    public ConcurrentQueue<ClientRequest>? Offered => _offered;

    /// <summary>How many requests were ever offered. Owned by the connection's loop.</summary>
    public int OfferCount { get; private set; }

    public void Offer(ClientRequest request)
    {
        (_offered ??= new()).Enqueue(request);
        OfferCount++;
    }
}
