using System.Runtime.InteropServices;
using ShardStore.Engine;
using ShardStore.Node.Network.Transport;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Shards.Routing;
using ShardStore.Storage;

namespace ShardStore.Node.Coordination.Forwarding;

/// <summary>Takes the requests of one connection to the leaders of their shards, one batch at a time. An attempt
/// submits the requests for this node directly and sends one call to each other node, and whatever it leaves unanswered
/// is attempted again. To keep the order across attempts, a write names its predecessor in the shard, which enforces
/// that, and a read's reply counts only if everything before it is answered. <see cref="BatchRules"/> and
/// <see cref="ReadOrder"/> do the rest. A request that spans shards runs while nothing else does. Owned by the
/// connection's loop.</summary>
public sealed class ForwardedClient : IReadWaiter
{
    public const int BatchRequestsMax = 4096;

    private const long PatienceMicrosMin = 15_000_000;

    /// <summary>However often their keys change, this many reads are sent at once.</summary>
    private const int ReadWindowMin = 8;

    private readonly Forwarder _forwarder;
    private readonly Func<bool> _isBackedUp;
    private readonly List<ClientRequest> _queued = [];
    private readonly List<Attempt> _batch = [];
    private readonly RequestSource _source;
    private readonly Action _onLocalEnded;
    private WriteLane? _lane;
    private WriteGroup? _group;
    private TransactionSubmission? _submission;
    private bool _isActive;
    private bool _isRetry;
    private bool _isReassigned;
    private bool _ordersReads;
    private int _startedCount;
    private int _window;
    private int _openCalls;
    private int _openLocal;
    private int _insertAt = -1;
    private long _progressMicros;

    internal ForwardedClient(Forwarder forwarder, Func<bool> isBackedUp)
    {
        (_forwarder, _isBackedUp) = (forwarder, isBackedUp);
        _source = new RequestSource(forwarder.Gateway.Router, Loop.Options.Loop);
        Action onCallEnded = OnCallEnded;
        _onLocalEnded = () =>
        {
            if (Interlocked.Decrement(ref _openLocal) == 0)
                Loop.Post(onCallEnded);
        };
    }

    /// <summary>Keeps the complete order, whatever pipeline-order says.</summary>
    internal bool IsStrict { get; init; }

    /// <summary>The memory of the lists, which are reused.</summary>
    internal long SpareBytes => (8L * _queued.Capacity) + (24L * _batch.Capacity);

    private PipelineOrder Order => IsStrict ? PipelineOrder.Strict : _forwarder.Gateway.Hooks.PipelineOrder;

    /// <summary>How long attempts are repeated without progress. Several elections fit in.</summary>
    private long PatienceMicros => Math.Max(PatienceMicrosMin, 6_000L * Loop.Options.HoldMsMax);

    private Span<Attempt> Batch => CollectionsMarshal.AsSpan(_batch);

    private IRequestLoop Loop => _forwarder.Loop;

    /// <summary>Takes over a request, and completes it on this loop. If the request fails because its shard was split
    /// or merged, the requests that its owner submits during that completion take its place in the order.</summary>
    public void Submit(ClientRequest request)
    {
        if (_insertAt >= 0)
            _batch.Insert(_insertAt++, new Attempt(request));
        else if (MayReadAtOnce(request) && _source.TryRead(request, ReadProof.Immediate))
            request.Complete();
        else
            Enqueue(request);
    }

    /// <summary>The same from any thread.</summary>
    public void Post(ClientRequest request) => Loop.Post(() => Submit(request));

    internal bool MayReadAtOnce(ClientRequest request) => !_isActive && !request.Forwarding.IsCrossShard;

    internal void Trim()
    {
        _queued.TrimExcess();
        _batch.TrimExcess();
    }

