using System.Runtime.InteropServices;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Shards.Routing;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Storage;

namespace ShardStore.Node.Shards.Serving;

/// <summary>Puts each request that reaches a loop into its <see cref="ShardQueue"/>, and advances the queues. A request
/// without a leader is held briefly, because stock clients throw on CLUSTERDOWN and TRYAGAIN. Owned by the loop.
/// </summary>
internal sealed class RequestDispatcher(IShardLoop loop, Redirector redirector, KeyHolds holds, ReadConfirmer confirmer)
    : IRequestServer
{
    private const int RequestsPerTurnMax = 50_000;

    /// <summary>What a turn accepts is also copied in it, into entries and frames.</summary>
    private const long BytesPerTurnMax = 4 << 20;

    private const long PollMicros = 100_000;
    private const long StallMicros = 1_000_000;
    private const int PooledQueuesMax = 4096;

    private readonly Dictionary<int, ShardRequests> _shards = [];
    private readonly List<ShardRequests> _active = [];
    private readonly Dictionary<long, ShardQueue> _queues = [];
    private readonly LinkedList<ShardQueue> _ready = [];
    private readonly LinkedList<ShardQueue> _held = [];
    private readonly Stack<ShardQueue> _spareQueues = new();
    private readonly Stack<ClientBatch> _spareBatches = new();
    private readonly Func<ClientRequest, bool> _tryDelay = holds.DelayerFor(loop.Post);
    private long _nextPollMicros;
    private long _lastUnorderedKey;

    public IShardLoop Loop => loop;

    public Redirector Redirector => redirector;

    public ReadConfirmer Confirmer => confirmer;

    public IEnumerable<ShardRequests> Shards => _shards.Values;

    /// <summary>Increases at the end of each turn.</summary>
    public ulong TurnNumber { get; private set; } = 1;

    /// <summary>The loop's entries are encoded here, one after the other.</summary>
    public EntryBuffer EntryBuffer { get; } = new();

    public bool HasWorkLeft => _active.Count + _ready.Count > 0 || confirmer.HasWork;

    public int HeldNow { get; private set; }

    public long HeldTotal { get; private set; }

    public long LockWaitCount { get; set; }

    /// <summary>The latencies of the shards that have left this node.</summary>
    public LatencyCounts LatencyBefore { get; } = new();

    public int LeaderOf(int shardId) => redirector.LeaderOf(shardId, _shards.GetValueOrDefault(shardId)?.Group);

    public bool HasDeadlines(ReplicaGroup group) => _shards.GetValueOrDefault((int)group.Id)?.HasDeadlines == true;

    public void OnGroupAdded(ReplicaGroup group) => _shards.Add((int)group.Id, new ShardRequests(this, group));

    public void OnGroupRemoved(ReplicaGroup group)
    {
        if (!_shards.Remove((int)group.Id, out var shard))
            return;
        shard.Activate();
        var latency = new LatencyCounts();
        shard.Shard.Meter.CopyLatencyTo(latency);
        LatencyBefore.Add(latency);
    }

    /// <summary>Waiting requests go before new ones, and all writes of the turn to a shard share an entry.</summary>
    public void Turn()
    {
        for (var i = 0; i < _active.Count; i++)
            _active[i].RetryWaiting();
        for (var left = _ready.Count; left > 0 && _ready.First?.Value is { } queue; left--)
        {
            queue.Wait(WaitReason.None);
            Advance(queue);
        }
        var (now, bytes) = (loop.NowMicros, 0L);
        for (var taken = 0; taken < RequestsPerTurnMax && bytes < BytesPerTurnMax
            && loop.Mailbox.TryTake(out ClientRequest? request); taken++)
        {
            bytes += request.PayloadBytes;
            if (request.SubmittedMicros == 0)
                request.SubmittedMicros = now;
            request.Queued.TryDelay = request.Forwarding.IsFromPeer ? null : _tryDelay;
            Accept(request);
        }
        var count = _active.Count;
        for (var i = 0; i < count; i++)
            _active[i].Flush();
        _active.RemoveRange(0, count);
        TurnNumber++;
        confirmer.Turn();
    }

    public void Tick(long nowMicros, IReadOnlyList<ReplicaGroup> groups)
    {
        RetryHeld();
        if (nowMicros < _nextPollMicros || !loop.Clock.IsSettled)
            return;
        // A node that was suspended cannot tell whether its shards had a majority meanwhile.
        if (_nextPollMicros != 0 && nowMicros - _nextPollMicros > StallMicros)
        {
            foreach (var shard in _shards.Values)
                shard.Outages.Add(_nextPollMicros, nowMicros);
        }
        _nextPollMicros = nowMicros + PollMicros;
        for (var i = 0; i < groups.Count; i++)
            _shards.GetValueOrDefault((int)groups[i].Id)?.Poll();
    }

    public void RetryHeld()
    {
        while (_held.First?.Value is { } queue)
        {
            HeldNow -= queue.Count;
            var oldest = loop.NowMicros - (loop.Options.HoldMsMax * 1000L);
            while (queue.Next is { } request && Math.Max(request.SubmittedMicros, queue.LockedMicros) < oldest)
                request.Fail(RequestOutcome.Unavailable);
            queue.NeedsPause = false;
            Wake(queue);
        }
        Invariant.Check(HeldNow == 0, "a held queue changes only by new requests");
    }

    public void Activate(ShardRequests shard) => _active.Add(shard);

    public void Wake(ShardQueue queue) => queue.Wait(WaitReason.Turn, _ready);

    public ClientBatch NewBatch(ShardMeter meter)
    {
        var batch = _spareBatches.TryPop(out var spare) ? spare : new ClientBatch(loop.Clock, _spareBatches);
        batch.Meter = meter;
        return batch;
    }

    /// <summary>Starts the requests of a queue until one has to wait.</summary>
    public void Advance(ShardQueue queue)
    {
        while (queue.Next is { } request)
        {
            _shards.TryGetValue(request.ShardId, out var shard);
            var reason = shard?.CanServe(request) == true
                ? shard.Start(queue, request)
                : redirector.Start(queue, request, shard?.Group);
            if (reason != WaitReason.None && TryWait(queue, reason, shard))
                return;
        }
        if (queue.Count == 0)
            Recycle(queue);
    }

    private void Accept(ClientRequest request)
    {
        var key = request.Source is { } source
            ? (source.Id * (ShardMap.ShardIdMax + 1)) + request.ShardId
            : --_lastUnorderedKey;
        var queue = CollectionsMarshal.GetValueRefOrAddDefault(_queues, key, out _)
            ??= _spareQueues.TryPop(out var spare) ? spare : new ShardQueue(OnIdle);
        var isHeld = queue.Place.List == _held;
        if (isHeld && !TryHold(1))
        {
            request.Fail(RequestOutcome.Overloaded);
            return;
        }
        (queue.Key, request.Queued.ArrivalTurn) = (key, TurnNumber);
        queue.Add(request);
        if (queue.Reason == WaitReason.None)
            Advance(queue);
        else if (!isHeld && _shards.TryGetValue(request.ShardId, out var shard) && shard.CanServe(request))
            shard.Cold.Fetch(request);
    }

    private bool TryWait(ShardQueue queue, WaitReason reason, ShardRequests? shard)
    {
        if (reason >= WaitReason.Disk)
            queue.Wait(reason, shard!.WaitingFor(reason));
        else if (queue.Started > 0)
            queue.Wait(WaitReason.Predecessors);
        else if (reason == WaitReason.Turn)
            Wake(queue);
        else if (TryHold(queue.Count))
            queue.Wait(reason, _held);
        else
            queue.Next!.Fail(RequestOutcome.Overloaded);
        return queue.Reason != WaitReason.None;
    }

    private bool TryHold(int count)
    {
        if (HeldNow + count > loop.Options.HeldMax)
            return false;
        HeldNow += count;
        HeldTotal += count;
        return true;
    }

    private void OnIdle(ShardQueue queue)
    {
        queue.IdleTurn = TurnNumber;
        if (queue.Count == 0)
            Recycle(queue);
        else if (queue.Reason <= WaitReason.Predecessors)
            Wake(queue);
    }

    private void Recycle(ShardQueue queue)
    {
        queue.Wait(WaitReason.None);
        if (_queues.Remove(queue.Key) && _spareQueues.Count < PooledQueuesMax)
            _spareQueues.Push(queue);
        (queue.Key, queue.NeedsPause, queue.LockedMicros) = (0, false, 0);
    }
}
