using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using ShardStore.Engine;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Network.Sockets;

namespace ShardStore.Node.Network.Transport;

/// <summary>All peers over TCP: one connection a pair of nodes, dialled by the lower number as a rule, used in
/// both directions.</summary>
public sealed class TcpPeerTransport : IAsyncDisposable
{
    /// <summary>A busy loop must not visit every peer in every iteration.</summary>
    private const long ProbePauseMicros = 10_000;

    private readonly IReadOnlyList<EventLoop> _loops;
    private readonly EventLoop? _ownLoop;
    private readonly TransportOptions _options;
    private readonly IPeerReceiver _receiver;
    private readonly IUtilizationSource _utilization;
    private readonly ILogger _log;
    private readonly PeerGreeting _self;
    private readonly ConcurrentDictionary<int, Peer> _peers = [];
    private readonly ConcurrentDictionary<int, PeerAddress> _known = [];
    private readonly long _process = Random.Shared.NextInt64(1, long.MaxValue);
    private readonly ConcurrentDictionary<int, PeerProcess> _processes = [];
    private readonly ConcurrentDictionary<string, string> _refusals = [];
    private readonly ConcurrentDictionary<Task, byte> _running = [];
    private readonly Dictionary<int, CancellationTokenSource> _dialers = [];
    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stop = new();
    private Socket? _listener;
    private int _accepted;
    private long _nextProbeMicros;

    /// <summary>Connections are spread over <paramref name="loops"/>, which stay their owner's; without any the
    /// transport has a loop of its own.</summary>
    internal TcpPeerTransport(
        TransportOptions options, IPeerReceiver receiver, IUtilizationSource utilization, ILogger log,
        IReadOnlyList<EventLoop>? loops = null)
    {
        if (loops is null)
            _ownLoop = new EventLoop("peers");
        _loops = loops ?? [_ownLoop!];
        (_options, _receiver, _utilization, _log) = (options, receiver, utilization, log);
        _self = new PeerGreeting(options.Node, options.Name, options.ClusterId, options.DiskId);
        _self.Encode();
    }

    public TransportCounters Counters { get; } = new();

    /// <summary>What the cluster has on record about a number, or null. Asked for each greeting, on any
    /// thread.</summary>
    public Func<int, PeerRecord?> RecordOf { get; set; } = _ => null;

    internal IPeerGuard? Guard { get; set; }

    internal IPeerCredentials? Credentials { get; set; }

    /// <summary>A peer does not take this node for a member: its number and why.</summary>
    public event Action<int, string>? TurnedAway;

    /// <summary>Where peers reach this node; the port is the real one when 0 was asked for. Set by
    /// <see cref="Listen"/>.</summary>
    public IPEndPoint? ListenEndpoint { get; private set; }

    /// <summary>Ends with an exception when the accept loop dies: the node must not go on unreachable.</summary>
    public Task Accepting { get; private set; } = Task.CompletedTask;

    /// <summary>Peers that connect wait until <see cref="Start"/>. Throws SocketException when the address is taken.
    /// </summary>
    public void Listen()
    {
        _listener = DualStack.NewListener(_options.Listen);
        _listener.Bind(_options.Listen);
        _listener.Listen();
        ListenEndpoint = (IPEndPoint)_listener.LocalEndPoint!;
        TransportLog.Listening(_log, ListenEndpoint.ToString());
    }

    /// <summary>Begins to accept. The loops must be running, because only its loop can close a connection.</summary>
    public void Start()
    {
        _ownLoop?.Start();
        Accepting = AcceptLoop.RunAsync(
            _listener!, Accept, reason => TransportLog.AcceptFailed(_log, reason), _stop.Token);
    }

    /// <summary>Replaces the set of peers: new ones are dialled or awaited, missing ones disconnected.</summary>
    public void SetPeers(IReadOnlyList<PeerAddress> peers)
    {
        lock (_gate)
        {
            foreach (var number in _known.Keys)
                if (!peers.Contains(_known[number]))
                    Forget(number);
            foreach (var peer in peers)
                if (peer.Node != _options.Node && _known.TryAdd(peer.Node, peer))
                    Remember(peer);
        }
    }