    /// <summary>Starts an attempt.</summary>
    internal void Send()
    {
        if (_isBackedUp())
        {
            _forwarder.Schedule(this, afterPause: true);
            return;
        }
        var map = _forwarder.Map;
        var isTransaction = _batch.Count == 0 && StartBatch();
        if (!isTransaction && !map.Retired.IsEmpty)
            FollowSplits(map);
        if (isTransaction || _batch is [{ Request.Forwarding.IsCrossShard: true }, ..])
        {
            RunAcrossShards([.. _batch.Take(isTransaction ? _batch.Count : 1).Select(static each => each.Request)]);
            return;
        }
        Route(map);
        if (!_isRetry)
            _forwarder.Followers.Redirect(Batch, map);
        _openCalls += _forwarder.ReplicaReads.Serve(Batch, mayUseFollowers: !_isRetry, this) ? 1 : 0;
        for (var i = 0; i < _batch.Count; i++)
        {
            if (Batch[i] is { Node: 0 } or { IsSent: true })
                continue;
            if (Batch[i].Node == Loop.Options.Node)
                SubmitHere(Batch[i..]);
            else
                Call(Batch[i].Node, Batch[i..]);
        }
        if (_openCalls == 0)
            EndAttempt();
    }

    /// <summary>Returns null unless the node holds some of the replies.</summary>
    internal HeldReplies? ReadReplies(int node, ref MessageReader message)
    {
        HeldReplies? held = null;
        foreach (ref var attempt in Batch)
        {
            if (attempt.Node == node && CallCodec.ReadReply(ref message, attempt.Request, _forwarder.Map))
                attempt.Held = held ??= new HeldReplies(Loop.NowMicros);
        }
        return held;
    }

    internal void OnCallEnded()
    {
        if (--_openCalls == 0)
            EndAttempt();
    }

    void IReadWaiter.OnReadsEnded() => OnCallEnded();

    /// <summary>Whether a shard that the node was asked about has since elected a leader elsewhere.</summary>
    internal bool HasLeaderLeft(int node) => _batch.Exists(attempt => attempt.Node == node
        && _forwarder.Map.Successors(attempt.Request.ShardId).Any(shard => shard.LeaderNode != node
            && (shard.Id, shard.LeaderTerm) != (attempt.Request.ShardId, attempt.Shard!.LeaderTerm)));

    /// <summary>A follower that hangs causes no election, and the leader can serve its reads instead.</summary>
    internal bool IsFollowerLate(int node, long lateMicros) => _batch.TrueForAll(attempt => attempt.Node != node
        || (attempt.Request.Forwarding.IsForFollower
            && lateMicros > 2 * _forwarder.Gateway.Messenger.RoundTripMicros(attempt.Shard!.LeaderNode)));

    private void Enqueue(ClientRequest request)
    {
        if (_submission is { } running && running.OfferCount == _queued.Count && BatchRules.MayFollow(running, request))
            running.Offer(request);
        _queued.Add(request);
        if (!_isActive)
            _forwarder.Schedule(this);
        _isActive = true;
    }

    /// <summary>Returns true if the whole batch is one transaction across shards.</summary>
    private bool StartBatch()
    {
        (_isRetry, _isReassigned, _progressMicros, _window) = (false, false, Loop.NowMicros, BatchRequestsMax);
        var queued = CollectionsMarshal.AsSpan(_queued);
        var (rules, order) = (_forwarder.Rules, Order);
        var together = rules.CountTransaction(queued, order, _forwarder.Map.Changes);
        foreach (var request in queued[..(together > 0 ? together : rules.CountBatch(queued, order))])
            _batch.Add(new Attempt(request));
        _queued.RemoveRange(0, _startedCount = _batch.Count);
        return together > 0;
    }

    private void RunAcrossShards(List<ClientRequest> requests)
    {
        // The transaction may need keys that the group holds.
        EndGroup();
        var count = requests.Count;
        var submission = new TransactionSubmission(requests, () => Loop.Post(() => EndTransaction(requests, count)));
        // Later requests must not overtake the rest of the batch.
        _submission = count == _batch.Count ? submission : null;
        _forwarder.Gateway.RunAcrossShards(submission);
    }

    private void EndTransaction(List<ClientRequest> requests, int countFromBatch)
    {
        _submission = null;
        _queued.RemoveRange(0, requests.Count - countFromBatch);
        var isSkipped = requests[0].Outcome == RequestOutcome.Skipped;
        if (!isSkipped || requests.Count > 1)
            _batch.RemoveRange(0, countFromBatch);
        if (isSkipped && requests.Count > 1)
            _queued.InsertRange(0, requests);
        var hasLostWrite = !isSkipped && requests.Exists(static each => each.Outcome.IsTimeout && IsOrdered(each));
        foreach (var request in requests)
        {
            request.Forwarding.RunsAlone = isSkipped;
            if (!isSkipped)
                request.Complete();
        }
        if (hasLostWrite && Order == PipelineOrder.Strict)
            DropAll();
        _progressMicros = Loop.NowMicros;
        Continue(afterPause: false);
    }

