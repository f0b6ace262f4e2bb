using System.Collections.Immutable;
using System.Net;
using Microsoft.Extensions.Logging;
using ShardStore.Balancer;
using ShardStore.Node.Admin;
using ShardStore.Node.Balancing;
using ShardStore.Node.Channels;
using ShardStore.Node.Clocks;
using ShardStore.Node.Cluster;
using ShardStore.Node.Metadata;
using ShardStore.Node.Migration;
using ShardStore.Node.Ordering;
using ShardStore.Node.Replication;
using ShardStore.Node.Requests;
using ShardStore.Node.Server;
using ShardStore.Node.Sockets;
using ShardStore.Node.Surroundings;
using ShardStore.Node.Telemetry;
using ShardStore.Node.Tls;
using ShardStore.Node.Transport;
using ShardStore.Storage;
using ShardStore.Storage.Files;
using ShardStore.Storage.Identity;
using ShardStore.Storage.Log;

namespace ShardStore.Node.Hosting;

/// <summary>One running node: disk, peers, loop, clients, controller, admin API, started in that order and stopped in
/// the reverse.</summary>
public sealed class NodeRuntime : IAsyncDisposable
{
    /// <summary>Longest wait of a starting node for the shard map before it answers clients all the same. An election
    /// of the meta group and the replay of its log fit in.</summary>
    private static readonly TimeSpan MapWaitMax = TimeSpan.FromSeconds(5);

    /// <summary>A node takes a sample every second, and the controller relays it with its own next one.</summary>
    private const long RelayedAgeMicrosMax = 3_500_000;

    private readonly NodeOptions _options;
    private readonly NodeEnvironment _environment;
    private readonly PartOptions _parts;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _stopping = new();
    private readonly ModelsInForce _models;
    private readonly MemberSearch _search;
    private readonly Members _members;
    private readonly RecoveredMembers _recovered = new();
    private readonly StallLookout _stalls;
    private readonly TlsStore? _tls;
    private readonly long _startedMs;
    private SurroundingsPart? _surroundings;
    private int _fatal;
    private bool _stopped;
    private Task _controlling = Task.CompletedTask;
    private Task _opening = Task.CompletedTask;
    private Task _accepting = Task.CompletedTask;
    private Task _searching = Task.CompletedTask;
    private bool _isRunning;

