using System.Net.Sockets;
using ShardStore.Node.Channels;
using ShardStore.Node.Forwarding;
using ShardStore.Node.Requests;
using ShardStore.Node.Routing;
using ShardStore.Node.Server.Blocking;
using ShardStore.Node.Server.Commands;
using ShardStore.Node.Sockets;
using ShardStore.Resp;

namespace ShardStore.Node.Server;

/// <summary>One client, on the loop that it stays on. What has arrived is parsed, executed or handed out, and what is
/// answered by then leaves in one piece. Requests under way are in the ring, so that replies keep their order; whoever
/// completes one elsewhere posts the connection to its loop.</summary>
internal sealed class RespConnection : IRequestOwner, ISocketHandler, ILoopItem, ISubscriber
{
    /// <summary>After so many bytes in, or out, the loop's other sockets have their turn.</summary>
    private const int VisitBytesMax = 1024 * 1024;
    private const int SendBytes = 64 * 1024;

    /// <summary>What requests are taken to answer after a value was too large to be read at once, until a reply tells:
    /// so that as many run at a time as there is memory for.</summary>
    private const long SlowReplyBytes = 8 * 1024 * 1024;

    private static readonly byte[] s_noTls =
        "-DENIED this port does not accept TLS; connect without TLS, or use the TLS port\r\n"u8.ToArray();

    private readonly Wire _wire;
    private readonly ServerLimits _limits;
    private readonly ClientMemory _memory;
    private readonly ServerState _server;
    private readonly EventLoop _loop;
    private readonly Action<RespConnection, Exception?> _onEnd;
    private readonly RequestRing _ring;
    private readonly RespRequestReader _parser;
    private readonly SendQueue _replies;
    private readonly PushQueue _pushes;
    private byte[] _rest = [];
    private int _restBytes;
    private long _argumentBytes;
    // What a request under way will probably answer: the largest of the last replies.
    private long _replyBytes;
    private long _claimedBytes;
    private long _visitBytes;
    // Since when the client has taken nothing of what it is owed; 0 while it is owed nothing.
    private long _stuckSinceMs;

    // When a large request last made progress; 0 unless the connection has or awaits a turn for one.
    private long _largeSinceMs;
    private int _isPosted;
    private bool _hasSpoken;
    private bool _isWatched;
    private bool _isVisited;
    private bool _isReadable;
    private bool _isHungUp;
    private bool _isPaused;
    private bool _waitsForIdle;
    private bool _isInputOver;
    private bool _isBroken;
    private volatile bool _isThrottled;
    private volatile bool _isStopping;
    private volatile bool _isAborted;
    private volatile bool _isGone;

    public RespConnection(
        Wire wire, ServerState server, EventLoop loop, bool isStandalone, Action<RespConnection, Exception?> onEnd)
    {
        var socket = wire.Socket;
        _wire = wire;
        // TLS may have read on behind its handshake, of which no event tells.
        _isReadable = wire.IsSecure;
        _loop = loop;
        _onEnd = onEnd;
        _limits = server.Options.Limits;
        _memory = server.Memory;
        _replies = new SendQueue(_limits.Replies);
        _server = server;
        _ring = new RequestRing(_limits.RequestsInFlightMax, this);
        _parser = new RespRequestReader(_limits.Request);
        Session = new ConnectionSession(
            server, this, server.TakeClientId(isStandalone), socket.RemoteEndPoint, socket.LocalEndPoint)
        {
            IsStandalone = isStandalone,
            Forwarding = isStandalone ? server.Options.Gateway!.Connect(loop.Index, () => IsBackedUp) : null,
        };
        _pushes = new PushQueue(Session);
        socket.Blocking = false;
    }

    public ConnectionSession Session { get; }

    public bool IsGone => _isGone;
    public ReplyBudget ReplyBudget => _limits.Replies;

    /// <summary>The connection is closed or about to be.</summary>
    public bool IsAborted => _isAborted || _isGone;

    public bool IsStandalone => Session.IsStandalone;

    public int LoopIndex => _loop.Index;

    /// <summary>The number of requests that have been read.</summary>
    public long RequestCount { get; private set; }

    private bool IsBackedUp => !_isGone && _replies.Length > Session.HeldBytesMax;

    /// <summary>From now on the loop serves it.</summary>
    public void Start() => Post();

