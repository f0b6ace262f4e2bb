using System.Collections.Immutable;
using ShardStore.Engine;
using ShardStore.Node.Shards.Routing;

namespace ShardStore.Node.Interfaces.Server.Blocking;

/// <summary>Decides when each blocked call of a node makes its next attempt. A call joins the queues of its keys before
/// its first attempt, so it cannot miss a write. It is always either parked or taking exactly one step, and whatever
/// happens during a step only marks it for another one. A timeout therefore never races with an attempt. The queues
/// belong to keys instead of shards, so they survive splits and merges. Thread-safe.</summary>
internal sealed class BlockedClients(IClusterView cluster) : IKeyWatcher
{
    /// <summary>A waiting client whose other keys are unavailable delays a pusher only this long.</summary>
    private const long BarrierMsMax = 2_000;

    private readonly Lock _gate = new();
    private readonly WaitQueues _queues = new();
    private readonly Dictionary<BlockedCall, long> _arrivals = [];
    private readonly Queue<BlockedCall> _woken = new();
    private readonly Queue<ServiceBarrier> _barriers = new();

    // Orders the barriers and the starts of steps.
    private long _moment;
    private long _lastArrival;
    private ShardMap? _seenMap;
    private bool _isRunning;

    /// <summary>The clients whose first attempt found nothing and that have no reply yet.</summary>
    public int Count { get; private set; }

    public void Add(BlockedCall call)
    {
        lock (_gate)
        {
            _arrivals.Add(call, ++_lastArrival);
            call.Leadership = LeadershipOf(call.Slot);
            call.CurrentAt = call.StepAt = _moment;
            call.Join(_queues);
        }
    }

    /// <summary>The attempt of a call has found nothing.</summary>
    public void Park(BlockedCall call)
    {
        lock (_gate)
        {
            Count += call.IsWaiting ? 0 : 1;
            call.IsWaiting = call.IsParked = true;
            // Only the oldest call hears of every write, so only its attempt can prove that the key is empty.
            foreach (var (queue, place) in call.Places)
                queue.Window = place.Previous is null && !call.WasWoken ? 0 : Math.Min(queue.Window, 1);
            if (call.WasWoken)
                Wake(call);
            call.CurrentAt = call.StepAt;
            foreach (var (queue, _) in call.Places)
                AdvanceBarriers(queue);
        }
        RunWoken();
    }

    /// <summary>The call may have been woken for an element that it did not take, so the next ones get their turn.
    /// </summary>
    public void Remove(BlockedCall call)
    {
        lock (_gate)
        {
            _arrivals.Remove(call);
            Count -= call.IsWaiting ? 1 : 0;
            call.IsWaiting = false;
            foreach (var (queue, place) in call.Places)
            {
                _queues.Remove(queue, place);
                if (!queue.IsBroadcast)
                    Wake(queue, queue.Type == BlockedCall.LaneType ? int.MaxValue : queue.Window);
                AdvanceBarriers(queue);
            }
            call.Places.Clear();
        }
        RunWoken();
    }

    /// <summary>Ends the wait. Returns false if the call already has its reply.</summary>
    public bool Interrupt(BlockedCall call, Interruption reason)
    {
        lock (_gate)
        {
            if (!_arrivals.ContainsKey(call))
                return false;
            if (reason > call.Interruption)
                call.Interruption = reason;
            Wake(call);
        }
        RunWoken();
        return true;
    }

    /// <summary>Calls back once the waiting clients have taken what the key holds now. The report of its last change
    /// may still be on its way here, so only a new attempt proves that. The callback must only post.</summary>
    public void Serve(ReadOnlySpan<byte> key, long nowMs, Action done)
    {
        lock (_gate)
        {
            var queues = _queues.Of(key);
            var barrier = new ServiceBarrier(++_moment, nowMs + BarrierMsMax, queues.Count + 1, done);
            _barriers.Enqueue(barrier);
            foreach (var queue in queues)
            {
                queue.Barriers.Enqueue(barrier);
                Wake(queue, queue.IsBroadcast ? int.MaxValue : 0);
                AdvanceBarriers(queue);
            }
            barrier.PassQueue();
        }
        RunWoken();
    }

    public void EndOverdueBarriers(long nowMs)
    {
        lock (_gate)
        {
            while (_barriers.TryPeek(out var oldest) && (oldest.IsOver || oldest.DeadlineMs <= nowMs))
                _barriers.Dequeue().End();
        }
    }

    /// <summary>Wakes the calls whose shard has a new leader or has been replaced. Their attempts are then redirected
    /// like any other request.</summary>
    public void FollowLeaders()
    {
        var map = cluster.Map;
        if (Interlocked.Exchange(ref _seenMap, map) == map)
            return;
        lock (_gate)
            WakeInOrder(call => call.Leadership != LeadershipOf(call.Slot));
        RunWoken();
    }

