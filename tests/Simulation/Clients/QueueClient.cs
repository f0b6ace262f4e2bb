using ShardStore.Node.Interfaces.Server;
using ShardStore.Resp;
using ShardStore.Simulation.Nodes;
using ShardStore.Simulation.World;

namespace ShardStore.Simulation.Clients;

/// <summary>Pushes numbered jobs to a list, and fetches them with blocking pops on the standalone port. No acknowledged
/// job may be lost, and none may be delivered again unless its node crashed before it was confirmed.</summary>
public sealed class QueueClient(SimulatedCluster cluster, string key)
{
    private const long DrainMicrosMax = 90_000_000;
    private const long DrainPauseMicros = 500_000;

    private readonly SimulatedWorld _world = cluster.World;
    private readonly SortedSet<int> _undelivered = [];
    private readonly Dictionary<int, Receipt> _receipts = [];
    private ClientConnection? _connection;
    private int _lastJob;

    public bool Stopping { get; set; }
    public int DeliveryCount { get; private set; }
    public bool IsIdle => _connection?.IsIdle != false;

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
            if (reply.Kind == RespReplyKind.Integer && !_receipts.ContainsKey(job))
                _undelivered.Add(job);
        })?.Close();
    }

    /// <param name="node">The worker's node.</param>
    /// <param name="confirmAfterMicros">When the worker disconnects after the reply, which confirms the job. Null if it
    /// disconnects without waiting for the reply.</param>
    public void Pop(SimulatedNode node, long? confirmAfterMicros)
    {
        var server = new Server(node, node.Server);
        var started = Call(node, ["BLPOP", key, "0.01"], reply =>
        {
            var connection = _connection!;
            if (reply.Items.IsEmpty)
            {
                connection.Close();
                return;
            }
            var receipt = Receive(int.Parse(reply.Items.Span[1].Text, provider: null), server);
            _world.Events.After(confirmAfterMicros ?? 0, () =>
            {
                connection.Close();
                AwaitConfirmation(connection, receipt);
            });
        });
        if (confirmAfterMicros is null && started is not null)
            _world.Events.After(_world.Between(0, 30_000), started.Close);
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

    private void AwaitConfirmation(ClientConnection connection, Receipt receipt)
    {
        if (!receipt.Server.IsAlive)
            return;
        if (connection.Socket.IsClosed && !receipt.Server.State!.Connections.HasFollowUps)
            receipt.Confirm();
        else
            _world.Events.After(10_000, () => AwaitConfirmation(connection, receipt));
    }

    private Receipt Receive(int job, Server server)
    {
        if (_receipts.TryGetValue(job, out var earlier) && (earlier.IsConfirmed || earlier.Server.IsAlive))
            SimulatedWorld.Fail($"job {job} was delivered again without a crash of node {earlier.Server.Node.Number}");
        _world.Counters.Count(earlier is null ? "jobs delivered" : "jobs delivered again after a crash");
        _undelivered.Remove(job);
        DeliveryCount++;
        return _receipts[job] = new Receipt(server);
    }

    private ClientConnection? Call(SimulatedNode node, string[] words, Action<RespReply> done)
    {
        if (!IsIdle || !node.IsServing)
            return null;
        _connection = new ClientConnection(node, isStandalone: true);
        _connection.Send(words, reply => done(reply ?? RespReply.Null));
        return _connection;
    }

    /// <summary>One process of a node.</summary>
    private sealed record Server(SimulatedNode Node, ServerState? State)
    {
        public bool IsAlive => Node.Server == State;
    }

    private sealed class Receipt(Server server)
    {
        public Server Server => server;
        public bool IsConfirmed { get; private set; }

        public void Confirm() => IsConfirmed = true;
    }
}