    /// <summary>Reads no more; ends when what was read is answered. Any thread.</summary>
    public void Stop()
    {
        _isStopping = true;
        Post();
    }

    /// <summary>Ends now; replies still out are dropped. Any thread.</summary>
    public void Abort()
    {
        _isAborted = true;
        Post();
    }

    public bool TryDisconnect()
    {
        var wasOpen = !IsAborted;
        Abort();
        return wasOpen;
    }

    /// <summary>Reads no further commands until the other nodes have caught up with what was published.</summary>
    public void PauseFor(PublishRelay relay)
    {
        if (_isThrottled)
            return;
        _isThrottled = true;
        relay.WhenReady(() =>
        {
            _isThrottled = false;
            Post();
        });
    }

    public int Protocol => Session.Protocol;

    /// <summary>Its client came over TLS.</summary>
    public bool IsSecure => _wire.IsSecure;

    /// <summary>Sends a message between two replies; who is too far behind is closed. Any thread.</summary>
    public void Push(byte[] message) => Push(message, []);

    public void Push(byte[] head, byte[] tail)
    {
        if (_isAborted || _isGone)
            return;
        if (!_pushes.TryAdd(head, tail))
        {
            _memory.CountEvicted();
            _isAborted = true;
        }
        Post();
    }

    /// <summary>Any thread.</summary>
    public void OnCompleted(ClientRequest request, int replyBytes)
    {
        // A visit looks at the ring before it ends.
        if (!_isVisited || !_loop.IsCurrent)
            Post();
    }

    public void OnEvents(SocketEvents events)
    {
        _isReadable |= events.HasFlag(SocketEvents.Readable);
        _isHungUp |= events.HasFlag(SocketEvents.HungUp);
        Visit();
    }

    public void Run()
    {
        Interlocked.Exchange(ref _isPosted, 0);
        if (!_isWatched && !_isGone)
        {
            _isWatched = true;
            _loop.Watch(_wire.Socket, this);
        }
        Visit();
    }

    /// <summary>Each second: who takes nothing of what it is owed for too long is closed, and who sends nothing.
    /// </summary>
    public void CheckProgress()
    {
        Session.Deliveries?.OnSecond();
        var now = Environment.TickCount64;
        var secondsMax = _memory.IsFull && !Session.IsNoEvict ? _limits.CrowdedSendSecondsMax : _limits.SendSecondsMax;
        var isStuck = _stuckSinceMs != 0 && now - _stuckSinceMs > secondsMax * 1000L;
        // A client that stops in the middle of a large request must not keep the others from sending theirs.
        var holdsUpOthers = _largeSinceMs != 0 && now - _largeSinceMs > _limits.StalledRequestSecondsMax * 1000L
            && !_isPaused && IsReceivingLarge && _memory.LargeRequests.AnyWaits;
        if (isStuck || holdsUpOthers || _pushes.IsBehind(now))
        {
            _memory.CountEvicted();
            Abort();
        }
        else if (IsIdle)
        {
            Abort();
        }
        else if (Session.IsListening && PubSubCommands.LeaveLostShards(Session) is { Length: > 0 } notice)
        {
            _replies.Add(notice);
            Post();
        }
    }

    private bool IsIdle => _server.Live.IdleSecondsMax is var seconds and > 0 && !Session.IsObserver && _ring.IsEmpty
        && !_isThrottled && ServerState.NowMicros() - Session.LastUsedMicros > seconds * 1_000_000L;

    public bool IsOn(EventLoop loop) => _loop == loop;

    /// <summary>Has the loop visit the connection soon. Any thread.</summary>
    public void Post()
    {
        if (Interlocked.Exchange(ref _isPosted, 1) != 0)
            return;
        if (_loop.IsCurrent)
            _loop.AtEnd(this);
        else
            _loop.Post(this);
    }

    private void Visit()
    {
        if (_isGone)
        {
            _ring.DiscardReplies();
            return;
        }
        Exception? failure = null;
        _isVisited = true;
        try
        {
            _visitBytes = 0;
            Collect();
            if (!_isStopping && !_isAborted)
                Read();
            if (_isHungUp || _isStopping)
                Session.Blocked?.Interrupt(_isHungUp ? Interruption.Disconnected : Interruption.Stopping);
            Collect();
            Send();
        }
        catch (Exception error)
        {
            // An error of ours may have left a request that nobody will complete: not waited for.
            failure = error;
            _isAborted = true;
        }
        _isVisited = false;
        if (!_waitsForIdle)
            Session.ReleaseMap();
        Claim(HeldBytes);
        _pushes.UnsentBytes = _replies.Length;
        var isAnswered = _ring.IsEmpty && _replies.Length == 0;
        if (_isAborted || _isBroken || (isAnswered && (_isInputOver || _isStopping || Session.IsClosing)))
            End(failure);
    }