    private NodeRuntime(
        NodeOptions options, NodeEnvironment environment, NodeDirectory directory, ClusterMembership identity,
        TlsStore? tls)
    {
        _tls = tls;
        (Directory, Identity) = (directory, identity);
        _options = options;
        _environment = environment;
        _parts = new PartOptions(options, identity, directory.Identity!.DiskId);
        _logger = environment.Loggers.CreateLogger($"shardstore.{options.Id}");
        Counters = NewCounters();
        Log = AppendLog.Open(DiskFileSystem.Instance, Path.Combine(options.Dir, "log"), new AppendLogOptions());
        Feed = new UtilizationFeed(Telemetry, Clock);
        EventLoop[] events = [.. Enumerable.Range(0, options.Loops).Select(
            loop => new EventLoop($"{options.Id}-{loop + 1}", OnFatal) { Index = loop })];
        Mailbox[] mailboxes = [.. events.Select(loop => new Mailbox(loop.Wake))];
        var live = new LiveSettings(new KeyEvents(), new MemoryLimit()) { Log = environment.LogLevel };
        var streams = NewStreams();
        var inbox = new PeerInbox(mailboxes, Telemetry, Clock) { Streams = streams };
        var peers = _parts.Transport with
        {
            Tls = options.Tls.Peers == TlsDemand.No ? null : new TlsPeers(tls!),
            FinalizedLevel = () => directory.Identity?.FinalizedLevel ?? 0,
        };
        Transport = new TcpPeerTransport(peers, inbox, Feed, _logger, events);
        Transport.Guard = Guard = new ClusterGuard(options.Dir, identity, Transport, _recovered);
        _search = new MemberSearch(options, identity, Transport, Guard, OnFatal);
        _members = new Members(identity, Transport, _search, _recovered, OnFatal);
        var reads = new ReadBoard(options.Loops, Clock);
        Space = new DiskSpaceWatch(options.Dir, options.Id, (long)options.DiskReserveMb << 20, _logger);
        Committer = new LogCommitterThread(
            Log, new LogCommitterWorld(Counters.FsyncLatency, Space, _logger), options.Id, OnFatal);
        var engine = new FasterStoreEngine(_parts.Stores);
        var stores = new RootedStores(engine, Path.Combine(options.Dir, "shards"));
        var seams = mailboxes.Select(mailbox => new HostSeams(
            mailbox, Clock, Transport.ForLoop(), Log, Committer, stores, new PoolBackground(mailbox))
        {
            Space = Space,
            Reads = reads,
            Events = live.Events,
            Memory = live.Memory,
            Failures = live.Failures,
        });
        Core = new NodeCore(_parts.Host, [.. seams], Founding(streams));
        inbox.Attach(Core);
        stores.DeleteAllBut(Core.Hosts.Groups.Select(group => group.Identity.Directory));
        Loops = new NodeLoops(Core, events);
        _stalls = new StallLookout(Core, Committer, options.Id, _logger);
        Loads = new LoadKeeper(options.ForecastStepSeconds) { SeasonMs = options.ForecastSeasonMs };
        _models = _parts.NewModels(_logger);
        Balancer = NewBalancer();
        var clients = _parts.Clients with
        {
            Live = live,
            Parameters = options.Parameters,
            Time = () => Clock.WallMicros,
            Tls = options.Tls.Listen is { } listen ? new TlsClients(tls!, listen) : null,
        };
        var server = new ClientFront(Core, _logger).Create(clients, options.Access);
        Resp = new RespServer(server, events, environment.Loggers.CreateLogger<RespServer>());
        inbox.Relay = Resp.State.Options.Relay;
        Learn();
        _startedMs = Clock.MonotonicMicros / 1000;
        new NodeWiring(this, _logger, () => _stalls.IsWarm).Connect();
        Core.Hosts.First.Ticked += new MembershipReports(Core, _members, options, _logger).Tick;
        Core.Meta.Machine.Changed += OnMetadataChanged;
    }

    public ClusterMembership Identity { get; }

    /// <summary>The other members as this node knows them now.</summary>
    public ImmutableArray<PeerAddress> Peers => _members.Peers;

    public NodeDirectory Directory { get; }
    public ClusterClock Clock { get; } = new(SystemClock.Instance);
    public AppendLog Log { get; }
    public UtilizationFeed Feed { get; }
    public ClusterTelemetry Telemetry { get; } = new();
    public NodeCounters Counters { get; }
    public TcpPeerTransport Transport { get; }
    public LogCommitterThread Committer { get; }
    public DiskSpaceWatch Space { get; }
    public NodeCore Core { get; }
    public NodeLoops Loops { get; }
    public LoadKeeper Loads { get; }
    public BalancerService Balancer { get; }
    public RespServer Resp { get; }
    public AdminServer? Admin { get; private set; }
    public NodeOptions Options => _options;
    internal ClusterGuard Guard { get; }

    /// <summary>Opens the directory, recovers, and serves. Throws with one clear line when it cannot.</summary>
    /// <param name="options">Its settings.</param>
    /// <param name="environment">What several nodes of one process share.</param>
    /// <param name="stop">Gives the start up while the node still waits to be let into its cluster.</param>
    public static async Task<NodeRuntime> StartAsync(
        NodeOptions options, NodeEnvironment environment, CancellationToken stop = default)
    {
        var node = await PrepareAsync(options, environment, stop);
        node.Run();
        return node;
    }

