using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Archive;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Control.Consensus;
using ShardStore.Node.Control.Migration;
using ShardStore.Node.Control.Recovery;
using ShardStore.Node.Control.Scaling;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Integrations;
using ShardStore.Node.Interfaces.Server;
using ShardStore.Node.Interfaces.Users;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Network.Sockets;
using ShardStore.Node.Network.Tls;
using ShardStore.Node.Network.Transport;
using ShardStore.Node.Shards.Channels;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Shards.Routing;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Storage.Identity;
using ShardStore.Storage.Log;

namespace ShardStore.Node.Hosting;

/// <summary>Assembles and holds the parts of a node. <see cref="NodeStartup"/> prepares it, <see cref="NodeTasks"/>
/// runs its background work, and <see cref="NodeShutdown"/> stops it.</summary>
public sealed class NodeRuntime : IAsyncDisposable
{
    private readonly PartOptions _parts;
    private readonly Members _members;
    private readonly PeerRouter _routes;
    private readonly RecoveredMembers _recovered = new();
    private readonly long _startedMs;
    private readonly TaskCompletionSource _stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _fatal;
    private bool _isStopping;

    internal NodeRuntime(
        NodeOptions options, NodeEnvironment environment, NodeEncryption encryption, ClusterMembership identity,
        TlsStore? tls)
    {
        (Options, Environment, Encryption, Identity, Tls) = (options, environment, encryption, identity, tls);
        Tasks = new NodeTasks(this);
        _parts = new PartOptions(options, identity, Directory.Identity!.DiskId, encryption.Key);
        Logger = environment.Loggers.CreateLogger($"shardstore.{options.Id}");
        Origin = new DirectoryOrigin(this);
        Counters = NewCounters();
        Log = _parts.OpenLog();
        Feed = new UtilizationFeed(Telemetry, Clock);
        EventLoop[] events = [.. Enumerable.Range(0, options.Loops).Select(
            loop => new EventLoop($"{options.Id}-{loop + 1}", OnFatal) { Index = loop })];
        Mailbox[] mailboxes = [.. events.Select(loop => new Mailbox(loop.Wake))];
        var live = new LiveSettings(new KeyEvents(), new MemoryLimit()) { Log = environment.LogLevel };
        var streams = NewStreams();
        var inbox = new PeerInbox(mailboxes, Telemetry, Clock) { Streams = streams };
        var peers = NewTransportOptions();
        _routes = NewRouter(peers, inbox);
        Transport = new TcpPeerTransport(peers, _routes, Feed, Logger, events);
        _routes.Attach(Transport.ForLoop());
        Transport.Guard = Guard = new ClusterGuard(options.Dir, identity, Transport, _recovered);
        (Fence, Removal) = (new LostNodeFence(this), new NodeRemoval(this));
        Search = new MemberSearch(options, identity, Transport, Guard, Fence.OnRejected) { TryRejoin = TryRejoin };
        _members = new Members(identity, Transport, Search, _recovered, Removal.OnExpelled);
        var reads = new ReadBoard(options.Loops, Clock);
        Space = new DiskSpaceWatch(options.Dir, options.Id, (long)options.DiskReserveMb << 20, Logger);
        Committer = new LogCommitterThread(
            Log, new LogCommitterWorld(Counters.FsyncLatency, Space, Logger), options.Id, OnFatal);
        var stores = _parts.OpenStores(Logger);
        var seams = mailboxes.Select(mailbox => new HostSeams(
            mailbox, Clock, NewLoopTransport(), Log, Committer, stores, new PoolBackground(mailbox))
        {
            Space = Space,
            Reads = reads,
            Events = live.Events,
            Memory = live.Memory,
            Failures = live.Failures,
        });
        Loads = new LoadKeeper(options.ForecastStepSeconds) { SeasonMs = options.ForecastSeasonMs };
        Models = _parts.NewModels(Logger);
        Balancer = NewBalancer();
        Core = new NodeCore(_parts.Host, [.. seams], Founding(streams));
        inbox.Attach(Core);
        stores.DeleteAllBut(
            Core.Hosts.Directories, name => Core.Hosts.TryKeepCopy(name) || Core.Roles.Follower.TryKeep(name));
        Opening = new OpenerThreads(Core, Logger);
        Loops = new NodeLoops(Core, events);
        Stalls = new StallLookout(Core, Committer, options.Id, Logger);
        var clients = _parts.Clients with
        {
            Live = live,
            Parameters = options.Parameters,
            Time = () => Clock.WallMicros,
            Tls = options.Tls.Listen is { } listen ? new TlsClients(tls!, listen) : null,
        };
        var server = NewClientFront().Create(clients, options.Access with { DataKey = encryption.Key });
        Resp = new RespServer(server, events, environment.Loggers.CreateLogger<RespServer>());
        inbox.Relay = Resp.State.Options.Relay;
        Transport.Credentials = Credentials = new(options.Dir, identity.ClusterId, server.Users, encryption.Key);
        SecretKeeper = new PeerSecretKeeper(Core.Metadata, Credentials);
        ChangedOptions = new ChangedOptions(this);
        LoadRecoveredState();
        Departure = new NodeDeparture(Core, server, identity.Number);
        _startedMs = NowMs;
        new NodeWiring(this, Logger, () => Stalls.IsWarm).Connect();
        Core.Hosts.First.Ticked += new MembershipReports(Core, _members, Guard, options, Logger).Tick;
        Core.Meta.Machine.Changed += OnMetadataChanged;
    }

