using System.Buffers;
using ShardStore.Node.Requests;
using ShardStore.Node.Routing;
using ShardStore.Node.Telemetry;
using ShardStore.Raft;

namespace ShardStore.Node.Replication;

/// <summary>Takes client requests to the shard that serves them here, sends clients elsewhere with one MOVED, and
/// holds what has no leader for a moment: stock clients throw on CLUSTERDOWN and TRYAGAIN, but wait gladly.
/// </summary>
public sealed class RequestDispatcher(ReplicaHost host)
{
    public const string UnknownOutcome = "SHARDSTORE.UNKNOWN the outcome of this write is unknown and it may still be "
        + "applied; read the key, or retry with SHARDSTORE.ONCE";
    public const string ClusterDown = "CLUSTERDOWN The shard of this slot has no reachable leader";
    private const string Overloaded = "SHARDSTORE.OVERLOADED too many requests are waiting on this node; retry later";

    private const int RequestsPerTurnMax = 50_000;

    /// <summary>What is taken in a turn is copied in it, into entries and frames.</summary>
    private const long BytesPerTurnMax = 4 << 20;
    private const long ExpiryMicros = 100_000;
    private const long StallMicros = 1_000_000;
    private const int BatchesKept = 256;
    private readonly Dictionary<int, ShardRequests> _shards = [];
    private readonly List<ShardRequests> _active = [];

    // The lowest sequence number among the held requests of each shard.
    private readonly Dictionary<int, long> _heldByShard = [];
    private List<ClientRequest> _held = [];
    private readonly Stack<ClientBatch> _batches = new();
    private readonly LatencyCounts _latencyOfOne = new();
    private long _nextExpiryMicros;
    private long _accepted;
    private bool _isHeldInOrder = true;
    private bool _isRetryDue;
    private List<ClientRequest> _retrying = [];

    /// <summary>Where the loop learns who leads a shard that is not led here; set by the placement part.</summary>
    public Func<ShardMap> Map { get; set; } = () => ShardMap.Empty;

    /// <summary>Takes a request that another node leads the shard of, with that node and the redirection to it; false:
    /// the client is redirected. Set by the part that knows who has led.</summary>
    public Func<ClientRequest, int, string, bool> PassOn { get; set; } = (_, _, _) => false;

    /// <inheritdoc cref="IClusterView.IsReachable"/>
    public Func<int, bool> IsReachable { get; set; } = _ => true;

    public long NowMicros => host.NowMicros;

    /// <summary>Where the loop's entries are encoded, one after the other.</summary>
    public ArrayBufferWriter<byte> EntryBuffer { get; } = new();

    public long HeldTotal { get; private set; }

    public int HeldNow => _held.Count;

    /// <summary>Requests of all shards of the loop that wait in <see cref="ColdRequests"/>.</summary>
    internal int ColdNow { get; set; }

    public long RedirectedTotal { get; private set; }

    /// <summary>Latencies of the shards that have left this node.</summary>
    public LatencyCounts LatencyBefore { get; } = new();

    public void Add(ShardRequests shard) => _shards.Add(shard.Shard.ShardId, shard);

    public ShardRequests? Shard(int id) => _shards.GetValueOrDefault(id);

    public IEnumerable<ShardRequests> Shards => _shards.Values;

    public void OnGroupRemoved(ReplicaGroup group)
    {
        if (!_shards.Remove((int)group.Id, out var shard))
            return;
        shard.Release();
        shard.Shard.Meter.CopyLatencyTo(_latencyOfOne);
        LatencyBefore.Add(_latencyOfOne);
    }

    /// <summary>An empty one, to be filled and proposed.</summary>
    public ClientBatch NewBatch() => _batches.TryPop(out var batch) ? batch : new ClientBatch(this);

    public void TakeBack(ClientBatch batch)
    {
        if (_batches.Count < BatchesKept)
            _batches.Push(batch);
    }

    /// <summary>Takes over what the connections have posted.</summary>
    public void TakeAll()
    {
        var now = host.NowMicros;
        if (_isRetryDue)
            Retry(now);
        var bytes = 0L;
        for (var taken = 0; taken < RequestsPerTurnMax && bytes < BytesPerTurnMax
            && host.Mailbox.TryTake(out ClientRequest? request); taken++)
        {
            bytes += request.PayloadBytes;
            if (request.SubmittedMicros == 0)
                request.SubmittedMicros = now;
            if (request.PayloadBytes > ReplicaHostOptions.CommandBytesMax)
                RefuseSize(request);
            else
                Accept(request);
        }
    }