    private void FollowSplits(ShardMap map)
    {
        for (var i = 0; i < _batch.Count; i++)
        {
            var request = _batch[i].Request;
            if (request.Forwarding.IsCrossShard || map.Shard(request.ShardId) is not null
                || !map.Retired.ContainsKey(request.ShardId))
                continue;
            _isReassigned = true;
            var successors = map.Successors(request.ShardId).Select(shard => shard.Range);
            if (ShardTarget.Reassign(request, [.. successors]) is not { } outcome)
                continue;
            request.Forwarding.IsCrossShard = request.Forwarding is { MayCrossShards: true, MayHaveRun: false };
            if (request.Forwarding.IsCrossShard)
                continue;
            _batch.RemoveAt(_insertAt = i--);
            // The write may have been applied before the split, so it must not be sent again in parts.
            request.Fail(request.Forwarding.MayHaveRun && outcome == RequestOutcome.CrossShard
                ? RequestOutcome.Unknown : outcome);
            _insertAt = -1;
        }
    }

    /// <summary>Chooses each request's node and gives writes their tickets.</summary>
    private void Route(ShardMap map)
    {
        _forwarder.LastWriteOfShard.Clear();
        // After a split, requests that one shard would have kept in order may have to wait for each other.
        var count = !_isReassigned ? _batch.Count : _forwarder.Rules.CountOrdered(
            [.. _batch.Select(static each => each.Request)], Order);
        var isGrouped = _group?.IsOpen == true || BatchRules.NeedsGroup(Batch, Order);
        count = Math.Min(count, _window);
        _ordersReads = Order == PipelineOrder.Strict && _forwarder.ReadOrder.Begin(Batch[..count]);
        foreach (ref var attempt in Batch[..count])
        {
            var request = attempt.Request;
            if (request.Forwarding.IsCrossShard)
                return;
            if ((attempt.Shard = map.Shard(request.ShardId)) is { } shard)
                attempt.Node = _forwarder.Leaders.NodeFor(shard);
            if (!request.IsWrite)
                continue;
            Invariant.Check(
                !request.Forwarding.MayHaveRun || !request.Ticket.IsNone, "a write is repeated only with its ticket");
            var ticket = request.Ticket.IsNone ? (_lane ??= _forwarder.Lanes.Join()).Issue() : request.Ticket;
            if (isGrouped)
                ticket = (_group ??= new WriteGroup()).Add(ticket, attempt.Shard);
            request.Ticket = ticket with { After = _forwarder.LastWriteOfShard.GetValueOrDefault(request.ShardId) };
            _forwarder.LastWriteOfShard[request.ShardId] = ticket.Ordinal;
        }
    }