    /// <summary>All but to begin. A node that cannot have all its addresses must not have campaigned: its directory, if
    /// it was nobody's, is nobody's again.</summary>
    public static async Task<NodeRuntime> PrepareAsync(
        NodeOptions options, NodeEnvironment environment, CancellationToken stop = default)
    {
        FasterStoreEngine.CheckLibrary();
        OrderElections.CheckLibrary();
        // Other nodes' admin ports are asked before this one has any part.
        if (options.Tls.CaFile is { } authorities)
            AdminTrust.AuthorityFile = authorities;
        if (options.Access.PasswordFile is { } password)
            AdminLogin.PasswordFile = password;
        await SettingsInForce.CheckAsync(options, stop);
        var node = await OpenAsync(options, environment, stop);
        try
        {
            SettingsInForce.Check(options, node.Identity.ControlPlane);
            await SettingsInForce.CheckAsync(options, node.Core.Meta.State, stop);
            PortBinding.Bind("peer-listen", options.PeerListen, node.Transport.Start);
            node.Resp.Listen();
            node.Admin = await PortBinding.BindAsync(
                "admin-listen", options.AdminListen,
                () => AdminServer.StartAsync(
                    new NodeAdminSource(node), node._logger, options.Tls.Admin ? node._tls : null, stop));
            node._surroundings = new SurroundingsPart(options, node.Admin, node._logger);
            return node;
        }
        catch
        {
            await node.DisposeAsync();
            throw;
        }
    }

    /// <summary>Takes part in the cluster from here on.</summary>
    public void Run()
    {
        _isRunning = true;
        UpdatePeers();
        Loops.Start();
        Core.Meta.Consensus.Start();
        _controlling = BackgroundLoop.StopNodeOnFailureAsync(ControlAsync(), OnFatal, _stopping.Token);
        _opening = BackgroundLoop.StopNodeOnFailureAsync(OpenToClientsAsync(), OnFatal, _stopping.Token);
        _accepting = BackgroundLoop.StopNodeOnFailureAsync(Transport.Accepting, OnFatal, _stopping.Token);
        _searching = BackgroundLoop.RestartOnFailureAsync(
            "member discovery",
            () => _search.RunAsync(() => Peers, () => Core.Hosts.First.Post(UpdatePeers), _stopping.Token),
            _logger, _stopping.Token);
    }

    /// <summary>True once this node is on record, as it can be reached now, and every shard of the map has a leader
    /// that is on record.</summary>
    public bool IsReady()
    {
        var map = Core.Routing.Map;
        return !map.Shards.IsEmpty && map.Node(Identity.Number) is { } self
            && (self.Host, self.Port) == (_options.Announce.Host, _options.Announce.Port)
            && map.Shards.All(shard => shard.LeaderNode != 0 && map.Node(shard.LeaderNode) is not null);
    }

