using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;

namespace ShardStore.Node.Shards.Serving;

/// <summary>Fetches the keys of a shard's requests from disk before they run. This affects only when a request runs,
/// so it does no harm if the request or its queue has been reused by the end of a fetch. Owned by the loop.</summary>
internal sealed class ColdKeys(RequestDispatcher dispatcher, ReplicaGroup group)
{
    private readonly HashSet<ClientRequest> _fetching = [];

    public bool IsFetching(ClientRequest request) => _fetching.Count > 0 && _fetching.Contains(request);

    /// <summary>The keys of the requests behind it are fetched at the same time.</summary>
    public void Fetch(ClientRequest first)
    {
        if (!group.Prefetch.IsNeeded)
            return;
        var examined = 0;
        for (var request = first;
            request is { Queued.IsExamined: false } && _fetching.Count < dispatcher.Loop.Options.HeldMax;
            request = request.Queued.Behind)
        {
            if (examined++ % KeyPrefetch.PrefetchedBucketsMax == 0 && request.Queued.Behind is not null)
                group.Prefetch.PrefetchIndex(request);
            request.Queued.IsExamined = true;
            group.Prefetch.Examine(request);
            if (group.Prefetch.FoundAny())
                Await(request, request.Queued.Queue!);
        }
    }

    private void Await(ClientRequest request, ShardQueue queue)
    {
        _fetching.Add(request);
        group.Prefetch.Fetch(() =>
        {
            _fetching.Remove(request);
            if (queue.Reason == WaitReason.Disk)
                dispatcher.Wake(queue);
        });
    }
}
