using System.Text;
using ShardStore.Engine;
using ShardStore.Node.Coordination.Forwarding;
using ShardStore.Node.Interfaces.Server.Tracking;
using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Shards.Routing;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server.Blocking;

/// <summary>One call of a blocking command. The client's request stays here, and each attempt is an ordinary request to
/// the shard, so the time between attempts counts toward no deadline and no latency. The steps run one after another,
/// on whichever thread caused them.</summary>
internal sealed class BlockedCall : IRequestOwner
{
    /// <summary>No command waits for a string, so this type marks the queue of a lane of SHARDSTORE.ONCE.</summary>
    public const KeyType LaneType = KeyType.String;

    private const long TimerMsMax = 24 * 3_600_000;

    /// <summary>The queue, the lists and the table entries that exist for each awaited key.</summary>
    private const int KeyEntryBytes = 640;

    /// <summary>The attempt's buffer can be twice the size of the arguments, and each key has three more copies.
    /// </summary>
    private const int ArgumentCopies = 5;

    private const string StreamGone = "UNBLOCKED the stream key no longer exists";

    private readonly ConnectionSession _session;
    private readonly ClientRequest _request;
    private readonly ClientRequest _attempt;
    private readonly WaitPlan _plan;
    private readonly long _startedMicros;
    private readonly long _deliveryId;
    private readonly KeyWait[] _waits;
    private readonly ClientTracking? _tracking;
    private RespArguments _arguments;
    private volatile ITimer? _timer;
    private Delivery? _delivery;
    private ForwardedClient? _retries;

    // The error of the last attempt, while a query finds out which change has caused it.
    private string? _examinedError;

    private BlockedCall(ConnectionSession session, ClientRequest request, WaitPlan plan)
    {
        (_session, _request, _arguments, _plan) = (session, request, request.Arguments, plan);
        Slot = plan.KeyCount > 1 && session.IsStandalone ? -1 : request.Slot;
        _startedMicros = request.Connection.ReceivedMicros;
        MemoryBytes = MemoryBytesOf(request, plan);
        _deliveryId = session.Server.Options.Random.NextInt64();
        _attempt = new ClientRequest(this);
        _waits = new KeyWait[plan.KeyCount];
        _tracking = !request.IsWrite && session.Tracking is { CoversNextCommand: true } ? session.Tracking : null;
        if (NeedsConfirmation)
            session.TrackDeliveries();
    }

    /// <summary>It is -1 if the keys may be in several shards.</summary>
    public int Slot { get; }

    public long MemoryBytes { get; }

    public int Database => _request.Database;

    // BlockedClients changes these under its lock.
    public List<(WaitQueue Queue, LinkedListNode<BlockedCall> Place)> Places { get; } = [];
    public Leadership Leadership { get; set; }
    public Interruption Interruption { get; set; }
    public bool IsWaiting { get; set; }
    public bool IsParked { get; set; }

    /// <summary>The moment at which the current step began.</summary>
    public long StepAt { get; set; }

    /// <summary>The moment at which the call, or its last empty attempt, began.</summary>
    public long CurrentAt { get; set; }

    /// <summary>Something has happened since the current step began.</summary>
    public bool WasWoken { get; set; }

    /// <summary>Its next attempt waits for the end of CLIENT PAUSE.</summary>
    public bool IsPaused { get; private set; }

    /// <summary>The outcome of an attempt matters even after the client has left.</summary>
    public bool IsGone => false;

    public ReplyBudget? ReplyBudget => _request.Reply.Budget;

    public bool IsForwarded => _session.IsStandalone;

    private BlockedClients Clients => _session.Server.Blocked;
    private bool IsOnce => _request.Spec.InnerAt > 0;

    /// <summary>The calls of a key must use the same loop, or their attempts would overtake each other.</summary>
    private ForwardedClient? Retries =>
        IsForwarded ? _retries ??= _session.Server.Options.Gateway!.ConnectFor(HashSlot.Of(_waits[0].Key)) : null;

    /// <summary>With SHARDSTORE.ONCE, the client can fetch a lost reply itself.</summary>
    private bool NeedsConfirmation => _plan.PopsFromBack is not null && !IsOnce;

    /// <summary>Takes over a request if it may have to wait. Called on the connection's loop.</summary>
    public static bool TryStart(ConnectionSession session, ClientRequest request, ShardTarget target)
    {
        var arguments = request.Arguments.List;
        if (ShardCommands.Table.Unwrap(request.Spec, ref arguments) is not BlockingCommand command
            || command.IsWrite != request.IsWrite)
            return false;
        BlockedCall call;
        (request.ShardId, request.Slot) = (target.ShardId, target.Slot);
        try
        {
            if (command.Plan(arguments) is not { } plan)
                return false;
            if (!session.TryKeep(MemoryBytesOf(request, plan)))
                throw new CommandException(session.Server.Memory.StateRefusal);
            call = session.Blocked = new BlockedCall(session, request, plan);
        }
        catch (CommandException invalid)
        {
            request.Fail(invalid.Message);
            return true;
        }
        for (var i = 0; i < call._waits.Length; i++)
        {
            var key = arguments[call._plan.FirstKey + i];
            call._waits[i] = session.Server.Awaited.Enter(key, destination: IsMove(command) ? arguments[2] : key);
        }
        call.Clients.Add(call);
        call.PrepareAttempt(call._arguments, isLast: false);
        session.Submit(call._attempt, target);
        return true;
    }