    private void Read()
    {
        if (_isPaused && HasRoom && !MustWait)
        {
            _isPaused = false;
            _rest.AsSpan(0, _restBytes).CopyTo(_loop.Buffer);
            Parse(_loop.Buffer.AsSpan(0, _restBytes));
        }
        while (_isReadable && !_isPaused && !_isInputOver)
        {
            _rest.AsSpan(0, _restBytes).CopyTo(_loop.Buffer);
            var room = _loop.Buffer.AsMemory(_restBytes);
            var count = _wire.Receive(room, out var error);
            if (error == SocketError.WouldBlock)
            {
                _isReadable = false;
                return;
            }
            if (error != SocketError.Success || count == 0)
            {
                _isInputOver = true;
                _isBroken = error != SocketError.Success;
                return;
            }
            // A read that leaves room has emptied the socket, unless its end is behind it.
            _isReadable = !_wire.IsEmptied(count, room.Length) || _isHungUp;
            _visitBytes += count;
            _server.Traffic.AddReceived(count);
            Session.Deliveries?.OnReceived();
            if (!_hasSpoken && IsMistaken(_loop.Buffer[0]))
                return;
            Parse(_loop.Buffer.AsSpan(0, _restBytes + count));
        }
    }

    /// <summary>Whoever begins a TLS handshake on a plain port would wait without end: it may be half a line.</summary>
    private bool IsMistaken(byte first)
    {
        _hasSpoken = true;
        if (_wire.IsSecure || first != TlsSession.HandshakeRecord)
            return false;
        _replies.Add(s_noTls);
        return _isInputOver = true;
    }

    private void Parse(ReadOnlySpan<byte> input)
    {
        while (!_isInputOver && MayGoOn())
        {
            if (_waitsForIdle)
            {
                _waitsForIdle = false;
                _isInputOver = !TakeRequest(RespReadResult.Request);
                continue;
            }
            _parser.IsAuthenticated = Session.IsAuthenticated;
            var next = _ring.Next;
            var outcome = _parser.Read(ref input, next.Arguments);
            if (outcome == RespReadResult.NeedMore)
            {
                _isPaused = IsReceivingLarge && !TryTakeTurn();
                break;
            }
            _waitsForIdle = outcome == RespReadResult.Request && CommandDispatcher.NeedsIdle(Session, next);
            if (!_waitsForIdle)
                _isInputOver = !TakeRequest(outcome);
        }
        _restBytes = input.Length;
        if (_rest.Length < _restBytes)
            _rest = new byte[Math.Max(_restBytes, 256)];
        input.CopyTo(_rest);
    }

    /// <summary>False: pauses here, until there is room again or the others of the loop have had their turn.</summary>
    private bool MayGoOn()
    {
        if (!HasRoom || MustWait)
            Collect();
        if (_replies.Length > SendBytes)
            Send();
        _isPaused = !HasRoom || MustWait;
        if (!_isPaused && _visitBytes > VisitBytesMax)
        {
            _isPaused = true;
            Post();
        }
        return !_isPaused;
    }

    /// <summary>False: nothing after it is read.</summary>
    private bool TakeRequest(RespReadResult outcome)
    {
        if (outcome == RespReadResult.CloseSilently)
        {
            _isAborted = true;
            return false;
        }
        var request = _ring.Next;
        request.Prepare(Session.Protocol);
        _argumentBytes += request.Arguments.ByteCount;
        _ring.Publish();
        RequestCount++;
        if (outcome == RespReadResult.ProtocolError)
        {
            request.ClosesConnection = true;
            request.Fail(_parser.ErrorText);
            return false;
        }
        request.SubmittedMicros = _loop.RoundStartMicros;
        CommandDispatcher.Dispatch(Session, request);
        if (Session.Blocked is not null)
            EndTurn();
        if (request.IsSlow)
            _replyBytes = Math.Max(_replyBytes, SlowReplyBytes);
        return !Session.IsClosing;
    }

