using ShardStore.Engine;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;
using ShardStore.Raft;

namespace ShardStore.Node.Shards.Serving;

/// <summary>Decides how a replica serves each request, and keeps the queues that wait for it. Writes go through the
/// leader's log, and so does a read that follows a write of its connection. Other reads wait at the
/// <see cref="ReadBarrier"/>, unless the leader has a lease or is the only voter. Owned by the loop.</summary>
internal sealed class ShardRequests
{
    private readonly IShardLoop _loop;
    private readonly ShardReads _reads;
    private readonly ShardProposals _proposals;
    private readonly ShardExpiry _expiry;
    private readonly LinkedList<ShardQueue>?[] _waiting =
        new LinkedList<ShardQueue>?[WaitReason.Script - WaitReason.Disk + 1];

    private bool _isActive;

    public ShardRequests(RequestDispatcher dispatcher, ReplicaGroup group)
    {
        (Dispatcher, _loop, Group, Shard) = (dispatcher, dispatcher.Loop, group, group.Shard!);
        Cold = new ColdKeys(dispatcher, group);
        Locks = new ShardLocks(_loop, group, Activate);
        group.Sealer.TryDrain = Locks.TryDrain;
        Barrier = new ReadBarrier(dispatcher, group, Activate);
        _reads = new ShardReads(_loop, group, Shard, Barrier, Activate);
        _proposals = new ShardProposals(_loop, group, this);
        _expiry = new ShardExpiry(_loop, group, Shard, dispatcher);
        group.OnReadState = Barrier.OnReadState;
        group.Processed = OnProcessed;
    }

    public RequestDispatcher Dispatcher { get; }

    public ReplicaGroup Group { get; }

    public ShardReplica Shard { get; }

    public ColdKeys Cold { get; }

    public ShardLocks Locks { get; }

    public ReadBarrier Barrier { get; }

    public bool HasDeadlines => HasWaiting || Locks.ReservationCount > 0 || _proposals.IsInterleaving;

    /// <inheritdoc cref="ShardReads.MayRead"/>
    public bool MayRead => _reads.MayRead;

    public ShardOutages Outages => _expiry.Outages;

    private bool HasWaiting => Array.Exists(_waiting, static list => list?.Count > 0);

    /// <summary>Every write that this leader has admitted is applied, and no transaction is undecided.</summary>
    public bool AreWritesApplied => Group.IsReadyLeader && !_proposals.HasUnproposed
        && Group.Checkpoints.Applied >= Locks.LastWrite && Shard.Commands.Intents.AnyHolder() is null;

    public bool CanServe(ClientRequest request) => Group.Raft.Role == RaftRole.Leader
        ? Group.AcceptsWrites
        : request is { Options.ReadOnlyConnection: true, IsWrite: false }
            && Group.IsServing && !Group.Raft.Leader.IsNone && _loop.Damage.IsSound(Group);

    /// <summary>Starts or completes the next request of a queue, or returns why it has to wait.</summary>
    public WaitReason Start(ShardQueue queue, ClientRequest request)
    {
        var wouldRestartCopy = request is { Slot: < 0, IsWrite: true, Spec: not TransactionStep }
            && Group.CopyOut?.MustNotRestart == true;
        if (queue.NeedsPause || wouldRestartCopy || !_loop.Clock.IsSettled)
            return WaitReason.Leader;
        if (request.MayFillTurn && _loop.IsOutOfTime)
            return WaitReason.Turn;
        Cold.Fetch(request);
        // A new leader knows all intents only once it has applied an entry of its term.
        var isLeader = Group.Raft.Role == RaftRole.Leader;
        if (isLeader && !Group.IsReadyLeader)
            return WaitForLock(request);
        if (!Locks.Admits(request))
            return OnLocked(queue, request);
        if (!isLeader)
            return StartOnFollower(queue, request);
        if (Cold.IsFetching(request))
            return WaitReason.Disk;
        if (!request.IsWrite && !request.Queued.NeedsLog && queue.StartedWrites == 0)
        {
            // An earlier read in the log will see writes that are not committed yet, so this one would go back in time.
            return queue.Started > 0 ? WaitReason.Predecessors : StartRead(queue, request);
        }
        if (_loop.Admission.WaitsForEviction(request, Group))
            return WaitReason.Eviction;
        if (_loop.Admission.RefusalOf(request, Group) is not { } refusal)
            return Group.Throttle is null ? _proposals.Start(queue, request) : StartThrottled(queue, request);
        if (queue.Started > 0)
            return WaitReason.Predecessors;
        request.Fail(refusal);
        return WaitReason.None;
    }

    public LinkedList<ShardQueue> WaitingFor(WaitReason reason) => _waiting[reason - WaitReason.Disk] ??= [];

