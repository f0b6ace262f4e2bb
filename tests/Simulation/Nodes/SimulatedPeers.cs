using ShardStore.Node.Hosting;
using ShardStore.Node.Interfaces.Server;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Network.Transport;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Simulation.World;

namespace ShardStore.Simulation.Nodes;

/// <summary>The parts with which one process talks to the other nodes, and what it has heard of their load.</summary>
internal sealed class SimulatedPeers
{
    private readonly PeerInbox _inbox;

    public SimulatedPeers(SimulatedNode node, SimulatedNetwork network, int nodes, int seed)
    {
        var samples = new SampleClock(node);
        Feed = new UtilizationFeed(Telemetry, node.Time!) { SampleClock = samples };
        _inbox = new PeerInbox([.. node.Loops.Select(loop => loop.Mailbox)], Telemetry, node.Time!)
        {
            SampleClock = samples,
        };
        Transport = new SimulatedTransport(node.World, network, node, nodes) { Inbox = node.InboxOf };
        var options = new RouterOptions(node.Number, DiskId: "", ClusterShape.ElectionMs, seed);
        Routes = new PeerRouter(options, _inbox, Feed);
        Routes.Attach(Transport);
    }

    public ClusterTelemetry Telemetry { get; } = new();
    public UtilizationFeed Feed { get; }
    public SimulatedTransport Transport { get; }
    public PeerRouter Routes { get; }

    public void Attach(NodeCore core, ServerState server)
    {
        _inbox.Relay = server.Options.Relay;
        _inbox.Attach(core);
    }
}

/// <summary>The clock of the load samples and the balancer. It runs several times too fast, so that a few seconds hold
/// the warm-up, many rounds and the time after which a node is down.</summary>
internal sealed class SampleClock(SimulatedNode node) : IClock
{
    public const int Speed = 8;

    public long MonotonicMicros => Speed * node.Clock.Reading;

    public long WallMs => node.Time!.WallMs;
}
