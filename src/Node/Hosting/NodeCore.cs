using System.Collections.Immutable;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Archive;
using ShardStore.Node.Control.Migration;
using ShardStore.Node.Control.Purging;
using ShardStore.Node.Control.Recovery;
using ShardStore.Node.Control.Scaling;
using ShardStore.Node.Control.Scrubbing;
using ShardStore.Node.Control.Standby;
using ShardStore.Node.Coordination.Changes;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Eviction;
using ShardStore.Node.Coordination.Forwarding;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Coordination.Transactions;
using ShardStore.Node.Network.Transport;
using ShardStore.Node.Shards.Backup;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Shards.Serving;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Hosting;

/// <summary>A node without threads, sockets or clocks of its own: its loops, and on the first of them what a node has
/// once. The process wires it to real seams, the simulator to simulated ones; there is no second way to put a node
/// together.</summary>
public sealed class NodeCore
{
    private readonly RecordPublisher _records;
    private readonly ReadQuorums _quorums;
    private readonly NodeReporter _reporter;
    private readonly LevelKeeper _levels;
    private readonly CrossingReporter _crossings;
    private readonly MetaMembersKeeper _metaMembers;
    private readonly LinkExchange _links;
    private readonly ScrubRounds _scrubs;
    private readonly PeerRouter? _routes;
    private readonly Func<int[]> _readRelays;

    /// <param name="options">Of the node as a whole.</param>
    /// <param name="seams">One for each loop. They share clock, transport, log, stores and disk.</param>
    /// <param name="founding">Who the node is.</param>
    public NodeCore(ReplicaHostOptions options, IReadOnlyList<HostSeams> seams, NodeFounding founding)
    {
        Hosts = new ReplicaHosts(options, seams);
        Opener = new ReplicaOpener(Hosts);
        var first = Hosts.First;
        Questions = new QuestionExchange(
            options.Node, first.Clock, first.Transport, first.Background, first.NextSeed());
        Meta = founding.OpenOrdered?.Invoke(first, Questions)
            ?? BuiltinConsensus.Open(first, founding.NodeCount, Questions);
        SlotHistory = new SlotHistory(founding.SeasonMs);
        _levels = new LevelKeeper(first, Meta, Questions, founding.Self, founding.Directory);
        Routing = new RoutingPublisher(Hosts, Meta, founding.Peers);
        Messenger = new PeerMessenger(options.Node, first.Transport, first.Post);
        Router = new RequestRouter(Hosts, _quorums = new ReadQuorums(Hosts.All, first.Reads, Messenger));
        Eviction = new EvictionCoordinator(Hosts, Routing, Messenger);
        Gateway = new Gateway(Hosts.All, Routing, Messenger, Router, first.Reads) { Accesses = Eviction.Accesses };
        // The first loop already has the metadata group.
        Transactions = new TransactionCoordinator(Hosts.All[^1], Gateway.ForwarderOf(seams.Count - 1), first.Events);
        Gateway.RunAcrossShards = Transactions.Submit;
        new ShardAnswers(Hosts, Meta, Questions).Serve();
        MetadataAnswers.Serve(Questions, Meta);
        SlotLoadQuery.Serve(Questions, SlotHistory);
        _levels.Serve();
        Migrations = new MigrationRunner(Hosts, Meta, Questions, founding.Pace, IsDown) { Clients = founding.Clients };
        _records = new RecordPublisher(first, Meta);
        Health = founding.Health is { } health ? new HealthMonitor(Meta, founding.Routes, health) : null;
        _metaMembers = new MetaMembersKeeper(options.Node, first.Clock, first.Transport, Meta, IsDown);
        (_routes, _readRelays) = (founding.Routes, ReadRelays);
        var command = new FoundCluster(founding.ClusterId, founding.NodeCount, founding.Shards, founding.Replicas);
        Teller = new Teller(new MetaLink(first, _records, Questions));
        Bootstrap = new ClusterBootstrap(first, Meta, Questions, founding.Self, command)
        {
            SplitsByDefault = founding.SplitsByDefault,
            StandbyOf = founding.Standby.Source,
        };
        _crossings = new CrossingReporter(first.Clock, Meta, Crossings);
        _reporter = new NodeReporter(first.Clock, Meta, founding.Self);
        Tenants = new TenantExchange(Metadata);
        _links = new LinkExchange(Metadata);
        StorageQuotas.Attach(Hosts, Tenants);
        var tally = new LeaderTally();
        Loops = [.. Hosts.All.Select(host => NewLoop(host, founding, tally))];
        Changes = new ChangeSurvey(Hosts, Metadata, [.. Loops.Select(loop => loop.Relays)]);
        _scrubs = new ScrubRounds(first, [.. Loops.Select(loop => loop.Scrub.Scrubber)]);
        if (founding.Controller is { } controller)
            (Balancing, Scaling) = controller.NewJobs(Metadata);
        Backup = new ContinuousBackup(Hosts, Metadata, BackupSeamsOf(founding), founding.Self.DiskId);
        Roles = new ClusterRoles(Hosts, Metadata, Backup, founding.Backup, StandbySeamsOf(founding));
        // The map of a standby leads to an empty shard, which a promotion deletes with anything written to it.
        Hosts.Gate.Opening += Routing.PublishIfStale;
        Recovery = new MajorityRecovery(Hosts, Metadata, founding.Recovery, Transactions.OpenCommits);
        ServePurges(founding.Purge);
        // Ahead of what is on each loop, which acts on the record that is published here.
        first.Ticked += Tick;
        foreach (var loop in Loops)
            loop.Host.Ticked += loop.Tick;
    }

