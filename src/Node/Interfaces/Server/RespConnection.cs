using System.Net.Sockets;
using ShardStore.Node.Interfaces.Server.Admission;
using ShardStore.Node.Interfaces.Server.Blocking;
using ShardStore.Node.Interfaces.Server.Commands;
using ShardStore.Node.Network.Sockets;
using ShardStore.Node.Shards.Channels;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Node.Interfaces.Server;

/// <summary>Moves bytes between one client's socket and its <see cref="RequestPipeline"/>, within the limits on memory
/// and time. It stays on one loop, and other threads post it there when they have something for it.</summary>
internal sealed class RespConnection : IRequestOwner, ILoopItem, ISubscriber
{
    /// <summary>After this many bytes of requests and replies, the loop's other sockets have their turn.</summary>
    private const int VisitBytesMax = 1024 * 1024;
    private const int SendBytes = 64 * 1024;

    /// <summary>A connection that has received nothing at this many checks in a row is idle.</summary>
    private const int IdleChecks = 2;

    /// <summary>A client that has closed its side, and has waited this long for a turn, has given up. Behind a
    /// proxy, nothing else shows that.</summary>
    private const long AbandonedMicros = 10_000_000;

    private static readonly byte[] s_noTls =
        "-DENIED this port does not accept TLS; connect without TLS, or use the TLS port\r\n"u8.ToArray();

    private readonly IClientSocket _socket;
    private readonly ServerLimits _limits;
    private readonly ClientMemory _memory;
    private readonly ServerState _server;
    private readonly ConnectionAdmission _admission;
    private readonly RequestPipeline _requests;
    private readonly SendQueue _replies;
    private readonly PushQueue _pushes;
    private readonly ConnectionMemory _held;
    private long _visitBytes;
    // Since when the client has read none of its replies; 0 while all of them are sent.
    private long _stuckSinceMs;
    private int _quietChecks;
    private int _stalledChecks;
    private int _isPosted;
    private bool _hasSpoken;
    private bool _isVisited;
    private bool _isPaused;
    private bool _isBroken;
    private bool _hasFailed;
    private volatile bool _isThrottled;
    private volatile bool _isStopping;
    private volatile bool _isInputCut;
    private volatile bool _isAborted;
    private volatile bool _isGone;

    public RespConnection(IClientSocket socket, ServerState server, IEventLoop loop, bool isStandalone)
    {
        (_socket, _server, Loop, IsSecure) = (socket, server, loop, socket.IsSecure);
        (_limits, _memory) = (server.Options.Limits, server.Memory);
        var (remote, local) = socket.EndPoints;
        Session = new ConnectionSession(server, this, server.TakeClientId(isStandalone), remote, local)
        {
            IsStandalone = isStandalone,
            CertificateUser = socket.CertificateUser,
            Forwarding = isStandalone ? server.Options.Gateway!.Connect(loop.Index, () => IsBackedUp) : null,
        };
        _pushes = new PushQueue(Session);
        _replies = new SendQueue(_limits.Replies, _memory.CountShared);
        _admission = new ConnectionAdmission(this, server.Admission.Of(loop));
        _requests = new RequestPipeline(this, server, _replies, _admission);
        _held = new ConnectionMemory(Session, _requests, _replies, _pushes);
        Commands.LoginCommands.LogInByCertificate(Session);
    }

    public ConnectionSession Session { get; }
    public IEventLoop Loop { get; }
    public bool IsSecure { get; }
    public bool IsGone => _isGone;
    public int Descriptor => _socket.Descriptor;
    public ConnectionUsage Usage => _held.Usage;
    public ReplyBudget ReplyBudget => _limits.Replies;

    /// <summary>The connection is closed or about to be.</summary>
    public bool IsAborted => _isAborted || _isGone;

    public bool IsStandalone => Session.IsStandalone;

    /// <summary>The number of requests that have been read.</summary>
    public long RequestCount => _requests.StartedCount;

    /// <summary>On another thread, it may be too low.</summary>
    public long AnsweredCount => _requests.AnsweredCount;