    public ClusterMembership Identity { get; }

    /// <summary>The other members as this node knows them now.</summary>
    public ImmutableArray<PeerAddress> Peers => _members.Peers;

    public NodeDirectory Directory => Encryption.DataDirectory;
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
    public AdminServer? Admin { get; internal set; }
    public NodeOptions Options { get; }

    /// <summary>Not null if the node has asked for a restart, after which it must run with these options.</summary>
    public NodeOptions? RejoinOptions { get; private set; }

    internal NodeDeparture Departure { get; }
    internal NodeEncryption Encryption { get; }
    internal ClusterGuard Guard { get; }
    internal PeerCredentials Credentials { get; }
    internal PeerSecretKeeper SecretKeeper { get; }
    internal ChangedOptions ChangedOptions { get; }
    internal DirectoryOrigin Origin { get; }
    internal LostNodeFence Fence { get; }
    internal NodeRemoval Removal { get; }
    internal NodeEnvironment Environment { get; }
    internal ILogger Logger { get; }
    internal TlsStore? Tls { get; }
    internal ModelsInForce Models { get; }
    internal MemberSearch Search { get; }
    internal StallLookout Stalls { get; }
    internal NodeTasks Tasks { get; }
    internal OpenerThreads Opening { get; }
    internal NodeIntegrations? Integrations { get; set; }

    /// <summary>The addresses of all members that this node's own data knows of.</summary>
    internal IEnumerable<HostPort> RecordedPeers => _recovered.NodesOf(Core.Meta.State)
        .Where(node => !string.IsNullOrEmpty(node.PeerHost)).Select(node => new HostPort(node.PeerHost, node.PeerPort));

    internal IAdminSource? AdminSource { get; set; }
    internal bool HasStarted { get; private set; }
    internal bool HasFailed => Volatile.Read(ref _fatal) != 0;

    private long NowMs => Clock.MonotonicMicros / 1000;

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

    /// <inheritdoc cref="NodeStartup.PrepareAsync"/>
    public static async Task<NodeRuntime> PrepareAsync(
        NodeOptions options, NodeEnvironment environment, CancellationToken stop = default) =>
        await NodeStartup.PrepareAsync(Rejoining.EffectiveOptions(options), environment, stop);

    /// <summary>Takes part in the cluster from here on.</summary>
    public void Run()
    {
        HasStarted = true;
        UpdatePeers();
        Loops.Start();
        Transport.Start();
        Core.Meta.Consensus.Start();
        Tasks.Start();
    }

    public bool IsReady() => Core.Hosts.Unopened.Count == 0 && HasLeaders();