    public ReplicaHosts Hosts { get; }

    /// <summary>The owner of the node has to run it.</summary>
    public ReplicaOpener Opener { get; }

    /// <summary>In the order of the hosts.</summary>
    public ImmutableArray<LoopCore> Loops { get; }

    public QuestionExchange Questions { get; }
    public MetaGroup Meta { get; }
    public MetadataAccess Metadata => new(Hosts.First, Meta, Questions, Routing);
    public ClusterBootstrap Bootstrap { get; }

    /// <summary>For what this node has to tell. On the first loop.</summary>
    public Teller Teller { get; }
    public RoutingPublisher Routing { get; }
    public IRequestRouter Router { get; }
    public PeerMessenger Messenger { get; }
    public Gateway Gateway { get; }
    internal TransactionCoordinator Transactions { get; }

    /// <summary>Publishes a new CPU capacity of this node. Any thread.</summary>
    internal void ReportCapacity(double cores) => Hosts.First.Post(() => _reporter.SetCapacity(cores));

    public EvictionCoordinator Eviction { get; }
    public TenantExchange Tenants { get; }
    public MigrationRunner Migrations { get; }

    /// <summary>Like <see cref="Scaling"/>, null without <see cref="NodeFounding.Controller"/>.</summary>
    internal BalancingLoop? Balancing { get; }
    internal Autoscaler? Scaling { get; }

    /// <summary>Null without <see cref="NodeFounding.Health"/>.</summary>
    internal HealthMonitor? Health { get; }

    internal ChangeSurvey Changes { get; }
    internal ContinuousBackup Backup { get; }
    internal MajorityRecovery Recovery { get; }

    internal ClusterRoles Roles { get; }

    public SlotHistory SlotHistory { get; }

    public SlotCrossings Crossings { get; } = new();

    /// <summary>On that loop. Those of all loops together are the node's.</summary>
    public ScrubFigures ScrubFiguresOf(LoopCore loop) =>
        loop.Host == Hosts.First ? loop.Scrub.Figures + _scrubs.Figures : loop.Scrub.Figures;

    /// <summary>Applies what the meta group's log is known to have committed, before this node talks to anyone: whom it
    /// may talk to is part of it.</summary>
    public void ApplyRecovered()
    {
        Meta.Consensus.ApplyRecovered();
        Opener.NoteMetadata(Meta.State);
    }

    private LoopCore NewLoop(ReplicaHost host, NodeFounding founding, LeaderTally tally)
    {
        var moved = new MovedShards(Gateway.ForwarderOf(host.Options.Loop));
        var redirector = new Redirector(host, Routing, Router, moved.Forward);
        var requests = new RequestDispatcher(host, redirector, host.Reads.Holds, _quorums.Of(host.Options.Loop));
        host.Requests = requests;
        var recovery = new IntentRecovery(Gateway.ForwarderOf(host.Options.Loop), Transactions.OpenCommits);
        host.Ticked += now => recovery.Tick(now, host.InspectedGroups);
        var log = host == Hosts.First ? new LogRepair(Hosts) : null;
        var meta = new MetaLink(host, _records, Questions);
        return new LoopCore(meta, Routing, founding, tally, log)
        {
            Relays = new LoopRelays(meta, Gateway.ForwarderOf(host.Options.Loop)),
            Requests = requests,
            Intents = recovery,
            TakeSeed = (loop, shard, done) => Roles.Follower.TakeSeed(loop, shard, done),
            Health = Health,
            Cuts = new BackupCuts(requests, Routing),
            Purge = new LoopPurge(meta),
        };
    }