    /// <summary>Who is at an address, and of which cluster; null if no other node answers there.</summary>
    internal async Task<PeerAnswer?> AskAsync(HostPort at, CancellationToken cancel)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        deadline.CancelAfter(_options.HandshakeMs);
        try
        {
            var address = new PeerAddress(0, "", at.Host, at.Port);
            using var socket = await PeerSocket.ConnectAsync(address, _options, _loops[0], deadline.Token);
            await PeerHandshake.SecureAsync(socket, _options, address, deadline.Token);
            // A node without a cluster has nothing to protect, and must be able to ask an earlier release.
            var self = Guard is { Claim.Exists: false } ? Greeting() with { RequiresProof = false } : Greeting();
            var answer = await PeerHandshake.AskAsync(socket, self, at, deadline.Token);
            var isOther = answer.Greeting is { Node: > 0 } other
                && other with { RequiresProof = false, Process = 0 } != _self;
            return isOther && JudgeNames(socket, answer.Greeting, address) is null ? answer : null;
        }
        catch (Exception error) when (error is SocketException or OperationCanceledException)
        {
            return null;
        }
        catch (PeerProtocolException)
        {
            Counters.CountRefused();
            return null;
        }
    }

    /// <summary>Gives the node at an address this node's verdict on it, without keeping the connection.</summary>
    internal async Task NotifyAsync(HostPort at, CancellationToken cancel)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        deadline.CancelAfter(_options.HandshakeMs);
        try
        {
            var address = new PeerAddress(0, "", at.Host, at.Port);
            using var socket = await PeerSocket.ConnectAsync(address, _options, _loops[0], deadline.Token);
            await PeerHandshake.SecureAsync(socket, _options, address, deadline.Token);
            await PeerHandshake.GreetAsync(
                (socket, HasDialed: true), Greeting() with { IsQuestion = true },
                (other, _) => Task.FromResult(other.Refusal(_self, expected: null, RecordOf(other.Node))),
                Timeout.InfiniteTimeSpan, deadline.Token);
        }
        catch (Exception ended) when (ended is SocketException or OperationCanceledException or PeerProtocolException
            or PeerTurnedAwayException)
        {
            // A rejection ends the handshake like this, and so does an address where no node answers.
            return;
        }
    }

    /// <summary>For one loop of the node, or whoever else sends from one thread.</summary>
    public IPeerTransport ForLoop() => new LoopTransport(this);

    internal bool SendBulk(int toNode, ulong channel, ReadOnlyMemory<byte> bytes) =>
        _peers.TryGetValue(toNode, out var peer) && peer.Queue.TryAddBulk(channel, bytes.Span);

    /// <summary>See <see cref="PeerStreams"/>. Any thread.</summary>
    internal bool SendStream(int toNode, ReadOnlySpan<byte> bytes) =>
        _peers.TryGetValue(toNode, out var peer) && peer.Queue.TryAddStream(PeerStreams.Channel, bytes);

    internal void Enqueue(int toNode, MessageBlock block)
    {
        if (_peers.TryGetValue(toNode, out var peer))
            peer.Queue.Add(block);
        else
            Counters.CountDropped(block.Count);
    }

    internal void Flush(int node) => _peers.GetValueOrDefault(node)?.Queue.Flushed();

    internal void Watch(int node) => _peers.GetValueOrDefault(node)?.Queue.Watch(SystemClock.NowMicros);

    /// <summary>Sends the empty frames that are due.</summary>
    internal void Probe()
    {
        var now = SystemClock.NowMicros;
        if (now < Volatile.Read(ref _nextProbeMicros))
            return;
        Volatile.Write(ref _nextProbeMicros, now + ProbePauseMicros);
        foreach (var (_, peer) in _peers)
        {
            if (peer.IsConnected && peer.Queue.IsFrameDue(now))
                peer.Queue.Flushed();
        }
    }

    /// <summary>Null for a node that is not a peer.</summary>
    public PeerLink? Link(int node) => _peers.GetValueOrDefault(node)?.Link;

    /// <summary>Closes the listener and all connections and waits until their loops have ended.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        _listener?.Dispose();
        await Accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        while (!_running.IsEmpty)
            await Task.WhenAll(_running.Keys).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _ownLoop?.Dispose();
    }

    private void Remember(PeerAddress address)
    {
        // A peer that connected before it was known keeps its connection if its name is the right one, or any is.
        var peer = _peers.GetValueOrDefault(address.Node);
        if (peer is null || (address.Name.Length > 0 && peer.Address.Name != address.Name))
        {
            peer?.Retire();
            _peers[address.Node] = peer = new Peer(address, _receiver, Counters);
        }
        var cancel = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        _dialers[address.Node] = cancel;
        var dialer = new PeerDialer(
            _options, address, LoopOf(address), () => peer.Conversation,
            socket => ConverseAsync(socket, EndpointOf(address), address, cancel.Token));
        Track(BackgroundLoop.RestartOnFailureAsync(
            $"connecting to {EndpointOf(address)}", () => dialer.RunAsync(cancel.Token), _log, cancel.Token));
    }

    private void Forget(int node)
    {
        _known.TryRemove(node, out _);
        if (_dialers.Remove(node, out var cancel))
            cancel.Cancel();
        if (_peers.TryRemove(node, out var peer))
            peer.Retire();
    }

    private void Accept(Socket accepted)
    {
        if (_running.Count >= TransportLimits.ConnectionsMax
            || !DescriptorLimit.Admits(accepted, ListenerKind.Peer, _log))
        {
            accepted.Dispose();
            return;
        }
        var endpoint = DualStack.Unmapped(accepted.RemoteEndPoint)?.ToString() ?? "unknown";
        PeerSocket.Configure(accepted, _options);
        Track(ServeAsync(accepted, endpoint));
    }

    private async Task ServeAsync(Socket accepted, string endpoint)
    {
        using var socket = new LoopSocket(accepted, _loops[_accepted++ % _loops.Count]);
        await ConverseAsync(socket, endpoint, expected: null, _stop.Token);
    }

    // Greets and then, unless the other side only asks, exchanges frames until the end. True when the peer was the
    // right one.
    private async Task<bool> ConverseAsync(
        LoopSocket socket, string endpoint, PeerAddress? expected, CancellationToken cancel)
    {
        var key = RefusalKey(endpoint, expected);
        try
        {
            await PeerHandshake.SecureAsync(socket, _options, expected, cancel);
            var greeting = await PeerHandshake.GreetAsync(
                (socket, HasDialed: expected is not null), Greeting() with { Claim = Guard?.Claim },
                (other, deadline) =>
                {
                    // Several nodes of one machine may repeat their questions, each with its own reason.
                    key = other.IsQuestion ? $"{key}/{other.Name}" : key;
                    return JudgeAsync(socket, other, expected, deadline);
                },
                TimeSpan.FromMilliseconds(_options.HandshakeMs), cancel);
            _refusals.TryRemove(key, out _);
            if (greeting.IsQuestion)
                return true;
            var process = _processes.GetOrAdd(greeting.Node, _ => new PeerProcess());
            if (!process.TryEnter(greeting.Process))
                return false;
            try
            {
                await ConverseWithAsync(greeting, socket, endpoint, cancel);
                return true;
            }
            finally
            {
                process.Leave();
            }
        }
        catch (PeerTurnedAwayException verdict)
        {
            if (IsNews(key, verdict.Reason))
                TransportLog.TurnedAway(_log, verdict.ByName, endpoint, verdict.Reason);
            // A peer that dialled may have been looking for the node that had this address before. Only
            // the notice that a node is lost depends on nothing but its own greeting.
            if (expected is not null || (verdict.Reason == PeerGreeting.LostRefusal && Guard is { Claim.Exists: true }))
                TurnedAway?.Invoke(verdict.ByNode, verdict.Reason);
            return false;
        }
        catch (Exception error)
        {
            // A handshake can fail in many ways, for example in TLS. None of them concerns other connections.
            if (!cancel.IsCancellationRequested)
                Refuse(key, endpoint, error.Message);
            return false;
        }
    }

    private EventLoop LoopOf(PeerAddress address) => _loops[address.Node % _loops.Count];

    private static string EndpointOf(PeerAddress address) => new HostPort(address.Host, address.Port).ToString();

    private PeerGreeting Greeting() => _self with
    {
        FinalizedLevel = _options.FinalizedLevel(),
        RequiresProof = Credentials is { RequiresProof: true },
        Credentials = Credentials,
        Process = Features.Release16Check.IsEnabledAt(_options.FinalizedLevel()) ? _process : 0,
    };

    private async Task<string?> JudgeAsync(
        LoopSocket socket, PeerGreeting other, PeerAddress? expected, CancellationToken cancel)
    {
        var address = expected ?? _known.GetValueOrDefault(other.Node);
        var refusal = other.Refusal(_self, address, RecordOf(other.Node)) ?? JudgeNames(socket, other, address);
        if (refusal is null && !other.IsQuestion && Guard is { } guard)
            await guard.CheckAsync(other, address, cancel);
        return refusal ?? (other.IsQuestion ? null : JudgeProcess(other));
    }

    private string? JudgeProcess(PeerGreeting other)
    {
        var nowMs = SystemClock.NowMicros / 1000;
        if (_processes.GetValueOrDefault(other.Node)?.WaitedMs(other.Process, nowMs) is not { } waitedMs)
            return null;
        // A frame on the old connection ends it at once if its process is gone.
        Watch(other.Node);
        return waitedMs >= _options.RivalMsMax
            ? $"another process is running as {other.Name}, so one of the two uses a copy of the other's data "
                + "directory; to add a node, start it with an empty --dir, a new --id and --join-existing"
            : throw new PeerProtocolException($"an earlier process of {other.Name} is still connected");
    }

    /// <summary>A certificate of the cluster's is not enough: it must be that of this node.</summary>
    private static string? JudgeNames(LoopSocket socket, PeerGreeting other, PeerAddress? address)
    {
        string[] names = [other.Name, .. address is null ? [] : new[] { address.Host }];
        return socket.Shown is not { } certificate || CertificateValidator.Bears(certificate, names)
            ? null
            : PeerAnswer.CertificateRejection
                + $"\"{certificate.Subject}\" is not issued for {string.Join(" or ", names)}";
    }

    private async Task ConverseWithAsync(
        PeerGreeting greeting, LoopSocket socket, string endpoint, CancellationToken cancel)
    {
        var (peer, name) = (PeerOf(greeting), greeting.Name);
        try
        {
            TransportLog.Connected(_log, name, endpoint);
            await peer.RunAsync(socket, _utilization, cancel);
            TransportLog.Lost(_log, name, "it closed the connection");
        }
        catch (Exception error) when (error is PeerProtocolException or SocketException or ObjectDisposedException)
        {
            TransportLog.Lost(_log, name, error.Message);
        }
        catch (OperationCanceledException)
        {
            if (!cancel.IsCancellationRequested)
                TransportLog.Lost(_log, name, "it was replaced by a newer connection or removed");
        }
        catch (Exception error)
        {
            // A bug of ours: this connection ends, is dialled again, and the node goes on.
            TransportLog.Failed(_log, name, error);
        }
    }

    // Under the gate: a peer that is being replaced must not be handed out beside its successor.
    private Peer PeerOf(PeerGreeting greeting)
    {
        lock (_gate)
        {
            return _peers.GetOrAdd(greeting.Node, number => new Peer(
                new PeerAddress(number, greeting.Name, "", 0), _receiver, Counters));
        }
    }

    private static string RefusalKey(string endpoint, PeerAddress? expected) =>
        expected is not null ? expected.Name : endpoint[..Math.Max(0, endpoint.LastIndexOf(':'))];

    private void Refuse(string key, string endpoint, string reason)
    {
        Counters.CountRefused();
        if (IsNews(key, reason))
            TransportLog.Refused(_log, endpoint, reason);
    }

    // A peer that is wrong stays wrong while it redials: one line for each reason, not for each attempt.
    private bool IsNews(string key, string reason)
    {
        if (_refusals.TryGetValue(key, out var last) && last == reason)
            return false;
        if (_refusals.Count > 1024)
            _refusals.Clear();
        _refusals[key] = reason;
        return true;
    }

    private void Track(Task task)
    {
        _running.TryAdd(task, 0);
        task.ContinueWith(
            done => _running.TryRemove(done, out _), CancellationToken.None, TaskContinuationOptions.None,
            TaskScheduler.Default);
    }
}