    /// <summary>True once this node is on record, as it can be reached now, and every shard of the map that is not
    /// loading has a leader that is on record.</summary>
    internal bool HasLeaders()
    {
        var map = Core.Routing.Map;
        return !map.Shards.IsEmpty && map.Node(Identity.Number) is { } self
            && (self.Host, self.Port) == (Options.Announce.Host, Options.Announce.Port)
            && map.Shards.All(shard => shard.LeaderNode != 0 && map.Node(shard.LeaderNode) is not null
                && !AwaitsElection(shard));

        // After a restart, the metadata still names the only replica as the leader.
        bool AwaitsElection(ShardEntry shard) => shard.LeaderNode == Identity.Number && shard.Replicas.Length == 1
            && Core.Routing.LedShards.BinarySearch(shard.Id) < 0 && !Core.Routing.IsLoading(shard.Id);
    }

    /// <inheritdoc cref="NodeShutdown.RunAsync"/>
    public async ValueTask DisposeAsync()
    {
        // A removed node stops itself, and its owner must not exit before that has finished.
        if (Interlocked.Exchange(ref _isStopping, true))
        {
            await _stopped.Task;
            return;
        }
        try
        {
            await NodeShutdown.RunAsync(this);
        }
        finally
        {
            _stopped.SetResult();
        }
    }

    /// <summary>Null where the cluster's control plane needs none.</summary>
    private PeerStreams? NewStreams() => Identity.ControlPlane == ControlPlaneKind.DotNext
        ? new PeerStreams(SendStream) : null;

    private bool SendStream(int node, ReadOnlySpan<byte> bytes) =>
        _routes.TunnelTo(node)?.TrySend(TunnelPacket.Bulk, PeerStreams.Channel, bytes)
        ?? Transport.SendStream(node, bytes);

    internal TransportOptions NewTransportOptions() => _parts.Transport with
    {
        Tls = Options.Tls.Peers == TlsDemand.No ? null : new TlsPeers(Tls!),
        FinalizedLevel = () => Directory.Identity?.FinalizedLevel ?? 0,
    };

    private ClientFront NewClientFront() => new(Core, Logger)
    {
        AuditLogger = Environment.Loggers.CreateLogger($"{AuditLog.Category}.{Options.Id}"),
        Directory = Options.Dir,
    };

    private PeerRouter NewRouter(TransportOptions peers, PeerInbox inbox)
    {
        var options = new RouterOptions(peers.Node, peers.DiskId, Options.ElectionMs, Random.Shared.Next());
        return new PeerRouter(options with { RecordOf = node => Transport.RecordOf(node) }, inbox, Feed);
    }

    private RoutedTransport NewLoopTransport() => new(_routes, Transport.ForLoop());