    public void Join(WaitQueues queues)
    {
        var arguments = _arguments.List.Slice(_request.Spec.InnerAt);
        var group = _plan.GroupAt > 0 ? arguments[_plan.GroupAt].ToArray() : null;
        for (var i = 0; i < _plan.KeyCount; i++)
            queues.Add(this, arguments[_plan.FirstKey + i], _plan.Type, group);
        // A client may repeat the call while it still waits on a dead connection. If that one gets the element, this
        // one must fetch the recorded reply.
        if (IsOnce)
            queues.Add(this, [.. _arguments[1], 0, .. _arguments[2]], LaneType, group: null);
    }

    /// <summary>Returns what has to be confirmed once the reply of a complete request has been sent.</summary>
    public Delivery? TakeDelivery(ClientRequest request) =>
        request == _request ? Interlocked.Exchange(ref _delivery, null) : null;

    /// <inheritdoc cref="BlockedClients.Interrupt"/>
    public bool Interrupt(Interruption reason) => Clients.Interrupt(this, reason);

    /// <summary>The step after being woken.</summary>
    public void Continue()
    {
        var reason = Interruption;
        // SHARDSTORE.ONCE records the empty result, or a duplicate of the call could still take an element later.
        if (reason == Interruption.None || (IsOnce && reason < Interruption.Stopping))
            Retry(isLast: reason != Interruption.None);
        else
            FinishEmpty();
    }

    public void OnCompleted(ClientRequest request, int replyBytes)
    {
        _request.CpuTicks += _attempt.CpuTicks;
        var reply = _attempt.Reply.Written;
        if (_examinedError is { } error)
        {
            OnExamined(error, reply);
        }
        else if (_attempt.IsError)
        {
            OnError(reply);
        }
        else if (_attempt.Spec.Name == StreamReadCommands.LastIdsName)
        {
            _arguments = AttemptArguments.WithLastIds(_arguments.List, _plan, _attempt.Reply);
            Retry(isLast: false);
        }
        else if (IsOnce ? reply.SequenceEqual(OnceCommand.StillOpen) : BlockingCommand.IsEmpty(reply))
        {
            Park();
        }
        else if (BlockingCommand.IsEmpty(reply))
        {
            FinishEmpty();
        }
        else if (NeedsConfirmation)
        {
            Deliver(reply);
        }
        else
        {
            Finish();
        }
    }

    private static long MemoryBytesOf(ClientRequest request, WaitPlan plan) =>
        ((long)KeyEntryBytes * plan.KeyCount) + ((long)ArgumentCopies * request.PayloadBytes);

    private static bool IsMove(CommandSpec command) => command.Name is "blmove" or "brpoplpush";

    /// <summary>As in Redis, replacing a key by another type ends the wait only for a consumer group. Another
    /// node's report does not say how a key has changed, so a forwarded call may have to ask.</summary>
    private void OnError(ReadOnlySpan<byte> reply)
    {
        var isAboutKey = IsWaiting && (reply.StartsWith("-WRONGTYPE"u8) || reply.StartsWith("-NOGROUP"u8));
        var (isGroup, mayAsk) = (_plan.GroupAt > 0, IsForwarded && !IsOnce);
        var isMove = IsMove(_request.Spec);
        if (!isAboutKey)
            Finish();
        else if (isGroup && (reply.StartsWith("-WRONGTYPE"u8) || Places.Exists(each => each.Queue.IsKeyGone)))
            Fail(StreamGone);
        else if (isGroup && mayAsk)
            Examine(reply, "exists"u8, _arguments.List.Slice(_plan.FirstKey, _plan.KeyCount));
        else if (isMove && mayAsk)
            Examine(reply, "type"u8, _arguments.List.Slice(2, 1));
        else if (!isGroup && !IsOnce
            && ((Places.Count == 1 && !isMove) || Places.TrueForAll(each => each.Queue.Window == 0)))
            Park();
        else
            Finish();
    }

    private void Examine(ReadOnlySpan<byte> error, ReadOnlySpan<byte> query, ArgumentList keys)
    {
        _examinedError = Encoding.UTF8.GetString(error[1..^2]);
        Ask(query, keys);
    }

    private void Ask(ReadOnlySpan<byte> query, ArgumentList keys)
    {
        _attempt.Arguments.Clear();
        _attempt.Arguments.Add(query);
        _attempt.Arguments.AddAll(keys);
        ResolveAttempt();
        _session.Server.Route(_attempt, Retries);
    }

