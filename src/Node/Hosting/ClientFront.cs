using Microsoft.Extensions.Logging;
using ShardStore.Engine;
using ShardStore.Node.Channels;
using ShardStore.Node.Replication;
using ShardStore.Node.Server;
using ShardStore.Node.Server.Commands;
using ShardStore.Node.Server.Scripting;
using ShardStore.Node.Sockets;
using ShardStore.Node.Users;

namespace ShardStore.Node.Hosting;

/// <summary>Connects a node's server for Redis clients to its core.</summary>
internal sealed class ClientFront(NodeCore core, NodeOptions options, ILogger logger)
{
    public RespServer Create(RespServerOptions clients, EventLoop[] loops, ILoggerFactory loggers)
    {
        Mailbox[] mailboxes = [.. core.Hosts.All.Select(host => host.Mailbox)];
        var router = new RequestRouter(mailboxes, core.Hosts.First.Reads, () => EventLoop.CurrentIndex, core.Elsewhere);
        clients = clients with
        {
            Relay = NewRelay(clients.Live.Events.Channels),
            Crossings = core.Crossings,
            Inventory = new KeyInventoryScanner(core.Hosts).GetAsync,
            Parameters = options.Parameters,
            ClusterParameters = new ClusterParameters(core.Metadata, logger),
            Users = new UserDirectory(core.Metadata, options.Access, AllCommands.Table, logger),
            Scripts = new ScriptDirectory(core.Metadata, logger),
            Gateway = core.Gateway,
            KeyUses = core.Eviction.Uses,
        };
        return new RespServer(clients, router, core.Routing, loops, loggers.CreateLogger<RespServer>());
    }

    private PublishRelay NewRelay(ChannelBoard channels)
    {
        var relay = new PublishRelay(core.Hosts.First.Transport, channels, core.Hosts.First.Mailbox.Post)
        {
            IsAcknowledged = () => core.Routing.Map.Level >= CommandLevel.Release12,
            NameOf = node => core.Routing.Map.Node(node)?.Name ?? $"node-{node}",
            Logger = logger,
        };
        core.Hosts.First.Ticked += relay.Tick;
        return relay;
    }
}
