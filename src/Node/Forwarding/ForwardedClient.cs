using System.Runtime.InteropServices;
using ShardStore.Engine;
using ShardStore.Node.Replication;
using ShardStore.Node.Requests;
using ShardStore.Node.Routing;
using ShardStore.Node.Transport;
using ShardStore.Resp;
using static ShardStore.Node.Replication.RequestDispatcher;

namespace ShardStore.Node.Forwarding;

/// <summary>Takes the requests of one connection to the leaders of their shards, one batch at a time. An attempt sends
/// the batch as one call to each node, and whatever it leaves unanswered is attempted again. Three rules keep the
/// order across attempts. A write names its predecessor in the shard, which enforces that. A read's reply counts only
/// if everything before it is answered. A write is not in the same batch as an earlier read of its slot, because that
/// read might be repeated. Owned by the connection's loop.</summary>
public sealed class ForwardedClient
{
    public const int BatchRequestsMax = 4096;

    /// <summary>How long attempts are repeated without progress. Several elections fit in.</summary>
    private const long PatienceMicros = 15_000_000;

    private readonly Forwarder _forwarder;
    private readonly Func<bool> _isBackedUp;
    private readonly Queue<ClientRequest> _queued = new();
    private readonly List<Attempt> _batch = [];
    private WriteLane? _lane;
    private bool _isActive;
    private bool _isRetry;
    private int _openCalls;
    private int _insertAt = -1;
    private long _progressMicros;

    internal ForwardedClient(Forwarder forwarder, Func<bool> isBackedUp) =>
        (_forwarder, _isBackedUp) = (forwarder, isBackedUp);

    private Span<Attempt> Batch => CollectionsMarshal.AsSpan(_batch);

    private ReplicaHost Host => _forwarder.Host;

    /// <summary>Takes over a request, and completes it on this loop. If the request fails because its shard was split
    /// or merged, the requests that its owner submits during that completion take its place in the order.</summary>
    public void Submit(ClientRequest request)
    {
        if (_insertAt >= 0)
            _batch.Insert(_insertAt++, new Attempt(request));
        else if (request.Level < CommandLevel.Release12)
            request.Fail("CLUSTERDOWN The standalone port requires all nodes to have started with 1.2.0 or later");
        else if (request.PayloadBytes > ReplicaHostOptions.CommandBytesMax)
            RefuseSize(request);
        else if (!_isActive && TryReadHere(request))
            request.Complete();
        else
            Enqueue(request);
    }

    /// <summary>The same from any thread.</summary>
    public void Post(ClientRequest request) => Host.Post(() => Submit(request));

    /// <summary>Starts an attempt.</summary>
    internal void Send()
    {
        if (_isBackedUp())
        {
            _forwarder.Schedule(this, afterPause: true);
            return;
        }
        if (_batch.Count == 0)
            StartBatch();
        var map = _forwarder.Map;
        if (!map.Retired.IsEmpty)
            FollowSplits(map);
        Route(map);
        for (var i = 0; i < _batch.Count; i++)
        {
            if (Batch[i] is { Node: > 0, Outcome: Outcome.NotExecuted })
                Call(Batch[i].Node, Batch[i..]);
        }
        if (_openCalls == 0)
            EndAttempt();
    }

    internal void ReadReplies(int node, ref MessageReader message)
    {
        foreach (ref var attempt in Batch)
        {
            if (attempt.Node != node)
                continue;
            attempt.Outcome = CallCodec.ReadReply(ref message, attempt.Request);
            if (attempt.Outcome == Outcome.NotExecuted)
                _forwarder.Leaders.Learn(attempt.Request.ShardId, attempt.Request.Reply.Written);
        }
    }

    internal void OnCallEnded()
    {
        if (--_openCalls == 0)
            EndAttempt();
    }

    /// <summary>Whether a shard that the node was asked about has since elected a leader elsewhere.</summary>
    internal bool HasLeaderLeft(int node) => _batch.Exists(attempt => attempt.Node == node
        && _forwarder.Map.Successors(attempt.Request.ShardId).Any(shard => shard.LeaderNode != node
            && (shard.Id, shard.LeaderTerm) != (attempt.Request.ShardId, attempt.Term)));

    private void Enqueue(ClientRequest request)
    {
        _queued.Enqueue(request);
        if (!_isActive)
            _forwarder.Schedule(this);
        _isActive = true;
    }

    private bool TryReadHere(ClientRequest request) =>
        !request.IsWrite && Host.Reads.TryAnswer(Host.Options.Loop, request);