    private long HeldBytes => _argumentBytes + _restBytes + (_ring.IsFull ? 0 : _ring.Next.Arguments.ByteCount)
        + _replies.Length + Session.Transaction.QueuedBytes;

    /// <summary>Who holds nothing may always have one request.</summary>
    private bool HasRoom =>
        (_ring.IsEmpty && _replies.Length == 0)
        || (!_ring.IsFull && !_memory.IsFull && HeldBytes + (_ring.Count * _replyBytes) <= Session.HeldBytesMax);

    /// <summary>What comes next depends on what is under way; behind a login even its limits do.</summary>
    private bool MustWait => _isThrottled || ((_waitsForIdle || Session.IsHeld) && !_ring.IsEmpty)
        || (IsReceivingLarge && !TryTakeTurn());

    private bool IsReceivingLarge => !_ring.IsFull && _ring.Next.Arguments.ByteCount > LargeRequests.LargeBytes;

    /// <summary>Each large request needs a turn of its own, so the requests before it must have been answered.
    /// </summary>
    private bool TryTakeTurn()
    {
        if (!_ring.IsEmpty)
            return false;
        _largeSinceMs = Environment.TickCount64;
        return _memory.LargeRequests.TryEnter(this);
    }

    private void EndTurn()
    {
        if (_largeSinceMs == 0)
            return;
        _largeSinceMs = 0;
        _memory.LargeRequests.Leave(this);
    }

    private void Claim(long bytes)
    {
        if (bytes == _claimedBytes)
            return;
        _memory.Add(bytes - _claimedBytes);
        _claimedBytes = bytes;
    }

    /// <summary>Takes every reply that is next in order and complete.</summary>
    private void Collect()
    {
        var counts = new AnswerCounts(Session);
        while (_ring.DoneHead() is { } request)
        {
            counts.Add(request);
            _visitBytes += request.Reply.Length;
            _replyBytes = Math.Max(request.Reply.Length, _replyBytes - (_replyBytes / 8));
            _argumentBytes -= request.Arguments.ByteCount;
            CommandDispatcher.Finish(Session, request);
            if (Session.Blocked?.TakeDelivery(request) is { } delivery)
                Deliver(request, delivery);
            if (!request.IsSilent)
                _replies.Add(_wire.IsSecure ? SecurePorts.In(request.Reply, _server.Cluster.Map) : request.Reply);
            _isInputOver |= request.ClosesConnection;
            EndTurn();
            _ring.ReleaseHead();
        }
        counts.End();
        if (Session.Tracking is { HasPending: true } tracking && !IsBackedUp)
            tracking.Deliver(answeredCount: RequestCount - _ring.Count);
        _pushes.MoveTo(_replies);
    }

    /// <summary>Sending to a client that has already left would succeed, and lose the elements.</summary>
    private void Deliver(ClientRequest request, Delivery delivery)
    {
        if (_isHungUp)
        {
            request.IsSilent = request.ClosesConnection = true;
            Session.Deliveries!.Requeue(delivery);
            return;
        }
        Session.Deliveries!.Add(delivery, _replies.Length + (request.IsSilent ? 0 : request.Reply.Length));
    }

    private void Send()
    {
        if (_replies.Length == 0)
            return;
        var error = _replies.Send(_wire, out var progress);
        _server.Traffic.AddSent(progress);
        Session.Deliveries?.OnSent(progress);
        if (error == SocketError.Success)
            _stuckSinceMs = 0;
        else if (progress > 0 || _stuckSinceMs == 0)
            _stuckSinceMs = Environment.TickCount64;
        _isBroken |= error is not (SocketError.Success or SocketError.WouldBlock);
        // Room that this made is told to nobody else.
        if (progress > 0 && (_isPaused || Session.Tracking is { HasPending: true }))
            Post();
    }

    private void End(Exception? failure)
    {
        Session.IsClosing = true;
        _isGone = true;
        Session.Subscriptions?.Clear();
        Session.Leave();
        Claim(0);
        EndTurn();
        _ring.DiscardReplies();
        _replies.Discard();
        if (_isWatched)
            _loop.Forget(_wire.Socket);
        _wire.Dispose();
        _onEnd(this, failure);
    }
}