    public void OnWritten(int database, ReadOnlySpan<byte> key, KeyType type) => OnChanged(database, key, type);

    public void OnDeleted(int database, ReadOnlySpan<byte> key) => OnChanged(database, key, type: null);

    /// <summary>A swap may have brought elements for anyone. The clients of other shards and databases are woken too,
    /// which only costs them an attempt.</summary>
    public void OnCleared()
    {
        lock (_gate)
        {
            foreach (var queue in _queues.All)
            {
                OnChanged(queue, type: null);
                Wake(queue, int.MaxValue);
            }
        }
        RunWoken();
    }

    /// <summary>Another node reports a change only once, so every queue must make an attempt, which asks again.
    /// </summary>
    public void OnRemoteChange(ReadOnlySpan<byte> key)
    {
        if (!_queues.Contains(key))
            return;
        lock (_gate)
        {
            foreach (var queue in _queues.Of(key))
                OnChanged(queue, queue.Type);
        }
        RunWoken();
    }

    public void WakeForwarded()
    {
        lock (_gate)
            WakeInOrder(call => call.IsForwarded);
        RunWoken();
    }

    private void OnChanged(int database, ReadOnlySpan<byte> key, KeyType? type)
    {
        if (!_queues.Contains(key))
            return;
        lock (_gate)
        {
            foreach (var queue in _queues.Of(key))
            {
                if (queue.Database == database)
                    OnChanged(queue, type);
            }
        }
        RunWoken();
    }

    private void OnChanged(WaitQueue queue, KeyType? type)
    {
        queue.IsKeyGone = queue.Type != type;
        // A consumer group ends with its stream, whereas other clients continue to wait for the key.
        if (queue.IsKeyGone)
            queue.Window = queue.Group is null ? 0 : queue.Calls.Count;
        else
            queue.Window = queue.IsBroadcast ? queue.Calls.Count : Math.Min(queue.Window + 1, queue.Calls.Count);
        Wake(queue, queue.Window);
    }

    private void AdvanceBarriers(WaitQueue queue)
    {
        BlockedCall? unserved = null;
        while (queue.Barriers.TryPeek(out var oldest) && (unserved = oldest.FindUnserved(queue)) is null)
            queue.Barriers.Dequeue().PassQueue();
        if (unserved is { IsParked: true })
            Wake(unserved);
    }

    private void WakeInOrder(Func<BlockedCall, bool> isAffected)
    {
        foreach (var call in _arrivals.Keys.Where(isAffected).OrderBy(call => _arrivals[call]))
            Wake(call);
    }

    private void Wake(WaitQueue queue, int count)
    {
        for (var place = queue.Calls.First; place is not null && count-- > 0; place = place.Next)
            Wake(place.Value);
    }

    private void Wake(BlockedCall call)
    {
        if (call.IsParked)
            _woken.Enqueue(call);
        (call.IsParked, call.WasWoken) = (false, true);
    }

    /// <summary>One thread at a time runs the steps, outside the lock. This keeps the attempts in order, and a step
    /// that wakes further calls does not recurse.</summary>
    private void RunWoken()
    {
        for (var isRunner = false; TakeWoken(isRunner) is { } call; isRunner = true)
            call.Continue();
    }

    private BlockedCall? TakeWoken(bool isRunner)
    {
        lock (_gate)
        {
            if (_isRunning && !isRunner)
                return null;
            _isRunning = _woken.TryDequeue(out var call);
            if (call is not null)
                (call.WasWoken, call.StepAt, call.Leadership) = (false, _moment, LeadershipOf(call.Slot));
            return call;
        }
    }

    private Leadership LeadershipOf(int slot)
    {
        var (map, led) = (cluster.Map, cluster.LedShards);
        if (slot < 0)
            return new Leadership(map.Retired.Count, (ulong)map.Shards.Sum(each => (long)each.LeaderTerm), led.Length);
        return map.ShardOfSlot(slot) is { } shard
            ? new Leadership(shard.Id, shard.LeaderTerm, led.BinarySearch(shard.Id) >= 0 ? 1 : 0) : default;
    }
}

/// <summary>Changes whenever a slot gets another shard or leader.</summary>
internal readonly record struct Leadership(int ShardId, ulong Term, int LedHere);

/// <summary>Why a wait ends without an element. A later reason in this list overrides an earlier one.</summary>
internal enum Interruption
{
    None,
    Timeout,

    /// <summary>CLIENT UNBLOCK with ERROR.</summary>
    Error,

    /// <summary>The node is stopping. The connection is closed, which makes clients try another node.</summary>
    Stopping,
    Disconnected,
}
