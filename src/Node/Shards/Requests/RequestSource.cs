namespace ShardStore.Node.Shards.Requests;

/// <summary>A connection or a forwarded call, whose requests for each shard must keep their order. Owned by the loop
/// on which they arrive.</summary>
internal sealed class RequestSource(IRequestRouter router, int loop)
{
    private static long s_lastId;

    // The shards that may have a queue for this source, by the low six bits of their ids.
    private ulong _busyShards;
    private int _submitted;
    private int _completed;

    public long Id { get; } = Interlocked.Increment(ref s_lastId);

    public bool IsIdle => _submitted == Volatile.Read(ref _completed);

    /// <summary>Writes the reply of a read at once if that overtakes nothing. The caller completes it.</summary>
    public bool TryRead(ClientRequest request)
    {
        if (IsIdle)
            _busyShards = 0;
        return !request.IsWrite && (_busyShards & (1UL << request.ShardId)) == 0 && router.TryRead(loop, request);
    }

    public void Submit(ClientRequest request)
    {
        _busyShards |= 1UL << request.ShardId;
        _submitted++;
        request.Source = this;
        router.Submit(request);
    }

    /// <summary>Any thread.</summary>
    public void OnCompleted() => Interlocked.Increment(ref _completed);
}