    /// <summary>It has sent requests lately, and neither a blocking command, a pause, its tenant's quota nor its own
    /// reading holds them up. Loop only.</summary>
    public bool IsActive => (_quietChecks < IdleChecks || _isPaused) && !IsAborted && !Session.IsHeld && !_isThrottled
        && !_requests.IsDelayed && _stuckSinceMs == 0;

    public long UnansweredCount => _requests.StartedCount - _requests.AnsweredCount;

    /// <summary>The size of the requests that have arrived and have not started. Loop only.</summary>
    public long UnreadBytes => _held.Rest.Length + _socket.AvailableBytes;

    internal bool IsBackedUp => !_isGone && _replies.Length > Session.HeldBytesMax;

    /// <summary>The node has closed the connection, and the client has yet to receive the last replies.</summary>
    public bool IsStopped => _isStopping && !_isAborted && !_isBroken;

    /// <summary>Answers the requests that have arrived, and then closes the connection. Any thread.</summary>
    public void Stop()
    {
        _isStopping = true;
        Post();
    }

    /// <summary>The same, but answers only the requests that have already started. Any thread.</summary>
    public void CutInput()
    {
        _isInputCut = true;
        Stop();
    }

    /// <summary>Ends now; replies still out are dropped. Any thread.</summary>
    public void Abort()
    {
        _isAborted = true;
        Post();
    }

    public bool MayHear(ReadOnlySpan<byte> channel, int database) =>
        Session.Account?.Rights.MayHear(channel, database) == true;

    public bool TryDisconnect()
    {
        var wasOpen = !IsAborted;
        Abort();
        return wasOpen;
    }

    /// <summary>Closes the connection if its client has gone. That client may already have repeated its delayed
    /// requests elsewhere, so they must not run any more. Loop only.</summary>
    public bool TryDropAbandoned() => _socket.IsClientGone() && TryDisconnect();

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

    /// <summary>Brings the end of the current visit nearer, as if that many bytes had been read. Loop only.</summary>
    public void CountWork(long bytes) => _visitBytes += bytes;

    public int Protocol => Session.Protocol;

    /// <summary>Sends a message between two replies; who is too far behind is closed. Any thread.</summary>
    public void Push(byte[] message) => Push(message, []);

    public void Push(byte[] head, byte[] tail)
    {
        if (_isAborted || _isGone)
            return;
        if (!_pushes.TryAdd(head, tail))
            Evict();
        Post();
    }

    /// <summary>Any thread.</summary>
    public void OnCompleted(ClientRequest request, int replyBytes)
    {
        _requests.OnCompleted(replyBytes);
        // A visit collects the replies before it ends.
        if (!_isVisited || !Loop.IsCurrent)
            Post();
    }

    public void Run()
    {
        Interlocked.Exchange(ref _isPosted, 0);
        Visit();
    }

    /// <summary>Each second: who takes nothing of what it is owed for too long is closed, and who sends nothing.
    /// </summary>
    public void CheckProgress()
    {
        Session.Deliveries?.OnSecond();
        _admission.OnSecond();
        var now = _server.NowMs;
        var secondsMax = _memory.IsFull && !Session.IsNoEvict ? _limits.CrowdedSendSecondsMax : _limits.SendSecondsMax;
        var isStuck = _stuckSinceMs != 0 && now - _stuckSinceMs > secondsMax * 1000L;
        // A client that stops in the middle of a large request must not keep the others from sending theirs.
        var holdsUpOthers = _requests is { LargeSinceMs: not 0, IsReceivingLarge: true } && !_isPaused
            && now - _requests.LargeSinceMs > _limits.StalledRequestSecondsMax * 1000L
            && _memory.LargeRequests.AnyWaits;
        _held.Settle(isIdle: ++_quietChecks >= IdleChecks);
        if ((_isPaused && _requests.CountPause()) || _socket.IsHungUp)
            Post();
        var incompleteBytes = _isPaused ? 0 : _requests.IncompleteBytes + _held.Rest.Length;
        _stalledChecks = incompleteBytes > ClientCharge.FreeBytes ? _stalledChecks + 1 : 0;
        var isStalled = _stalledChecks > 2 * _limits.CrowdedSendSecondsMax && _memory.IsFull && !Session.IsNoEvict;
        if (isStuck || holdsUpOthers || isStalled || _pushes.IsBehind(now))
        {
            Evict();
        }
        else if (IsIdle || (_socket.IsHungUp && _admission.WaitMicrosAt(now * 1000) > AbandonedMicros))
        {
            Abort();
        }
        else if (Session.IsListening && PubSubCommands.LeaveLostShards(Session) is { Length: > 0 } notice)
        {
            _replies.Add(notice);
            Post();
        }
    }