    /// <summary>Advances the queues of each reason in the order of their arrival, until one has to keep waiting.
    /// </summary>
    public void RetryWaiting()
    {
        // Those that wait for different keys must not hold up each other.
        if (_waiting[WaitReason.Lock - WaitReason.Disk] is { Count: > 0 } locked && Locks.TakeChange())
        {
            while (locked.First?.Value is { } queue)
                Dispatcher.Wake(queue);
        }
        foreach (var list in _waiting)
        {
            for (ShardQueue? tried = null; list?.First?.Value is { } first && first != tried; tried = first)
                Dispatcher.Advance(first);
        }
    }

    /// <summary>Asks for <see cref="RetryWaiting"/> and <see cref="Flush"/>.</summary>
    public void Activate()
    {
        if (!_isActive)
            Dispatcher.Activate(this);
        _isActive = true;
    }

    /// <summary>Sends off what has started in this turn.</summary>
    public void Flush()
    {
        _isActive = false;
        _proposals.Flush();
        _proposals.ContinueLargeWrite();
        Barrier.Ask();
        _expiry.Continue();
        if (_expiry.CanContinue || (Locks.HasChanged && _waiting[WaitReason.Lock - WaitReason.Disk]?.Count > 0))
            Activate();
    }

    /// <summary>Called ten times per second, for expiry and for the waits that have a deadline.</summary>
    public void Poll()
    {
        _expiry.Poll();
        Locks.Poll();
        OnProcessed();
    }

    private WaitReason StartRead(ShardQueue queue, ClientRequest request)
    {
        if (request.Spec is TransactionStep || Group.ReadsAlone)
            return _reads.Start(queue, request);
        var reason = Barrier.Admit(request.Queued.ArrivalTurn);
        if (reason == WaitReason.None)
            return _reads.Start(queue, request);
        Activate();
        return reason;
    }

    /// <summary>Only new writes wait, because the later steps of a transaction release locks.</summary>
    private WaitReason StartThrottled(ShardQueue queue, ClientRequest request)
    {
        if (!request.IsWrite || request.Spec is TransactionStep { Kind: not StepKind.Prepare })
            return _proposals.Start(queue, request);
        var (throttle, started, bytes) = (Group.Throttle!, queue.Started, request.PayloadBytes);
        var isOverdue = _loop.NowMicros - request.SubmittedMicros > _loop.Options.ProposalMsMax * 500L;
        if (!throttle.Admits(_loop.NowMicros) && !isOverdue)
            return WaitReason.Throttle;
        var reason = _proposals.Start(queue, request);
        throttle.Charge(queue.Started > started ? bytes : 0);
        return reason;
    }

    private WaitReason OnLocked(ShardQueue queue, ClientRequest request)
    {
        if (request.Spec is not TransactionStep step || step.MayWait(request.Arguments.List))
        {
            Dispatcher.LockWaitCount += request.Queued.HasAwaitedLock ? 0 : 1;
            request.Queued.HasAwaitedLock = true;
            var reason = WaitForLock(request);
            queue.LockedMicros = reason == WaitReason.Lock ? _loop.NowMicros : 0;
            return reason;
        }
        if (queue.Started > 0)
            return WaitReason.Predecessors;
        request.Reply.WriteRaw(TransactionStep.No);
        request.Complete();
        return WaitReason.None;
    }

    /// <summary>An intent stays while its home shard has no majority. A request that is held this late fails.</summary>
    private WaitReason WaitForLock(ClientRequest request) =>
        _loop.NowMicros - request.SubmittedMicros > _loop.Options.ProposalMsMax * 1000L
            ? WaitReason.Leader
            : WaitReason.Lock;

    private WaitReason StartOnFollower(ShardQueue queue, ClientRequest request)
    {
        if (queue.Started > 0)
            return WaitReason.Predecessors;
        if (Cold.IsFetching(request))
        {
            // A disk that hangs must not keep the client from being redirected to the leader.
            var isOverdue = _loop.NowMicros - request.SubmittedMicros > _loop.Options.HoldMsMax * 500L;
            return isOverdue ? Dispatcher.Redirector.Start(queue, request, Group) : WaitReason.Disk;
        }
        Activate();
        var reason = Barrier.Admit(Math.Max(request.Queued.ArrivalTurn, queue.IdleTurn));
        return reason != WaitReason.None || _reads.TryServeOnFollower(request)
            ? reason
            : Dispatcher.Redirector.Start(queue, request, Group);
    }

    private void OnProcessed()
    {
        if (Dispatcher.HeldNow > 0 && Shard.Commands.Lifecycle.IsSealed)
            Dispatcher.RetryHeld();
        if (_expiry.CanContinue || HasWaiting || _proposals.IsInterleaving)
            Activate();
    }
}