    private NodeFounding Founding(PeerStreams? streams) => _parts.Founding with
    {
        OpenOrdered = streams is null ? null
            : (first, questions) => DotNextConsensus.Open(first, OrderBy(streams), questions),
        Controller = new ControllerSeams(Balancer, Loads, Clock, Logger)
        {
            Decider = new ScaleDecider(Telemetry, ScaleProviders.Of(Options.Scaling), new ScaleTiming()),
        },
        Backup = new BackupSeams { OnLost = Fence.OnRejected, IsCopy = () => Origin.IsCopy, Logger = Logger },
        Recovery = new RecoverySeams(() => Peers.Select(peer => peer.Node), RestartWith),
        Directory = new DirectoryLevel(Directory.Identity!.FinalizedLevel, Directory.RaiseLevel),
        Routes = _routes,
        Health = new HealthSeams(Telemetry, Clock, () => Committer.CommittingSinceMicros),
        Peers = new PeerObservations
        {
            IsDown = node => Telemetry.Health.IsDown(node, NowMs, _startedMs),
            IsUnstable = node => Telemetry.Health.ProbationOf(node, NowMs) is not null,
            IsHeardByOthers = (node, receivedMicros) => Telemetry.Node(node) is { } known
                && known.SampledMs > Math.Max(receivedMicros / 1000, NowMs - NodeHealth.FreshMs),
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

    private OrderSettings OrderBy(PeerStreams streams) => _parts.Order with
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
        Entry = () => new EntryCounts(
            Resp.State.Entries.CountStandalone(), Core.Gateway.ForwardedCount, Core.Gateway.ReplicaReadCount,
            Core.Transactions.CompletedCount),
        Storage = () => new StorageUse(
            Core.Hosts.First.Memory.BytesMax, Core.Hosts.First.Memory.CanEvict, Options.CapacityDiskReads)
        {
            CountedBytes = Core.Hosts.First.Memory.StoredBytes,
            IndexShare = (float)Core.Hosts.First.Stores.IndexShare,
        },
        LogEntries = () => Core.Hosts.All.Sum(host => host.EntriesApplied),
        Certificate = () => Tls?.Current.FirstToExpire is { } first
            ? CertificateExpiry.Of(first.NotBefore, first.NotAfter) : default,
        SyncingSince = () => Committer.CommittingSinceMicros,
        Disk = () => (Space.UsedShare, Space.IsLow),
        Damaged = () => Core.Hosts.All.Sum(host => host.Damage.StoresNow) + Log.Damage.Count,
        ServingThreads = () => (Loops.CpuMicros, Loops.TurnMicros),
    };

    private BalancerService NewBalancer()
    {
        var snapshots = new SnapshotBuilder(Telemetry, Loads);
        var series = new DemandSeries(Loads, Options.ForecastSeasonSteps);
        return new BalancerService(Loads, series, Models, snapshots, Telemetry)
        {
            DefaultPolicy = BalancingPolicy.Default with { Mode = Options.Balancer },
        };
    }

    private void LoadRecoveredState()
    {
        Core.ApplyRecovered();
        _recovered.Read(Core.Meta);
        _members.Note(Core.Meta.State);
        Guard.Note(Core.Meta.State);
        NoteCredentials(Core.Meta.State);
        foreach (var batch in Environment.History.Concat(Core.Meta.Machine.ReadHistory()))
            Loads.TryMerge(batch, out _);
    }

    /// <summary>At the start, and then on the first loop.</summary>
    internal void UpdatePeers()
    {
        Guard.Note(Core.Meta.State);
        NoteCredentials(Core.Meta.State);
        _members.Update(Core.Meta.State);
        Clock.HasOthers = !Peers.IsEmpty;
        // A peer of an earlier release may have accepted this node before it had recovered its own records.
        var self = new PeerGreeting(Identity.Number, Options.Id, Identity.ClusterId, Directory.Identity!.DiskId);
        if (self.LostDataRefusal(Transport.RecordOf(self.Node)) is { } refusal)
            OnFatal(new IOException(refusal));
    }

    private void NoteCredentials(MetaState state)
    {
        var isAlone = Guard.IsComplete && _recovered.NodesOf(state).All(node => node.Number == Identity.Number);
        Credentials.Note(state, Guard.IsEmpty, isAlone);
        SecretKeeper.Wake();
    }

    internal void OnFatal(Exception failure)
    {
        if (Interlocked.Exchange(ref _fatal, 1) != 0)
            return;
        // What the world did is told in one line by whoever ends the process; the rest is our bug, with all we know.
        if (!NodeFailure.IsOfTheWorld(failure))
            ControllerLog.Fatal(Logger, failure.Message, failure);
        Environment.OnFatal($"node {Options.Id}: {NodeFailure.MessageOf(failure)}", failure);
    }

    private void RestartWith(RecoveryOrder order)
    {
        var restart = Environment.Restart
            ?? throw new IOException("it shares its process with other nodes; start it with `shardstore node`");
        order.Write(Options.Dir);
        restart();
    }

    private bool TryRejoin()
    {
        if (Options.Scaling.RejoinVia is null || Environment.Restart is not { } restart)
            return false;
        if (RejoinOptions is not null)
            return true;
        ControllerLog.RejoiningEmpty(Logger, Options.Dir);
        RejoinOptions = Rejoining.AsNewNode(Options);
        restart();
        return true;
    }

    private void OnMetadataChanged(MetaCommand? command)
    {
        if (command is null or FoundCluster or ReportNode or AdmitNode or ReplaceNode or RemoveNode or RecoverCluster
            or SetScaling or FinalizeUpgrade or SetPeerSecret)
            UpdatePeers();
    }
}