    private bool IsIdle => _server.Live.IdleSecondsMax is var seconds and > 0 && !Session.IsObserver
        && _requests is { IsEmpty: true, WaitsForIdle: false } && !_isThrottled && !_admission.IsWaiting
        && _server.NowMicros - Session.LastUsedMicros > seconds * 1_000_000L;

    /// <summary>Has the loop visit the connection soon. Any thread.</summary>
    public void Post()
    {
        if (Interlocked.Exchange(ref _isPosted, 1) != 0)
            return;
        if (Loop.IsCurrent)
            Loop.AtEnd(this);
        else
            Loop.Post(this);
    }

    /// <summary>With many connections, none stays in the processor's cache from one request to the next.</summary>
    public void Prefetch()
    {
        CpuCache.Prefetch(_requests, lines: 6);
        CpuCache.Prefetch(Session, lines: 5);
        CpuCache.Prefetch(_admission, lines: 4);
        CpuCache.Prefetch(_held, lines: 3);
        CpuCache.Prefetch(_pushes, lines: 2);
        CpuCache.Prefetch(_replies, lines: 5);
        _requests.PrefetchNext();
    }

    /// <summary>Reads, executes and sends whatever is possible without waiting. Loop only.</summary>
    public void Visit()
    {
        if (_isGone)
        {
            DiscardRequests();
            return;
        }
        Exception? failure = null;
        _isVisited = true;
        try
        {
            _visitBytes = 0;
            if (_socket.IsHungUp && _requests.IsDelayed)
                TryDropAbandoned();
            Collect();
            if (_isStopping)
                ReadLast();
            else if (!_isAborted)
                Read();
            if (_socket.IsHungUp || _isStopping)
                Session.Blocked?.Interrupt(_socket.IsHungUp ? Interruption.Disconnected : Interruption.Stopping);
            Collect();
            if (!_admission.IsRefusing || _isPaused || !_requests.IsDrained || _admission.TryEndRefusal())
                Send();
            if (_socket.IsHungUp && _requests.IsDelayed)
                TryDropAbandoned();
        }
        catch (Exception error)
        {
            // An error of ours may have left a request that nobody will complete: not waited for.
            failure = error;
            _isAborted = true;
        }
        _isVisited = false;
        _admission.EndVisit();
        if (!_requests.WaitsForIdle)
            Session.ReleaseMap();
        if (!_isAborted && !_held.TryCharge())
            Evict();
        _pushes.UnsentBytes = _replies.Length;
        var isAnswered = _requests.IsEmpty && _replies.Length == 0;
        if (_isAborted || _isBroken || (isAnswered && (_requests.IsInputOver || Session.IsClosing)))
            End(failure);
    }

    private void Read()
    {
        if (_isPaused && !MustPause)
        {
            _isPaused = false;
            Parse(_held.Rest);
        }
        while (_socket.IsReadable && !_isPaused && !_requests.IsInputOver)
        {
            if (_isPaused = _requests.MustWaitToReceive)
                return;
            _held.Rest.CopyTo(Loop.Buffer);
            var room = Loop.Buffer.AsMemory(_held.Rest.Length);
            var count = _socket.Receive(room, out var error);
            if (error == SocketError.WouldBlock)
                return;
            if (error != SocketError.Success || count == 0)
            {
                _requests.IsInputOver = true;
                _isBroken = error != SocketError.Success;
                return;
            }
            _visitBytes += count;
            _quietChecks = _stalledChecks = 0;
            _server.Traffic.AddReceived(count);
            Session.Deliveries?.OnReceived();
            if (!_hasSpoken && IsMistaken(Loop.Buffer[0]))
                return;
            Parse(Loop.Buffer.AsSpan(0, _held.Rest.Length + count));
        }
    }

