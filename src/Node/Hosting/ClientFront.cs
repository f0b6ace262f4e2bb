using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Events;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Coordination.Transactions;
using ShardStore.Node.Interfaces.Server;
using ShardStore.Node.Interfaces.Server.Commands;
using ShardStore.Node.Interfaces.Server.Scripting;
using ShardStore.Node.Interfaces.Users;
using ShardStore.Node.Shards.Channels;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Hosting;

/// <summary>Connects a node's server for Redis clients to its core.</summary>
internal sealed partial class ClientFront(NodeCore core, ILogger logger)
{
    public ILogger AuditLogger { get; init; } = NullLogger.Instance;

    /// <summary>The node's data directory. A simulated node has none.</summary>
    public string? Directory { get; init; }

    public ServerState Create(RespServerOptions clients, AccessOptions access)
    {
        clients = clients with
        {
            Relay = NewRelay(clients.Live.Events.Channels),
            Crossings = core.Crossings,
            Inventory = new KeyInventoryScanner(core.Hosts).GetAsync,
            ClusterParameters = new ClusterParameters(core.Metadata, logger),
            Users = new UserDirectory(core.Metadata, access, AllCommands.Table, logger, Directory)
            {
                Audit = NewAuditLog(access),
            },
            Scripts = new ScriptDirectory(core.Metadata, logger),
            Gateway = core.Gateway,
            Space = core.Hosts.First.Space,
            Tenants = core.Hosts.Tenants,
            KeyUses = core.Eviction.Uses,
        };
        var server = new ServerState(clients, core.Router, core.Routing) { Gate = core.Hosts.Gate };
        server.Gate.Closed += server.OnGateClosed;
        clients.Live.Events.Gate = core.Gateway.HeldMessages;
        core.Health?.Changed += failure => OnHealthChanged(server, failure);
        server.Questions.Connect(core.Metadata);
        server.ClusterPause.Connect(core.Metadata, core.Hosts.All);
        server.Admission.Connect(core.Metadata);
        JointUseQuery.Serve(core.Questions, () => core.Transactions.JointUses.Read(core.Hosts.First.NowMicros));
        EntryNodeQuery.Serve(
            core.Questions, () => server.Entries.Take(server.NowMicros),
            subnets => server.Subnets.Take(subnets, server.NowMicros));
        core.Hosts.First.Ticked += _ => server.Tick();
        core.Hosts.First.Ticked += new PeerWatch(
            core.Metadata,
            () => !server.Channels.IsEmpty || server.KeyChanges.Tracking.Clients.Any(each => each.IsStandalone)).Tick;
        return server;
    }

    private AuditLog NewAuditLog(AccessOptions access)
    {
        var log = new AuditLog(AuditLogger) { IncludesAccesses = access.AuditsAccesses };
        core.Hosts.First.Ticked += nowMicros =>
        {
            log.Tick(nowMicros);
            while (log.TakeEvent() is { } audit)
            {
                var node = core.Routing.Map.Node(core.Routing.SelfNode)?.Name;
                core.Teller.Tell(new EventFields(EventTypes.UserAction) { Node = node, Audit = audit });
            }
        };
        return log;
    }

    private void OnHealthChanged(ServerState server, string? failure)
    {
        server.Users.SetStale(failure);
        if (failure is null)
            ServingAgain(logger);
        else
            NotServing(logger, failure);
    }

    private PublishRelay NewRelay(ChannelBoard channels)
    {
        var relay = new PublishRelay(core.Hosts.First.Transport, channels, core.Hosts.First.Mailbox.Post)
        {
            WatchedNodes = () => Features.LostPublishers.IsEnabledAt(core.Routing.Map.Level)
                ? [.. core.Routing.Map.Nodes.Select(node => node.Number).Except([core.Routing.SelfNode])] : [],
            NameOf = node => core.Routing.Map.Node(node)?.Name ?? $"node-{node}",
            Logger = logger,
        };
        core.Hosts.First.Ticked += relay.Tick;
        return relay;
    }

    [LoggerMessage(5290, LogLevel.Error, "This node rejects clients, because it {Problem}")]
    private static partial void NotServing(ILogger logger, string problem);

    [LoggerMessage(5291, LogLevel.Information, "This node has caught up, and serves clients again")]
    private static partial void ServingAgain(ILogger logger);
}