    private void StartBatch()
    {
        (_isRetry, _progressMicros) = (false, Host.NowMicros);
        var (readSlots, examined, readsMany) = (_forwarder.ReadSlots, 0, false);
        readSlots.Clear();
        while (_batch.Count < BatchRequestsMax && _queued.TryPeek(out var next))
        {
            for (; next.IsWrite && examined < _batch.Count; examined++)
            {
                if (_batch[examined].Request is not { IsWrite: false } read)
                    continue;
                readSlots.Add(read.Slot);
                readsMany |= !read.Spec.HasSingleKey;
            }
            if (next.IsWrite && readSlots.Count > 0
                && (readsMany || !next.Spec.HasSingleKey || readSlots.Contains(next.Slot)))
                break;
            _batch.Add(new Attempt(_queued.Dequeue()));
        }
    }

    private void FollowSplits(ShardMap map)
    {
        for (var i = 0; i < _batch.Count; i++)
        {
            var request = _batch[i].Request;
            if (map.Shard(request.ShardId) is not null || !map.Retired.ContainsKey(request.ShardId))
                continue;
            var successors = map.Successors(request.ShardId).Select(shard => shard.Range);
            if (ReplacedShards.Reassign(request, successors) is not { } error)
                continue;
            _batch.RemoveAt(_insertAt = i--);
            // The write may have been applied before the split, so it must not be sent again in parts.
            request.Fail(request.MayHaveRun && error == RespErrorText.CrossSlot ? UnknownOutcome : error);
            _insertAt = -1;
        }
    }

    /// <summary>Chooses each request's node and gives writes their tickets. Reads are answered here if they can be.
    /// </summary>
    private void Route(ShardMap map)
    {
        var localBytesLeft = 1 << 20;
        _forwarder.LastWriteOfShard.Clear();
        foreach (ref var attempt in Batch[..Math.Min(_batch.Count, BatchRequestsMax)])
        {
            var (request, shard) = (attempt.Request, map.Shard(attempt.Request.ShardId));
            if (shard is not null)
                (attempt.Node, attempt.Term) = (_forwarder.Leaders.NodeFor(shard), shard.LeaderTerm);
            if (request.IsWrite)
            {
                var ticket = request.Ticket.IsNone ? (_lane ??= _forwarder.Lanes.Join()).Issue() : request.Ticket;
                request.Ticket = ticket with { After = _forwarder.LastWriteOfShard.GetValueOrDefault(request.ShardId) };
                _forwarder.LastWriteOfShard[request.ShardId] = ticket.Ordinal;
            }
            if (attempt.Node != Host.Options.Node || localBytesLeft <= 0)
                continue;
            if (TryReadHere(request))
                (attempt.Node, attempt.Outcome) = (0, Outcome.Answered);
            localBytesLeft = attempt.Node == 0 ? localBytesLeft - request.Reply.Length : 0;
        }
    }

    private void Call(int node, Span<Attempt> attempts)
    {
        var count = 0;
        foreach (ref var attempt in attempts)
            count += attempt.Node == node ? 1 : 0;
        var message = _forwarder.BeginCall(this, node, count);
        _openCalls += message is null ? 0 : 1;
        foreach (ref var attempt in attempts)
        {
            if (attempt.Node != node)
                continue;
            (attempt.Node, attempt.Outcome) = message is null ? (0, Outcome.NotExecuted) : (node, Outcome.Unknown);
            if (message is not null)
                _forwarder.Write(message, attempt.Request, _isRetry);
        }
    }

    private void EndAttempt()
    {
        var count = _batch.Count;
        CompleteAnswered();
        var hasProgress = _batch.Count < count;
        if (hasProgress)
            _progressMicros = Host.NowMicros;
        else if (Host.NowMicros - _progressMicros > PatienceMicros)
            GiveUp();
        if (_batch.Count == 0 && _lane is not null)
        {
            _forwarder.Lanes.Leave(_lane);
            _lane = null;
        }
        _forwarder.RetryCount += _batch.Count;
        _isActive = _batch.Count + _queued.Count > 0;
        if (_isActive)
            _forwarder.Schedule(this, afterPause: _isRetry && !hasProgress);
        _isRetry = true;
    }

    private void CompleteAnswered()
    {
        var left = 0;
        foreach (var attempt in Batch)
        {
            var request = attempt.Request;
            if (attempt.Outcome == Outcome.Answered && (request.IsWrite || left == 0))
            {
                request.WasForwarded = attempt.Node != 0;
                request.Complete();
                continue;
            }
            request.MayHaveRun |= request.IsWrite && attempt.Outcome == Outcome.Unknown;
            request.Reply.Clear();
            _batch[left++] = new Attempt(request);
        }
        _batch.RemoveRange(left, _batch.Count - left);
    }

    private void GiveUp()
    {
        foreach (var attempt in _batch)
            attempt.Request.Fail(attempt.Request.MayHaveRun ? UnknownOutcome : ClusterDown);
        _batch.Clear();
    }

    private struct Attempt(ClientRequest request)
    {
        /// <summary>0 if the request was not sent.</summary>
        public int Node;
        public ulong Term;
        public Outcome Outcome;

        public readonly ClientRequest Request => request;
    }
}