    private void OnExamined(string error, ReadOnlySpan<byte> reply)
    {
        // A move asks for its destination first, because another client may have emptied the source by now.
        var isAboutSource = reply is [(byte)'+', ..] && _attempt.Arguments[1].SequenceEqual(_arguments[1]);
        if (!isAboutSource && (reply.StartsWith("+list"u8) || reply.StartsWith("+none"u8)))
        {
            Ask("type"u8, _arguments.List.Slice(1, 1));
            return;
        }
        _examinedError = null;
        if (isAboutSource && reply.StartsWith("+list"u8))
            Continue();
        else if (isAboutSource)
            Park();
        else
            Fail(reply is [(byte)':', ..] && Token.Integer(reply[1..^2]) < _plan.KeyCount ? StreamGone : error);
    }

    private void Fail(string error)
    {
        _attempt.Outcome = error;
        Finish();
    }

    private void Deliver(ReadOnlySpan<byte> reply)
    {
        var delivery = new Delivery(Deliveries.KeyIn(reply).ToArray(), _deliveryId);
        if (Interruption == Interruption.Disconnected)
        {
            _session.Deliveries!.Requeue(delivery);
            FinishEmpty();
            return;
        }
        _delivery = delivery;
        Finish();
    }

    private void Park()
    {
        if (_timer is null && (_plan.TimeoutMs > 0 || _plan.RetryMs is not null))
        {
            _timer = _session.Server.Options.Timers.CreateTimer(
                _ => CheckTimeout(), state: null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            CheckTimeout();
        }
        Clients.Park(this);
    }

    private void CheckTimeout()
    {
        var leftMs = _plan.TimeoutMs == 0 ? long.MaxValue
            : _plan.TimeoutMs - ((_session.Server.NowMicros - _startedMicros) / 1000);
        if (_plan.RetryMs is { } retryMs && Interrupt(Interruption.None))
            leftMs = Math.Min(leftMs, retryMs);
        if (leftMs > 0)
            _timer!.Change(TimeSpan.FromMilliseconds(Math.Min(leftMs, TimerMsMax)), Timeout.InfiniteTimeSpan);
        else
            Interrupt(Interruption.Timeout);
    }

    private void Retry(bool isLast)
    {
        var pause = _session.Server.Pause;
        IsPaused = pause.IsOn;
        if (IsPaused && pause.TryHold(_session, _request.Spec, Continue))
            return;
        IsPaused = false;
        PrepareAttempt(_plan.GroupAt > 0 ? AttemptArguments.AsGroupRetry(_arguments.List, _plan) : _arguments, isLast);
        // The user may have lost a permission during the wait.
        var changes = _session.Server.Cluster.Map.Changes;
        if (_session.Account?.Rights.Check(_request.Spec, _arguments.List, Database, changes)
            is { IsNone: false } refusal)
            _attempt.Fail(refusal.Tell(_request.Spec));
        else
            _session.Server.Route(_attempt, Retries);
    }

    private void PrepareAttempt(RespArguments call, bool isLast)
    {
        _attempt.Arguments.Clear();
        if (IsOnce && !isLast)
            AttemptArguments.WriteOpenAttempt(call.List, _attempt.Arguments);
        else if (NeedsConfirmation)
            AttemptArguments.WriteDelivery(_deliveryId, call.List, _attempt.Arguments);
        else if (!AttemptArguments.TryWriteLastIdsQuery(call.List, _plan, _attempt.Arguments))
            _attempt.Arguments.AddAll(call.List);
        ResolveAttempt();
    }

    private void ResolveAttempt()
    {
        _attempt.Prepare(_request.Reply.Protocol);
        _attempt.Spec = ShardCommands.Table.Resolve(_attempt.Arguments.List)!;
        _attempt.IsWrite = _attempt.Spec.IsWrite;
        _attempt.SubmittedMicros = _session.Server.NowMicros;
        (_attempt.Options.WatchesKeys, _attempt.Database) = (IsForwarded, Database);
        _attempt.Writer = _session.Tracking?.Writer ?? 0;
    }

    private void FinishEmpty()
    {
        _attempt.SubmittedMicros = _session.Server.NowMicros;
        _attempt.Reply.Clear();
        if (Interruption <= Interruption.Timeout)
            _attempt.Reply.WriteNullArray();
        else if (Interruption == Interruption.Error)
            _attempt.Reply.WriteError("UNBLOCKED client unblocked via CLIENT UNBLOCK");
        else
            _request.Connection.ClosesConnection = true;
        Finish();
    }

    private void Finish()
    {
        _timer?.Dispose();
        Clients.Remove(this);
        foreach (var wait in _waits)
        {
            _session.Server.Awaited.Leave(wait);
            _tracking?.InvalidateAfterReply(wait.Key);
        }
        _request.TakeResultOf(_attempt);
        _request.Options.IsNoTouch = _attempt.Options.IsNoTouch;
        // The wait makes neither the command slow nor the connection idle.
        _request.Connection.ReceivedMicros = _session.LastUsedMicros = _attempt.SubmittedMicros;
        _attempt.Release();
        _request.Complete();
    }
}