    /// <summary>The shards' loops own these requests until the last of them has ended the call.</summary>
    private void SubmitHere(Span<Attempt> attempts)
    {
        var (self, nowMicros, room) = (Loop.Options.Node, Loop.NowMicros, CallServer.ReplyBytesMax);
        _openLocal = 1;
        foreach (ref var attempt in attempts)
        {
            if (attempt.Node != self)
                continue;
            (attempt.Node, attempt.IsSent) = (0, room > 0);
            if (!attempt.IsSent)
                continue;
            var request = attempt.Request;
            (request.Outcome, request.SubmittedMicros) = (RequestOutcome.Answered, nowMicros);
            room -= request.IsSlow ? CallServer.SlowReplyBytes : 0;
            request.Script?.Range = attempt.Shard!.Range;
            request.Forwarding.OnAttemptEnded = _onLocalEnded;
            Interlocked.Increment(ref _openLocal);
            _source.Submit(request);
        }
        _openCalls += Interlocked.Decrement(ref _openLocal) > 0 ? 1 : 0;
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
            (attempt.Node, attempt.IsSent) = message is null ? (0, false) : (node, true);
            attempt.Request.Outcome = RequestOutcome.Unknown;
            if (message is not null)
                _forwarder.Write(message, attempt.Request, _isRetry);
        }
    }

    private void EndAttempt()
    {
        var count = _batch.Count;
        var hasFailures = CompleteAnswered();
        var hasProgress = _batch.Count < count;
        // Keys that change all the time must not make each attempt repeat a long batch.
        if (hasProgress && (_ordersReads || _window < BatchRequestsMax))
            _window = Math.Clamp(2 * (count - _batch.Count), ReadWindowMin, BatchRequestsMax);
        if (hasProgress)
            _progressMicros = Loop.NowMicros;
        else if (_isRetry && IsAbandoned())
            DropAll();
        else if (Loop.NowMicros - _progressMicros > PatienceMicros)
            TimeOut();
        _forwarder.RetryCount += hasFailures ? _batch.Count : 0;
        Continue(afterPause: _isRetry && !hasProgress);
    }

    private void Continue(bool afterPause)
    {
        if (_batch.Count == 0 && _lane is not null)
        {
            EndGroup();
            _forwarder.Lanes.Leave(_lane);
            _lane = null;
        }
        _isActive = _batch.Count + _queued.Count > 0;
        if (_isActive)
            _forwarder.Schedule(this, afterPause);
        _isRetry = true;
    }

    private void EndGroup()
    {
        if (_group?.IsOpen == true)
            _group.End(_forwarder.Gateway.Messenger, _forwarder.Message);
    }

    /// <summary>Returns whether a request was not answered, as opposed to a reply that came out of order.</summary>
    private bool CompleteAnswered()
    {
        var (left, lateShard, hasFailures) = (0, 0, false);
        foreach (var attempt in Batch)
        {
            var request = attempt.Request;
            var outcome = attempt.IsSent ? request.Outcome : RequestOutcome.Skipped;
            if (outcome == RequestOutcome.Answered && request.Script is { } script)
            {
                request.Forwarding.IsCrossShard = request.Reply.Written.SequenceEqual(TransactionStep.Promoted);
                script.Reach = request.Forwarding.IsCrossShard ? ScriptReach.OtherShards : ScriptReach.OwnShard;
            }
            var isAnswered = outcome.IsFinal && !request.Forwarding.IsCrossShard;
            var isInOrder = isAnswered && (!_ordersReads || _forwarder.ReadOrder.Accepts(attempt, ref lateShard));
            hasFailures |= !isAnswered && (attempt.Shard is not null || _window == BatchRequestsMax);
            if (isInOrder && (request.IsWrite || left == 0))
            {
                _forwarder.ReplicaReads.ServedCount += request.Forwarding.IsForFollower && attempt.Node == 0 ? 1 : 0;
                request.Forwarding.WasForwarded = attempt.Node != 0;
                _forwarder.Complete(request, attempt.Held);
                continue;
            }
            // A local shard may have passed the request to a successor that the map does not have yet.
            (request.ShardId, request.Failure) = (attempt.Shard?.Id ?? request.ShardId, null);
            request.Forwarding.IsForFollower = false;
            if (!outcome.IsFinal)
                _forwarder.Leaders.Learn(request.ShardId, outcome);
            request.Forwarding.MayHaveRun |= request.IsWrite && outcome == RequestOutcome.Unknown;
            request.Reply.Clear();
            _batch[left++] = new Attempt(request);
        }
        _batch.RemoveRange(left, _batch.Count - left);
        return hasFailures;
    }

    /// <summary>The client has gone, and dropping its requests leaves no later effect without an earlier one.</summary>
    private bool IsAbandoned() => _batch is [{ Request: { IsAbandoned: true } first }, ..]
        && _batch.Count == _startedCount
        && (_batch.TrueForAll(static each => !each.Request.Forwarding.MayHaveRun)
            || _batch.TrueForAll(each => each.Request.ShardId == first.ShardId));

    private static bool IsOrdered(ClientRequest request) =>
        request is { IsWrite: true, Forwarding.MayCrossShards: true };

    /// <summary>The requests that were pipelined behind a write must not take effect without it.</summary>
    private void TimeOut()
    {
        if (Order == PipelineOrder.Strict && _batch.Exists(static each => IsOrdered(each.Request)))
            DropAll();
        else
            GiveUp();
    }

    private void DropAll()
    {
        _batch.AddRange(_queued.Select(static request => new Attempt(request)));
        _queued.Clear();
        GiveUp();
    }

    private void GiveUp()
    {
        foreach (var attempt in _batch)
            attempt.Request.Fail(
                attempt.Request.Forwarding.MayHaveRun ? RequestOutcome.Unknown : RequestOutcome.Unavailable);
        _batch.Clear();
    }
}