    private void ServePurges(PurgeSeams seams) =>
        new NodePurge(Hosts, Metadata, [.. Loops.Select(loop => loop.Purge)], seams)
        {
            ContinueStandby = Roles.Follower.ContinuePurge,
        }.Serve();

    private static BackupSeams BackupSeamsOf(NodeFounding founding) => founding.Controller is { } controller
        ? founding.Backup with { NewLoadArchiver = () => new LoadArchiver(controller.Balancer, controller.Loads) }
        : founding.Backup;

    private StandbySeams StandbySeamsOf(NodeFounding founding) => founding.Standby with
    {
        Loads = founding.Controller?.Loads,
        Policy = () => founding.Controller?.Balancer.Latest?.Snapshot.Policy,
        IsDown = IsDown,
        ShardsOf = host => Loops[host.Options.Loop].Requests.Shards,
    };

    private bool IsDown(int node) => node == Routing.SelfNode ? Health?.Failure is not null : Routing.IsDown(node);

    private int[] ReadRelays() => [.. Routing.Map.Nodes.Select(node => node.Number)];

    /// <summary>What a node has once.</summary>
    private void Tick(long nowMicros)
    {
        _routes?.Tick(nowMicros, _readRelays);
        Health?.Tick();
        Questions.Tick(nowMicros);
        Eviction.Tick(nowMicros);
        Tenants.Tick(nowMicros);
        _links.Tick(nowMicros);
        Gateway.Holds.Tick(nowMicros, 1000L * Hosts.First.Options.HoldMsMax);
        Messenger.Flush();
        _records.PublishIfStale();
        Bootstrap.Tick(nowMicros);
        _reporter.Tick(nowMicros);
        Teller.Tick(nowMicros);
        _levels.Tick(nowMicros);
        _crossings.Tick(nowMicros);
        Migrations.Tick(nowMicros);
        _metaMembers.Tick(nowMicros);
        _scrubs.Tick(nowMicros);
        Routing.PublishIfStale();
        Balancing?.Tick(nowMicros);
        Scaling?.Tick(nowMicros);
        Backup.Tick(nowMicros);
        Roles.Tick(nowMicros);
        Changes.Tick(nowMicros);
    }
}

/// <summary>What a node brings to its cluster: who it is, and what the cluster should be if it is yet to be founded.
/// </summary>
public sealed record NodeFounding
{
    public required string ClusterId { get; init; }
    public required int NodeCount { get; init; }
    public required int Shards { get; init; }
    public required int Replicas { get; init; }
    public required NodeRecord Self { get; init; }
    /// <inheritdoc cref="ClusterBootstrap.SplitsByDefault"/>
    public bool SplitsByDefault { get; init; }

    /// <summary>The period after which demand repeats itself.</summary>
    public long SeasonMs { get; init; } = 86_400_000;

    /// <summary>The default is for a node without a data directory.</summary>
    public DirectoryLevel Directory { get; init; } = new(recorded: 0, write: _ => { });

    public MigrationTiming Pace { get; init; } = new();
    public PeerObservations Peers { get; init; } = new();
    public ClientLoad Clients { get; init; } = new();

    /// <summary>Opens metadata whose order is decided elsewhere. If null, it is a Raft group like a shard.</summary>
    internal Func<ReplicaHost, QuestionExchange, MetaGroup>? OpenOrdered { get; init; }

    /// <summary>Null in a simulation that plans its own moves.</summary>
    internal ControllerSeams? Controller { get; init; }

    /// <summary>Null in a simulation without load samples.</summary>
    internal HealthSeams? Health { get; init; }

    /// <summary>The router behind the transports of the loops.</summary>
    internal PeerRouter? Routes { get; init; }

    internal BackupSeams Backup { get; init; } = new();

    internal StandbySeams Standby { get; init; } = new();

    internal PurgeSeams Purge { get; init; } = new();

    internal RecoverySeams Recovery { get; init; } = new(() => [], _ => throw new IOException("it cannot restart"));
}
