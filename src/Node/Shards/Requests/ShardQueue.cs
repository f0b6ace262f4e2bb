using ShardStore.Storage;

namespace ShardStore.Node.Shards.Requests;

/// <summary>Why the next request of a <see cref="ShardQueue"/> has not started. A shard keeps the queues that wait for
/// one of the reasons from <see cref="Disk"/> on, and retries them in this order.</summary>
internal enum WaitReason
{
    None,

    /// <summary>Earlier requests of the queue are in progress, and this one cannot follow them.</summary>
    Predecessors,

    /// <summary>The loop has not had time for it yet.</summary>
    Turn,

    /// <summary>No leader can accept it, because of an election, a leader transfer or a split.</summary>
    Leader,

    /// <summary>The node is above maxmemory.</summary>
    Eviction,

    /// <summary>Its keys are being fetched.</summary>
    Disk,

    /// <summary>A transaction across shards has locked one of its keys, or a new leader does not know yet.</summary>
    Lock,

    /// <summary>The leader is applying committed entries.</summary>
    Apply,

    /// <summary>A majority has yet to confirm the commit index, or this replica has yet to apply it.</summary>
    ReadIndex,

    /// <summary>Another large value of the shard is being read.</summary>
    LargeRead,

    /// <summary>Another large value of the shard is being written.</summary>
    LargeWrite,

    /// <summary>The shard's writers are slowed down, so that a replica can catch up.</summary>
    Throttle,

    /// <summary>A script needs the whole log to be applied, so nothing may be added to it.</summary>
    Script,
}

/// <summary>Holds one connection's requests for one shard until they are complete, and alone keeps their order. A
/// request starts only when its predecessors are complete, or when it follows them on a path that keeps the order
/// itself. Such a path is the log within one term, or <see cref="Forwarded"/>. Owned by the shard's loop.</summary>
internal sealed class ShardQueue
{
    /// <summary>The path of a request that nothing may follow.</summary>
    public const ulong Alone = 0;

    public const ulong Forwarded = ulong.MaxValue;

    private readonly Action<ShardQueue> _onIdle;
    private ClientRequest? _first;
    private ClientRequest? _last;
    private ulong _path;

    /// <param name="onIdle">Called when the last request in progress has completed or was taken back.</param>
    public ShardQueue(Action<ShardQueue> onIdle) => (_onIdle, Place) = (onIdle, new LinkedListNode<ShardQueue>(this));

    /// <summary>Identifies the connection and the shard. It is 0 while the queue is in the pool.</summary>
    public long Key { get; set; }

    /// <summary>The first request that has not started.</summary>
    public ClientRequest? Next { get; private set; }

    public int Count { get; private set; }

    public int Started { get; private set; }

    public int StartedWrites { get; private set; }

    public WaitReason Reason { get; private set; }

    /// <summary>Its place among the queues that wait for the same reason.</summary>
    public LinkedListNode<ShardQueue> Place { get; }

    /// <summary>An attempt has failed, and would probably fail again if it were repeated at once.</summary>
    public bool NeedsPause { get; set; }

    /// <summary>When the queue last waited for a lock. That wait does not shorten the wait for a leader.</summary>
    public long LockedMicros { get; set; }

    /// <summary>The loop's turn in which the requests in progress last ended.</summary>
    public ulong IdleTurn { get; set; }

    public bool CanStart(ulong path) => Started == 0 || (path != Alone && path == _path);

    public void Add(ClientRequest request)
    {
        Invariant.Check(request.Queued.Queue is null, "a request is in at most one queue");
        (request.Queued.Queue, request.Queued.IsExamined, request.Queued.NeedsLog) = (this, false, false);
        _last?.Queued.Behind = request;
        _last = request;
        _first ??= request;
        Next ??= request;
        Count++;
    }

    /// <summary>A queue that already waits in the list keeps its place.</summary>
    public void Wait(WaitReason reason, LinkedList<ShardQueue>? list = null)
    {
        Reason = reason;
        if (Place.List == list)
            return;
        Place.List?.Remove(Place);
        list?.AddLast(Place);
    }

    public void Start(ClientRequest request, ulong path)
    {
        Invariant.Check(request == Next && CanStart(path), "a request starts after its predecessors, or follows them");
        (Next, _path, request.Queued.IsStarted) = (request.Queued.Behind, path, true);
        Started++;
        StartedWrites += request.IsWrite ? 1 : 0;
        Wait(WaitReason.None);
    }

    /// <summary>Moves the cursor back to a request whose attempt had no effect. If later ones have started, they cannot
    /// have an effect either, and the queue waits for them to come back.</summary>
    public void TakeBack(ClientRequest request)
    {
        if (request.Queued.Behind == Next)
            Next = request;
        else
            _path = Alone;
        EndAttempt(request);
    }

    /// <summary>Takes back a request, which is started again at the next tick.</summary>
    public void Retry(ClientRequest request)
    {
        NeedsPause = true;
        request.Reply.Clear();
        TakeBack(request);
    }

    /// <summary>Removes a request that is complete.</summary>
    public void Remove(ClientRequest request)
    {
        ClientRequest? before = null;
        for (var each = _first!; each != request; each = each.Queued.Behind!)
        {
            Invariant.Check(
                request.Queued.IsStarted && (each.Queued.IsStarted || request.Outcome == RequestOutcome.Unknown),
                "a request does not overtake one that has yet to run");
            before = each;
        }
        if (before is null)
            _first = request.Queued.Behind;
        else
            before.Queued.Behind = request.Queued.Behind;
        if (_last == request)
            _last = before;
        (request.Queued.Queue, request.Queued.Behind) = (null, null);
        Count--;
        if (request.Queued.IsStarted)
        {
            EndAttempt(request);
            return;
        }
        Next = _first;
        Wait(WaitReason.None);
    }

    private void EndAttempt(ClientRequest request)
    {
        Invariant.Check(request.Queued.IsStarted, "an attempt ends only once");
        request.Queued.IsStarted = false;
        StartedWrites -= request.IsWrite ? 1 : 0;
        if (--Started > 0)
            return;
        Next = _first;
        _onIdle(this);
    }
}