    /// <summary>Reads until the socket is empty once, and discards what arrives after that. A client that is blocked in
    /// the middle of sending a pipeline would otherwise never read its replies.</summary>
    private void ReadLast()
    {
        if (!_isInputCut && !_isAborted)
            Read();
        _requests.IsInputOver |= _isInputCut || !(_isPaused || _socket.IsReadable);
        while (_requests.IsInputOver && _socket.IsReadable && _socket.Receive(Loop.Buffer, out _) is > 0 and var count)
        {
            if ((_visitBytes += count) <= VisitBytesMax)
                continue;
            Post();
            break;
        }
        if (_visitBytes > 0 || _replies.Length > 0)
            Session.LastUsedMicros = _server.NowMicros;
    }

    /// <summary>Whoever begins a TLS handshake on a plain port would wait without end: it may be half a line.</summary>
    private bool IsMistaken(byte first)
    {
        _hasSpoken = true;
        if (IsSecure || first != TlsSession.HandshakeRecord)
            return false;
        _replies.Add(s_noTls);
        return _requests.IsInputOver = true;
    }

    private void Parse(ReadOnlySpan<byte> input)
    {
        _requests.EndRun();
        while (!_requests.IsInputOver && MayContinue())
        {
            if (_requests.TryAdvance(ref input))
                continue;
            _isPaused = _requests.MustWaitToReceive;
            break;
        }
        _held.Rest = input;
    }

    /// <summary>Pauses until there is room again, or until the loop's other sockets have had their turn.</summary>
    private bool MayContinue()
    {
        var mustPause = MustPause;
        if (mustPause)
            Collect();
        if (_replies.Length > SendBytes)
            Send();
        _isPaused = mustPause && MustPause;
        if (!_isPaused && _visitBytes > VisitBytesMax)
        {
            _isPaused = true;
            Post();
        }
        return !_isPaused;
    }

    /// <summary>A client that holds no memory may always send one request.</summary>
    private bool HasRoom => (_requests.IsEmpty && _replies.Length == 0)
        || (!_requests.IsFull && !_memory.IsFull
            && _held.HeldBytes + _requests.ExpectedReplyBytes <= Session.HeldBytesMax);

    private bool MustPause => !HasRoom || _isThrottled || _requests.MustWait;

    private void Evict()
    {
        if (TryDisconnect())
            _memory.CountEvicted();
    }

    /// <summary>After an internal error, a request may never complete, and must not stay charged forever.</summary>
    private void DiscardRequests() => _held.ClaimAbandoned(_requests.Discard() is var bytes && _hasFailed ? 0 : bytes);

    private void Collect()
    {
        _visitBytes += _requests.Collect(_socket.IsHungUp);
        if (Session.Tracking is { HasPending: true } tracking && !IsBackedUp)
            tracking.Deliver(_requests.AnsweredCount);
        _pushes.MoveTo(_replies);
    }

    private void Send()
    {
        if (_replies.Length == 0)
            return;
        var error = _replies.Send(_socket, out var progress);
        _requests.EndRun();
        _server.Traffic.AddSent(progress);
        Session.Deliveries?.OnSent(progress);
        if (error == SocketError.Success)
            _stuckSinceMs = 0;
        else if (progress > 0 || _stuckSinceMs == 0)
            _stuckSinceMs = _server.NowMs;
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
        _admission.Close();
        _hasFailed = failure is not null;
        _replies.Discard();
        _held.Close();
        DiscardRequests();
        _socket.Close(failure);
        _server.Connections.Remove(this);
    }
}