    /// <summary>Takes a request from a connection, or from a shard that this one has replaced.</summary>
    internal void Accept(ClientRequest request)
    {
        request.Sequence = ++_accepted;
        if (ColdNow == 0 || Shard(request.ShardId)?.Cold.TryAddBehind(request) != true)
            Route(request);
    }

    /// <summary>Dispatches a request, unless it must wait behind held requests of its shard.</summary>
    internal void Route(ClientRequest request)
    {
        if (_heldByShard.ContainsKey(request.ShardId))
            Hold(request);
        else
            Dispatch(request);
    }

    internal static void RefuseSize(ClientRequest request) => request.Fail(SizeRefusal(request));

    internal static string SizeRefusal(ClientRequest request) =>
        $"ERR command of {request.PayloadBytes} bytes exceeds the limit of {ReplicaHostOptions.CommandBytesMax}";

    /// <summary>Some requests wait for the next turn's time.</summary>
    public bool HasWorkLeft => _active.Count > 0 || _isRetryDue;

    /// <summary>The shard has requests that can be worked off.</summary>
    public void Activate(ShardRequests shard)
    {
        if (shard.IsActive)
            return;
        shard.IsActive = true;
        _active.Add(shard);
    }

    public void Flush()
    {
        // Serving may activate another one.
        var count = _active.Count;
        for (var i = 0; i < count; i++)
        {
            var shard = _active[i];
            shard.IsActive = false;
            if (shard.Flush())
                Activate(shard);
        }
        _active.RemoveRange(0, count);
    }

    /// <summary>Keeps a request that nobody can serve now. It is tried again at each tick, until its time is
    /// over.</summary>
    public void Hold(ClientRequest request)
    {
        if (_held.Count >= host.Options.HeldMax)
        {
            request.Fail(Overloaded);
            return;
        }
        request.Reply.Clear();
        HeldTotal++;
        _isHeldInOrder &= _held.Count == 0 || _held[^1].Sequence < request.Sequence;
        _held.Add(request);
        // Later requests of the shard queue up behind, or a pipeline would overtake itself.
        _heldByShard[request.ShardId] =
            Math.Min(request.Sequence, _heldByShard.GetValueOrDefault(request.ShardId, long.MaxValue));
    }

    /// <summary>Holds a request that its shard has already accepted, if an earlier request of its connection may have
    /// been held since.</summary>
    internal bool TryHoldBehind(ClientRequest request)
    {
        if (_held.Count == 0 || !request.FollowsAny
            || request.Sequence < _heldByShard.GetValueOrDefault(request.ShardId, long.MaxValue))
            return false;
        Hold(request);
        return true;
    }

    /// <summary>Some held requests can be served now, and should not wait for the next tick.</summary>
    public void RetryHeld() => _isRetryDue = _held.Count > 0;

    public void Tick(long nowMicros)
    {
        ProposeExpiry(nowMicros);
        Retry(nowMicros);
    }

    private void Retry(long nowMicros)
    {
        _isRetryDue = false;
        if (ColdNow > 0)
            HoldCold(nowMicros);
        if (_held.Count == 0)
            return;
        (_held, _retrying) = (_retrying, _held);
        _heldByShard.Clear();
        // A request whose entry had no effect comes back after later ones of its connection were held.
        if (!_isHeldInOrder)
            _retrying.Sort(static (one, other) => one.Sequence.CompareTo(other.Sequence));
        _isHeldInOrder = true;
        var oldest = nowMicros - (host.Options.HoldMsMax * 1000L);
        foreach (var request in _retrying)
        {
            if (request.SubmittedMicros < oldest)
                request.Fail(ClusterDown);
            else
                Route(request);
        }
        _retrying.Clear();
    }

    /// <summary>A held request may be older than those of its connection that wait for the disk, so they are retried
    /// behind it.</summary>
    private void HoldCold(long nowMicros)
    {
        var overdue = nowMicros - (host.Options.HoldMsMax * 1000L / 2);
        foreach (var (id, shard) in _shards)
        {
            if (_heldByShard.ContainsKey(id) || shard.Cold.IsOverdue(overdue))
                Array.ForEach(shard.Cold.TakeAll(), Hold);
        }
    }

