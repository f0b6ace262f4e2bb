using System.Net;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using ShardStore.Node.Network.Sockets;
using ShardStore.Node.Network.Tls;

namespace ShardStore.Node.Interfaces.Server;

/// <summary>Listens on a node's client ports. It must be stopped before the router.</summary>
public sealed class RespServer : IAsyncDisposable
{
    private readonly RespListener? _plain;
    private readonly RespListener? _secure;
    private readonly List<(string Setting, IPEndPoint Address, RespListener Listener)> _listeners = [];
    private readonly IReadOnlyList<EventLoop> _loops;
    private readonly EventLoop? _ownLoop;
    private bool _isStopped;

    /// <summary>Clients are spread over <paramref name="loops"/>, which stay their owner's; without any the server has
    /// a loop of its own.</summary>
    internal RespServer(ServerState state, IReadOnlyList<EventLoop>? loops = null, ILogger<RespServer>? logger = null)
    {
        var options = (State = state).Options;
        if (loops is null)
            _ownLoop = new EventLoop("clients");
        _loops = loops ?? [_ownLoop!];
        foreach (var loop in _loops)
            loop.Second += () => State.Connections.CheckProgress(loop);
        _loops[0].Second += () => State.Traffic.EndSecond(State.CommandCount);
        var log = logger ?? NullLogger<RespServer>.Instance;
        State.Live.Failures.Logger = log;
        // Port 0 is another one each time.
        if (options.Listen.Port == 0 || options.Tls?.Listen.Equals(options.Listen) != true)
            _plain = Add("listen", options.Listen, tls: null);
        _secure = Add("tls-listen", options.Tls?.Listen, options.Tls);
        if (options.StandaloneListen?.Equals(options.StandaloneTlsListen) == false)
            Add("standalone-listen", options.StandaloneListen, tls: null, isStandalone: true);
        Add("standalone-tls-listen", options.StandaloneTlsListen, options.Tls, isStandalone: true);

        RespListener? Add(string setting, IPEndPoint? address, TlsClients? tls, bool isStandalone = false)
        {
            if (address is null)
                return null;
            var handshakes = tls is null ? null : new ClientHandshakes(tls, log);
            var listener = new RespListener(State, address, handshakes, _loops, log) { IsStandalone = isStandalone };
            _listeners.Add((setting, address, listener));
            return listener;
        }
    }

    /// <summary>Counters and configuration, for telemetry.</summary>
    public ServerState State { get; }

    /// <summary>The address in use, once started; that for TLS when there is no other.</summary>
    public IPEndPoint EndPoint => (_plain ?? _secure)!.EndPoint;

    private IEnumerable<RespListener> Listeners => _listeners.Select(each => each.Listener);

    /// <summary>Open client connections.</summary>
    public int ConnectionCount => State.Connections.Count;

    /// <summary>Fails when the accept loop died: the node must then stop, for it would serve nobody new.</summary>
    public Task Completion => Task.WhenAny(Listeners.Select(listener => listener.Completion)).Unwrap();

    public void Start()
    {
        Listen();
        Accept();
    }

    /// <summary>The first half of <see cref="Start"/>: takes the address, so that a second node on it fails at once.
    /// </summary>
    public void Listen()
    {
        foreach (var (setting, address, listener) in _listeners)
            PortBinding.Bind(setting, address, listener.Listen);
        State.Port = EndPoint.Port;
        State.Options.Tls?.Port = _secure!.EndPoint.Port;
    }

    /// <summary>The second half: serves who has connected since.</summary>
    public void Accept()
    {
        _ownLoop?.Start();
        foreach (var listener in Listeners)
            listener.Accept();
    }

    /// <summary>Takes no new clients, answers what is in flight, aborts what is left after the drain time.</summary>
    public Task StopAsync() => StopAsync(() => State.Connections.CloseAsync(State.Options.DrainTime));

    /// <summary>Closes all connections without answering the requests in progress.</summary>
    internal Task AbortAsync() => StopAsync(State.Connections.AbortAsync);

    private async Task StopAsync(Func<Task> closeConnections)
    {
        if (_isStopped)
            return;
        _isStopped = true;
        foreach (var listener in Listeners)
            await listener.StopAsync().ConfigureAwait(false);
        await closeConnections().ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync().ConfigureAwait(false);
        foreach (var listener in Listeners)
            listener.Dispose();
        _ownLoop?.Dispose();
    }
}
