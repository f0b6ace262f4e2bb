using System.Text;
using ShardStore.Engine;
using ShardStore.Node.Forwarding;
using ShardStore.Node.Hosting;
using ShardStore.Node.Requests;
using ShardStore.Node.Routing;
using ShardStore.Simulation.Nodes;
using ShardStore.Simulation.World;

namespace ShardStore.Simulation.Clients;

/// <summary>Pushes numbered jobs to a list, and fetches them with the attempts and settlements of a blocking pop. No
/// acknowledged job may be lost, and none may be delivered again unless its node crashed before it was confirmed.
/// </summary>
public sealed class QueueClient(SimulatedCluster cluster, string key) : IRequestOwner
{
    private const long DrainMicrosMax = 90_000_000;
    private const long DrainPauseMicros = 500_000;

    private readonly SimulatedWorld _world = cluster.World;
    private readonly SortedSet<int> _undelivered = [];
    private readonly Dictionary<int, Receipt> _receipts = [];
    private (Server Server, ClientRequest Request, Action<string> Done)? _call;
    private int _lastJob;
    private long _lastDeliveryId;

    public bool Stopping { get; set; }
    public bool IsGone => false;
    public int DeliveryCount { get; private set; }
    public bool IsIdle => _call is not { Server.IsAlive: true };

    private bool IsSettled => IsIdle && _undelivered.Count == 0
        && _receipts.Values.All(receipt => receipt.IsConfirmed || !receipt.Server.IsAlive);

    public void Start() => _world.Events.After(_world.Between(20_000, 400_000), () =>
    {
        if (Stopping)
            return;
        var node = cluster.Node(cluster.RandomNode());
        if (_world.Chance(0.45))
            Push(node);
        else
            Pop(node, _world.Chance(0.15) ? null : _world.Between(100, 2_000_000));
        Start();
    });

    public void Push(SimulatedNode node)
    {
        var job = ++_lastJob;
        Call(node, ["RPUSH", key, $"{job}"], reply =>
        {
            if (reply[0] == ':' && !_receipts.ContainsKey(job))
                _undelivered.Add(job);
        });
    }

    /// <param name="node">The worker's node.</param>
    /// <param name="confirmAfterMicros">Null if the worker disconnects before it gets the reply.</param>
    public void Pop(SimulatedNode node, long? confirmAfterMicros)
    {
        var delivery = new Delivery(Encoding.ASCII.GetBytes(key), ++_lastDeliveryId);
        var server = new Server(node, node.Core);
        Call(node, [Encoding.ASCII.GetString(Deliveries.DeliverName), $"{delivery.Id}", "BLPOP", key, "0"], reply =>
        {
            if (!reply.StartsWith("*2", StringComparison.Ordinal))
                return;
            if (confirmAfterMicros is not { } delay)
            {
                Settle(server, new(delivery, isDelivered: false, () => _world.Counters.Count("jobs put back")));
                return;
            }
            var receipt = Receive(int.Parse(reply.Split("\r\n")[^2], provider: null), server);
            node.Later(delay, () => Settle(server, new Settlement(delivery, isDelivered: true, receipt.Confirm)));
        });
    }

    /// <summary>Fetches jobs until none is missing and all are confirmed, and at least for the given time.</summary>
    public void Drain(long microsMin = 0)
    {
        var began = _world.NowMicros;
        while (!IsSettled || _world.NowMicros - began < microsMin)
        {
            if (_world.NowMicros - began > DrainMicrosMax)
            {
                SimulatedWorld.Fail(_undelivered.Count > 0 ? $"jobs {string.Join(", ", _undelivered)} are lost"
                    : "a live node has not confirmed a job");
            }
            var (count, until) = (DeliveryCount, _world.NowMicros + DrainPauseMicros);
            Pop(cluster.Node(cluster.RandomNode()), confirmAfterMicros: 0);
            _world.Events.RunUntil(until, () => DeliveryCount > count);
            if (DeliveryCount == count)
                _world.Events.RunUntil(until);
        }
    }

    public void OnCompleted(ClientRequest request, int replyBytes)
    {
        if (_call is not { } call || call.Request != request)
            return;
        _call = null;
        call.Done(Encoding.ASCII.GetString(request.Reply.Written));
    }

    private static void Settle(Server server, Settlement settlement) => server.Core!.Gateway.Settle(0, settlement);

    private Receipt Receive(int job, Server server)
    {
        if (_receipts.TryGetValue(job, out var earlier) && (earlier.IsConfirmed || earlier.Server.IsAlive))
            SimulatedWorld.Fail($"job {job} was delivered again without a crash of node {earlier.Server.Node.Number}");
        _world.Counters.Count(earlier is null ? "jobs delivered" : "jobs delivered again after a crash");
        _undelivered.Remove(job);
        DeliveryCount++;
        return _receipts[job] = new Receipt(server);
    }

    private void Call(SimulatedNode node, string[] words, Action<string> done)
    {
        if (!IsIdle || node.Core is not { Routing.Map: { Level: >= CommandLevel.Release12 } map } core)
            return;
        var request = new ClientRequest(this);
        request.Prepare(protocol: 2);
        Array.ForEach(words, word => request.Arguments.Add(Encoding.ASCII.GetBytes(word)));
        (request.Spec, request.IsWrite) = (ShardCommands.Table.Resolve(request.Arguments.List)!, true);
        if (ShardTarget.Find(map, request.Spec, request.Arguments.List, out var target) is not null)
            return;
        (request.ShardId, request.Slot, request.Level) = (target.ShardId, target.Slot, map.Level);
        _call = (new Server(node, core), request, done);
        core.Gateway.Connect(_world.Random.Next(core.Loops.Length), isBackedUp: () => false).Post(request);
    }

    /// <summary>One process of a node.</summary>
    private sealed record Server(SimulatedNode Node, NodeCore? Core)
    {
        public bool IsAlive => Node.Core == Core;
    }

    private sealed class Receipt(Server server)
    {
        public Server Server => server;
        public bool IsConfirmed { get; private set; }

        public void Confirm() => IsConfirmed = true;
    }
}