    private void ProposeExpiry(long nowMicros)
    {
        if (nowMicros < _nextExpiryMicros || !host.Clock.IsSettled)
            return;
        // A node that was suspended cannot tell whether its shards had a majority meanwhile.
        if (_nextExpiryMicros != 0 && nowMicros - _nextExpiryMicros > StallMicros)
        {
            foreach (var shard in _shards.Values)
                shard.Outages.Add(_nextExpiryMicros, nowMicros);
        }
        _nextExpiryMicros = nowMicros + ExpiryMicros;
        for (var i = 0; i < host.TickedGroups.Count; i++)
            Shard((int)host.TickedGroups[i].Id)?.ProposeExpiry();
    }

    /// <summary>Node that leads a shard as far as this node knows; 0 = nobody.</summary>
    public int LeaderOf(int shardId)
    {
        if (_shards.TryGetValue(shardId, out var shard) && !shard.Group.Raft.Leader.IsNone)
            return ReplicaHost.NodeOf(shard.Group.Raft.Leader);
        return Map().Shard(shardId)?.LeaderNode ?? 0;
    }

    private void Dispatch(ClientRequest request)
    {
        if (!_shards.TryGetValue(request.ShardId, out var shard) || !shard.TakesRequests)
        {
            DispatchElsewhere(request, shard);
            return;
        }
        var wouldRestartCopy = request is { Slot: < 0, IsWrite: true } && shard.Group.CopyOut?.MustNotRestart == true;
        if (!host.Clock.IsSettled || wouldRestartCopy)
        {
            Hold(request);
            return;
        }
        var raft = shard.Group.Raft;
        // What cannot be led from here any more waits for the next leader.
        var cannotLead = raft.IsTransferring || shard.Group.IsBroken;
        if (raft.Role == RaftRole.Leader ? cannotLead : !IsFollowerRead(request, shard.Group))
        {
            if (!shard.TryWaitBehind(request))
                SendToLeader(request);
            return;
        }
        Activate(shard);
        shard.Add(request);
    }

    private void DispatchElsewhere(ClientRequest request, ShardRequests? shard)
    {
        if (shard is { MayForward: true })
            ReplacedShards.Forward(host, request, shard.Shard.Commands.Lifecycle.Successors);
        else if (shard is { Group.IsClosed: false })
            Hold(request);
        else if (Map() is var map && map.Retired.ContainsKey(request.ShardId))
            ReplacedShards.Forward(host, request, [.. map.Successors(request.ShardId).Select(each => each.Range)]);
        else
            SendToLeader(request);
    }

    private bool IsFollowerRead(ClientRequest request, ReplicaGroup group) =>
        request.ReadOnlyConnection && !request.IsWrite && !group.Raft.Leader.IsNone && host.Damage.IsSound(group);

    /// <summary>One MOVED to whoever leads the shard; held while that node is unknown or unreachable.</summary>
    public void SendToLeader(ClientRequest request)
    {
        var leader = LeaderOf(request.ShardId);
        // The redirect of a request for a whole shard never reaches the client.
        if (leader != 0 && request.Slot >= 0 && !IsReachable(leader))
            leader = ReplicaToAskInstead(request);
        if (leader == 0 || leader == host.Options.Node || Map().Node(leader) is not { } node)
        {
            Hold(request);
            return;
        }
        var redirection = $"MOVED {request.Slot} {node.Host}:{node.Port}";
        if (request.IsToldOfMoves && PassOn(request, leader, redirection))
            return;
        RedirectedTotal++;
        request.Fail(redirection);
    }

    /// <summary>A node without a replica learns of a new leader only through the metadata, which may have lost its own
    /// majority. Shortly before the request would fail, it names a replica of a shard that can still elect a leader.
    /// Otherwise, it returns 0.</summary>
    private int ReplicaToAskInstead(ClientRequest request)
    {
        if (_shards.ContainsKey(request.ShardId) || Map().Shard(request.ShardId) is not { } shard
            || host.NowMicros - request.SubmittedMicros < host.Options.HoldMsMax * 800L
            || !shard.HasMajority(IsReachable))
            return 0;
        return shard.Replicas.First(replica => replica.IsVoter && IsReachable(replica.Node)).Node;
    }
}