    /// <summary>Hands leaderships over, answers what is in flight, closes.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_stopped)
            return;
        _stopped = true;
        if (_isRunning)
        {
            await LastHandover.RunAsync(Loops, Clock, _logger);
            await Core.Meta.Consensus.DisposeAsync();
        }
        await _stopping.CancelAsync();
        await _opening;
        await _searching;
        if (_surroundings is not null)
            await _surroundings.DisposeAsync();
        if (Admin is not null)
            await Admin.DisposeAsync();
        await Resp.DisposeAsync();
        await _controlling;
        _models.Dispose();
        await Transport.DisposeAsync();
        await _accepting;
        if (_tls is not null)
            await _tls.DisposeAsync();
        Loops.Dispose();
        Committer.Dispose();
        CloseStores();
        Log.Dispose();
        Space.Dispose();
        if (!_isRunning)
            Directory.GiveBack();
        Directory.Dispose();
        _stopping.Dispose();
    }

    private void CloseStores()
    {
        if (_isRunning && Volatile.Read(ref _fatal) == 0)
            FinalCheckpoints.Begin(Core.Hosts.Groups, Log);
        foreach (var group in Core.Hosts.Groups)
        {
            group.Stop();
            group.Applier.WaitForBackground();
            group.Machine.Store.Dispose();
        }
    }

    private static async Task<NodeRuntime> OpenAsync(
        NodeOptions options, NodeEnvironment environment, CancellationToken stop)
    {
        var directory = NodeDirectory.Open(options.Dir);
        TlsStore? tls = null;
        try
        {
            DirectoryLevel.RequireSupported(directory.Identity?.FinalizedLevel ?? 0, options.Dir);
            var logger = environment.Loggers.CreateLogger($"shardstore.{options.Id}");
            FileSystemCheck.Run(options.Dir, logger);
            var identity = await ClusterMembership.OfAsync(options, directory.Identity, logger, stop);
            var files = options.Tls with { Names = [options.Id, options.PeerAnnounce.Host] };
            tls = TlsStore.Open(files, logger);
            directory.Bind(new NodeIdentity(identity.ClusterId, options.Id, (ulong)identity.Number));
            return new NodeRuntime(options, environment, directory, identity, tls);
        }
        catch
        {
            // Nobody else would give the lock back.
            directory.Dispose();
            if (tls is not null)
                await tls.DisposeAsync();
            throw;
        }
    }

    /// <summary>Null where the cluster's control plane needs none.</summary>
    private PeerStreams? NewStreams() => Identity.ControlPlane == ControlPlaneKind.DotNext
        ? new PeerStreams((node, bytes) => Transport.SendStream(node, bytes)) : null;

    private NodeFounding Founding(PeerStreams? streams) => _parts.Founding with
    {
        Order = OrderBy(streams),
        Directory = new DirectoryLevel(Directory.Identity!.FinalizedLevel, Directory.RaiseLevel),
        Peers = new PeerObservations
        {
            IsSilent = node =>
                Telemetry.SilentMs(node, Clock.MonotonicMicros / 1000, _startedMs) > SnapshotBuilder.DownAfterMs,
            IsHeardByOthers = (node, receivedMicros) => Telemetry.Node(node) is { } known
                && known.SampledMs > Math.Max(receivedMicros, Clock.MonotonicMicros - RelayedAgeMicrosMax) / 1000,
            Messages = () => (Transport.Counters.FramesSent, Transport.Counters.FramesReceived),
            LowDiskNodes = () => Telemetry.Nodes().Select(node => node.Utilization)
                .Where(load => load.IsDiskLow && load.Node != Identity.Number).Select(load => load.Node).ToHashSet(),
            SmallestHeapBytes = () => Telemetry.SmallestMemoryBytes(exceptNode: Identity.Number),
        },
        Clients = new ClientLoad
        {
            MsP99 = node => Telemetry.Node(node)?.Utilization.RequestMicrosP99 / 1000.0,
            ReadsPerSecond = shard => Telemetry.Demand(shard)?.Demand.ReadsPerSecond,
        },
    };

    private OrderSettings? OrderBy(PeerStreams? streams) => streams is null ? null : _parts.Order with
    {
        Streams = streams,
        Others = () => [.. Peers.Select(peer => peer.Node)],
        OnFatal = OnFatal,
    };

    private NodeCounters NewCounters() => new()
    {
        Network = () => (Resp.State.Traffic.BytesIn + Transport.Counters.BytesReceived,
            Resp.State.Traffic.BytesOut + Transport.Counters.BytesSent),
        Errors = () => ClientErrors.CountOf(Resp.State.Errors),
        Disk = () => (Space.UsedShare, Space.IsLow),
        Damaged = () => Core.Hosts.All.Sum(host => host.Damage.StoresNow) + Log.Damage.Count,
        ServingThreads = () => (Loops.CpuMicros, Loops.TurnMicros),
    };

    private BalancerService NewBalancer()
    {
        var snapshots = new SnapshotBuilder(Telemetry, Loads, Transport.ForLoop(), Identity.Number);
        var series = new DemandSeries(Loads, _options.ForecastSeasonSteps);
        return new BalancerService(Loads, series, _models, snapshots, Telemetry)
        {
            DefaultPolicy = BalancingPolicy.Default with { Mode = _options.Balancer },
        };
    }

    /// <summary>What the disk and whoever starts the node know of the cluster.</summary>
    private void Learn()
    {
        Core.ApplyRecovered();
        _recovered.Read(Core.Meta);
        _members.Note(Core.Meta.State);
        Guard.Note(Core.Meta.State);
        foreach (var batch in _environment.History.Concat(Core.Meta.Machine.ReadHistory()))
            Loads.TryMerge(batch, out _);
    }

    /// <summary>At the start, and then on the first loop.</summary>
    private void UpdatePeers()
    {
        Guard.Note(Core.Meta.State);
        _members.Update(Core.Meta.State);
        Clock.HasOthers = !Peers.IsEmpty;
        // A peer of an earlier release may have accepted this node before it had recovered its own records.
        var self = new PeerGreeting(Identity.Number, _options.Id, Identity.ClusterId, Directory.Identity!.DiskId);
        if (self.LostDataRefusal(Transport.RecordOf(self.Node)) is { } refusal)
            OnFatal(new IOException(refusal));
    }

    private Task ControlAsync()
    {
        var readings = _environment.Shared?.AddNode(() => Loops.CpuMicros + Committer.CpuMicros)
            ?? new ProcessReadings();
        var capacity = NodeCapacity.OfThisProcess(Identity.Number, _options.CapacityCores);
        var sampler = new NodeSampler(readings, Counters, capacity, (uint)(Clock.WallMs / 1000));
        var parts = new ControllerParts(Core, Loops, Feed, Telemetry, Loads, Balancer, _stalls.Watch);
        return new ControllerLoop(parts, sampler, Resp.State.KeyTraffic, Clock, _logger).RunAsync(_stopping.Token);
    }

    /// <summary>Before it knows the map and who is behind it, a node could only answer CLUSTERDOWN, on which stock
    /// clients throw, or list no nodes. Who has connected waits unread instead, which they take for a slow
    /// answer.</summary>
    private async Task OpenToClientsAsync()
    {
        var deadline = Clock.MonotonicMicros + (long)MapWaitMax.TotalMicroseconds;
        while (!(IsReady() && Resp.State.Users.IsCurrent && _search.HasSearched) && Clock.MonotonicMicros < deadline)
            await Task.Delay(10, _stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_stopping.IsCancellationRequested)
            return;
        Resp.Accept();
        ControllerLog.Serving(_logger, _options.Listen.ToString());
        foreach (var exposed in _options.PlaintextListen.Where(each => !IPAddress.IsLoopback(each.Address)))
            ControllerLog.OpenToOthers(_logger, exposed.ToString());
        var watching = BackgroundLoop.RestartOnFailureAsync(
            "stall detection", () => _stalls.RunAsync(_stopping.Token), _logger, _stopping.Token);
        var warming = BackgroundLoop.RestartOnFailureAsync(
            "code warm-up", () => CodeWarmUp.RunLaterAsync(_stopping.Token), _logger, _stopping.Token);
        // The listeners end before the node stops only by failing.
        await await Task.WhenAny(Task.WhenAll(watching, warming), Resp.Completion);
    }

    private void OnFatal(Exception failure)
    {
        if (Interlocked.Exchange(ref _fatal, 1) != 0)
            return;
        // What the world did is told in one line by whoever ends the process; the rest is our bug, with all we know.
        if (!NodeFailure.IsOfTheWorld(failure))
            ControllerLog.Fatal(_logger, failure.Message, failure);
        _environment.OnFatal($"node {_options.Id}: {failure.Message}", failure);
    }

    private void OnMetadataChanged(MetaCommand? command)
    {
        if (command is null or FoundCluster or ReportNode or AdmitNode or RemoveNode)
            UpdatePeers();
    }
}
