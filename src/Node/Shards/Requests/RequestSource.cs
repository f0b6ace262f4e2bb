namespace ShardStore.Node.Shards.Requests;

/// <summary>A connection or a forwarded call, whose requests for each shard must keep their order. A read that cannot
/// be confirmed is repeated by its shard, so later requests for that shard wait here until the outcome is known. Owned
/// by the loop on which they arrive.</summary>
internal sealed class RequestSource(IRequestRouter router, int loop) : IReadWaiter
{
    private static long s_lastId;

    // Reads that have their replies, and the requests behind them. The latter already have this as their source.
    private Queue<ClientRequest>? _waiting;

    // The shards that may have a queue for this source, and those that may have waiting requests. Both are sets of the
    // low six bits of their ids.
    private ulong _busyShards;
    private ulong _waitingShards;
    private int _submitted;
    private int _completed;

    public long Id { get; } = Interlocked.Increment(ref s_lastId);

    /// <summary>No shard has a request of this source, or is about to get one.</summary>
    public bool IsIdle => _submitted == Volatile.Read(ref _completed);

    public bool HasUnconfirmed => _waitingShards != 0;

    /// <summary>Writes the reply of a read at once if that overtakes nothing. <see cref="Finish"/> must follow.
    /// </summary>
    public bool TryRead(ClientRequest request, ReadProof proof)
    {
        if (IsIdle)
            _busyShards = 0;
        return !request.IsWrite && (_busyShards & BitOf(request)) == 0 && router.TryRead(loop, request, proof);
    }

    /// <summary>Completes a read that has its reply, as soon as that is known to be current.</summary>
    public void Finish(ClientRequest read)
    {
        if (read.Forwarding.Unconfirmed is null && (_waitingShards & BitOf(read)) == 0)
        {
            read.Complete();
            return;
        }
        _waitingShards |= BitOf(read);
        (_waiting ??= new()).Enqueue(read);
        if (read.Forwarding.Unconfirmed is not null)
            router.Confirm(loop, read, this);
    }

    public void Submit(ClientRequest request)
    {
        Adopt(request);
        if ((_waitingShards & BitOf(request)) != 0)
            _waiting!.Enqueue(request);
        else
            router.Submit(request);
    }

    /// <summary>Any thread.</summary>
    public void OnCompleted() => Interlocked.Increment(ref _completed);

    public void OnReadsEnded()
    {
        while (_waiting!.TryPeek(out var next) && next.Forwarding.Unconfirmed is null)
        {
            if (next is { Source: null, Forwarding.IsForFollower: false } && next.Outcome == RequestOutcome.Skipped)
                RepeatReadsOf(BitOf(next));
            _waiting.Dequeue();
            if (_waiting.Count == 0)
                _waitingShards = 0;
            if (next.Source is null)
            {
                next.Complete();
                continue;
            }
            next.DiscardReply();
            next.Outcome = RequestOutcome.Answered;
            router.Submit(next);
        }
    }

    private static ulong BitOf(ClientRequest request) => 1UL << request.ShardId;

    private void Adopt(ClientRequest request)
    {
        _busyShards |= BitOf(request);
        _submitted++;
        request.Source = this;
    }

    /// <summary>The later reads must not keep replies that are older than that of the repeated one.</summary>
    private void RepeatReadsOf(ulong shards)
    {
        foreach (var request in _waiting!)
        {
            if (request.Source is null && BitOf(request) == shards)
                Adopt(request);
        }
    }
}
