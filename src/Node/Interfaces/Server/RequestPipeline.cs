using ShardStore.Engine;
using ShardStore.Node.Interfaces.Server.Admission;
using ShardStore.Node.Interfaces.Server.Commands;
using ShardStore.Node.Network.Sockets;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server;

/// <summary>Parses the requests of one connection, starts each one when it may start, and collects their replies in
/// the order of the requests. Owned by the connection's loop.</summary>
internal sealed class RequestPipeline(
    RespConnection connection, ServerState server, SendQueue replies, ConnectionAdmission admission)
{
    /// <summary>The assumed size of replies after a value was too large to be read at once. It limits how many such
    /// requests run at the same time.</summary>
    private const long SlowReplyBytes = 8 * 1024 * 1024;

    /// <summary>Consecutive quick commands share one reading of the clock. Any other command ends the run, so that its
    /// duration is not attributed to the commands after it.</summary>
    private const int RunCommandsMax = 16;
    private const int QuickBytesMax = 2048;

    /// <summary>A shorter reply hardly adds to the memory of its request.</summary>
    private const int ShortReplyBytesMax = 512;

    /// <summary>After waiting this long for memory that other clients keep, a request competes for it.</summary>
    private const int RoomSecondsMax = 5;

    private const long StalledMicros = 500_000;

    private readonly ConnectionSession _session = connection.Session;
    private readonly RequestRing _ring = new(server.Options.Limits.RequestsInFlightMax, connection);
    private readonly RespRequestReader _parser = new(server.Options.Limits.Request);
    private readonly CommandPrerequisites _prerequisites = new(connection);
    private CommandSpec? _nextCommand;
    private int _roomSeconds;
    private bool _hasTurn;

    // The next request is parsed, but has not been admitted.
    private bool _awaitsAdmission;

    // A large request has waited before it was received.
    private bool _wasLargeDelayed;

    // The complete replies that wait for earlier ones, and that the reply budget does not count.
    private long _waitingReplyBytes;
    private long _recentReplyBytesMax;
    private long _runStartMicros;
    private int _runCommandsLeft;

    /// <summary>The number of requests that have been started.</summary>
    public long StartedCount { get; private set; }

    /// <summary>No further request will be read.</summary>
    public bool IsInputOver { get; set; }

    /// <summary>The next request is parsed, and starts once all earlier ones are answered and its prerequisites are
    /// met.</summary>
    public bool WaitsForIdle { get; private set; }

    /// <summary>When a large request last made progress; 0 unless the connection has or awaits a turn for one.
    /// </summary>
    public long LargeSinceMs { get; private set; }

    public bool IsEmpty => _ring.IsEmpty;
    public bool IsFull => _ring.IsFull;
    public long AnsweredCount => StartedCount - _ring.Count;
    public long HeldBytes => StartedBytes + IncompleteBytes;
    public long StartedBytes => _ring.StartedBytes + (IsEmpty ? 0 : Volatile.Read(ref _waitingReplyBytes));
    public long ExpectedReplyBytes => _ring.Count * _recentReplyBytesMax;

    /// <summary>The memory of a request that has arrived in part, or that has not started yet.</summary>
    public long IncompleteBytes => HasNext ? _ring.Next.Arguments.MemoryBytes : 0;

    /// <summary>The memory that is not needed for requests in progress, apart from a request that has its turn.
    /// </summary>
    public long BufferBytes => _ring.SpareBytes
        + (HasNext && !_hasTurn ? _ring.Next.MemoryBytes - _ring.Next.CountedBytes : 0);

    /// <summary>A request that announces its size waits for its turn before it has taken much memory.</summary>
    public bool IsReceivingLarge => HasNext && NextBytes > LargeRequests.LargeBytes;

    /// <summary>The next request depends on those in progress. After a login, even its size limit does.</summary>
    public bool MustWait => ((WaitsForIdle || _session.IsHeld) && (!IsEmpty || _prerequisites.IsBusy))
        || MustWaitToReceive || (_awaitsAdmission && !admission.TryAdmit(_nextCommand));

    public bool MustWaitToReceive => HasNext && (IsReceivingLarge ? !TryTakeTurn()
        : NextBytes > IncompleteBytes && server.Memory.IsCrowded
            && (_roomSeconds < RoomSecondsMax || server.Memory.HasManyRequests));

    /// <summary>Every request of which a byte has been parsed is answered.</summary>
    public bool IsDrained => IsEmpty && !HasNext;

    /// <summary>A request is held back by a quota or a pause, or has been waiting for so long that its client may have
    /// given up.</summary>
    public bool IsDelayed => admission.IsDelayed || (_prerequisites.IsBusy && server.Pause.IsOn)
        || (!IsEmpty && _session.Blocked is null && server.NowMicros - _session.LastUsedMicros > StalledMicros);

    private bool HasNext => (_parser.IsWithinRequest || IsParsed) && !_ring.IsFull;

    private bool IsParsed => WaitsForIdle || _awaitsAdmission;

    /// <summary>Includes the announced rest of the current argument, once more than a small request has arrived.
    /// </summary>
    private long NextBytes => _ring.Next.Arguments is var next && next.ByteCount > ClientMemory.SmallRequestBytesMax
        ? next.ByteCount + (sizeof(int) * next.Count) + (next.SkippedBytes == 0 ? _parser.AnnouncedBytes : 0)
        : next.ByteCount + (sizeof(int) * next.Count);

    /// <summary>Called each second while reading is paused. Returns true if the request may be waiting for memory,
    /// whose release is not signaled.</summary>
    public bool CountPause() => HasNext && !IsReceivingLarge && NextBytes > IncompleteBytes && ++_roomSeconds > 0;

    public void Trim() => _ring.Trim(keepsNext: HasNext);

    /// <summary>Any thread.</summary>
    public void OnCompleted(int replyBytes) => CountWaiting(replyBytes, sign: 1);

    public void PrefetchNext() => _ring.PrefetchNext();

    /// <summary>Makes the next command read the clock again.</summary>
    public void EndRun() => _runCommandsLeft = 0;

    /// <summary>Parses the next request, and starts it unless it has to wait. Returns false if it is incomplete.
    /// </summary>
    public bool TryAdvance(ref ReadOnlySpan<byte> input)
    {
        var request = _ring.Next;
        _parser.IsAuthenticated = _session.IsAuthenticated;
        switch (IsParsed ? RespReadResult.Request : _parser.Read(ref input, request.Arguments))
        {
            case RespReadResult.NeedMore:
                return false;
            case RespReadResult.CloseSilently:
                IsInputOver = true;
                connection.Abort();
                return true;
            case RespReadResult.ProtocolError:
                Add(request);
                IsInputOver = request.Connection.ClosesConnection = true;
                request.Fail(_parser.ErrorText);
                return true;
        }
        if (!IsParsed)
            _nextCommand = AllCommands.Table.Find(request.Arguments[0]);
        if (_awaitsAdmission = !WaitsForIdle && !_hasTurn && !admission.TryAdmit(_nextCommand))
            return true;
        // The end of the stream could not arrive while the request filled the socket.
        if (_wasLargeDelayed && connection.TryDropAbandoned())
            return IsInputOver = true;
        WaitsForIdle = !WaitsForIdle && CommandDispatcher.NeedsIdle(_session, _nextCommand);
        if (!WaitsForIdle && _nextCommand is { } next
            && (_session.Pushed is not null || _session.Transaction.HasWatches || next.Group == "scripting"
                || server.Pause.IsOn))
            WaitsForIdle = !_prerequisites.AreMet(next, request.Arguments.List, IsEmpty);
        if (!WaitsForIdle)
            Start(request, hasSuccessor: !input.IsEmpty);
        return true;
    }

    /// <summary>Queues every reply that is complete and next in order, and returns their total size.</summary>
    public long Collect(bool isHungUp)
    {
        FlushReads();
        var (counts, bytes) = (new AnswerCounts(_session), 0L);
        while (_ring.DoneHead() is { } request)
        {
            CountWaiting(request.Reply.Length, sign: -1);
            request.WriteOutcome(_session.IsStandalone, connection.IsSecure);
            counts.Add(request);
            admission.OnAnswered(request, counts.NowMicros);
            bytes += request.Reply.Length;
            _recentReplyBytesMax = Math.Max(request.Reply.Length, _recentReplyBytesMax - (_recentReplyBytesMax / 8));
            if (request.Connection.Afterwards is not null)
                TransactionExec.Finish(request);
            if (_session.Blocked is not null)
                Deliver(request, isHungUp);
            if (!request.Connection.IsSilent)
                replies.Add(request.Reply);
            IsInputOver |= request.Connection.ClosesConnection;
            EndTurn();
            _ring.ReleaseHead();
            if (IsEmpty)
                _session.Blocked = null;
        }
        counts.End();
        EndRun();
        return bytes;
    }

    /// <summary>Frees the complete requests after the client has left, and returns the memory of the others.</summary>
    public long Discard()
    {
        EndTurn();
        while (_ring.DoneHead() is { } request)
        {
            admission.OnDiscarded(request);
            _ring.ReleaseHead();
        }
        _ring.DiscardReplies();
        _ring.Trim(keepsNext: false);
        return _ring.StartedBytes;
    }

    private void CountWaiting(int replyBytes, int sign)
    {
        if (replyBytes is > ShortReplyBytesMax and <= ReplyBudget.FreeBytes)
            Interlocked.Add(ref _waitingReplyBytes, sign * replyBytes);
    }

    private void Add(ClientRequest request)
    {
        request.Prepare(_session.Protocol);
        _ring.Publish();
        _roomSeconds = 0;
        StartedCount++;
    }

    private void Start(ClientRequest request, bool hasSuccessor)
    {
        Add(request);
        if (hasSuccessor)
            _ring.PrefetchNext();
        var isQuick = request.Arguments.ByteCount <= QuickBytesMax && _nextCommand is { IsScript: false } command
            and not ServerCommand && (command.IsWrite || command.Has(CommandFlags.Fast));
        var submitter = _session.Submitter;
        var joinsReads = isQuick && (hasSuccessor || submitter.RunLength > 0) && _recentReplyBytesMax <= QuickBytesMax
            && _nextCommand is { ReadsKeysOnly: true, HasSingleKey: true };
        if (!joinsReads)
            FlushReads();
        submitter.Deferrable = joinsReads ? request : null;
        if (--_runCommandsLeft <= 0 || !isQuick)
            (_runStartMicros, _runCommandsLeft) = (server.NowMicros, RunCommandsMax);
        request.Connection.ReceivedMicros = _session.LastUsedMicros = _runStartMicros;
        request.SubmittedMicros = connection.Loop.RoundStartMicros;
        var queuedBytes = _session.Transaction.QueueMemoryBytes;
        admission.Start(request, _nextCommand, _runStartMicros);
        if (queuedBytes > 0 && request.Connection.Called.Name == "exec")
            CountTransaction(request, queuedBytes);
        if (submitter.RunLength == IRequestRouter.RunReadsMax)
            FlushReads();
        if (!isQuick || request.IsSlow || (request.IsDone && request.Reply.Length > QuickBytesMax))
            EndRun();
        if (_session.Blocked is not null)
            EndTurn();
        _recentReplyBytesMax =
            Math.Max(_recentReplyBytesMax, request.IsSlow ? SlowReplyBytes : submitter.TakeLargestReply());
        IsInputOver = _session.IsClosing;
    }

    /// <summary>EXEC has copied its commands into its own arguments or into parts, and keeps those that run afterward.
    /// </summary>
    private void CountTransaction(ClientRequest exec, long queuedBytes) => _ring.Grow(
        exec,
        exec.Arguments.MemoryBytes
            + (exec.Spec == exec.Connection.Called || exec.Connection.Afterwards is not null ? queuedBytes : 0));

    private void FlushReads()
    {
        if (_session.Submitter.Flush())
            _recentReplyBytesMax = Math.Max(_recentReplyBytesMax, SlowReplyBytes);
    }

    /// <summary>Each large request needs a turn of its own, so the requests before it must have been answered. It is
    /// admitted first, so that it does not keep the turn while it waits for its tenant's rate.</summary>
    private bool TryTakeTurn()
    {
        if (!IsEmpty || (LargeSinceMs == 0 && !admission.TryAdmit(command: null)))
        {
            _wasLargeDelayed |= admission.IsDelayed;
            return false;
        }
        LargeSinceMs = server.NowMs;
        return _hasTurn = server.Memory.LargeRequests.TryEnter(connection);
    }

    private void EndTurn()
    {
        if (LargeSinceMs == 0)
            return;
        (LargeSinceMs, _hasTurn, _wasLargeDelayed) = (0, false, false);
        server.Memory.LargeRequests.Leave(connection);
    }

    /// <summary>Sending to a client that has already left would succeed, and lose the elements.</summary>
    private void Deliver(ClientRequest request, bool isHungUp)
    {
        if (_session.Blocked!.TakeDelivery(request) is not { } delivery)
            return;
        if (isHungUp)
        {
            request.Connection.IsSilent = request.Connection.ClosesConnection = true;
            _session.Deliveries!.Requeue(delivery);
            return;
        }
        _session.Deliveries!.Add(delivery, replies.Length + (request.Connection.IsSilent ? 0 : request.Reply.Length));
    }
}
