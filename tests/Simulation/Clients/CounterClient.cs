using ShardStore.Resp;
using ShardStore.Simulation.Nodes;
using ShardStore.Simulation.World;

namespace ShardStore.Simulation.Clients;

/// <summary>A client of the standalone port. It pipelines increments and reads of counters that nobody else uses, so
/// it knows every reply in advance, and notices any request that is lost, repeated or reordered.</summary>
public sealed class CounterClient(SimulatedCluster cluster)
{
    private const string Increment = "return redis.call('incr', KEYS[1])";

    /// <summary>A node gives up only after this long, less the drift of its clock.</summary>
    private const long PatienceMicros = 14_000_000;

    private readonly SimulatedWorld _world = cluster.World;
    private readonly int[] _counters = new int[3];
    private ClientConnection? _connection;
    private long _sentMicros;
    private int _generation;

    public bool Stopping { get; set; }
    public bool IsIdle => _connection?.IsIdle != false;

    public void Start() => _world.Events.After(_world.Between(20_000, 300_000), Next);

    private void Next()
    {
        if (Stopping)
            return;
        if (IsIdle && cluster.Node(cluster.RandomNode()) is { IsServing: true } node)
        {
            _connection?.Close();
            (_connection, _sentMicros) = (new ClientConnection(node, isStandalone: true), _world.NowMicros);
            for (var left = _world.Random.Next(1, 7); left > 0; left--)
                Send(_world.Random.Next(_counters.Length));
        }
        Start();
    }

    private void Send(int counter)
    {
        var (key, generation) = ($"pipelined-{_world.Seed % 16}-{_generation}-{counter}", _generation);
        string[] words = _world.Chance(0.3) ? ["GET", key]
            : _world.Chance(0.2) ? ["EVAL", Increment, "1", key] : ["INCR", key];
        _connection!.Send(words, reply =>
        {
            if (generation == _generation)
                Check(words[0], counter, reply);
        });
    }

    private void Check(string command, int counter, RespReply? received)
    {
        if (received is not { } reply || (reply.IsError && _world.NowMicros - _sentMicros > PatienceMicros))
        {
            // The outcome of the pending writes is unknown.
            Array.Clear(_counters);
            _generation++;
            return;
        }
        if (reply.IsError && ErrorReplies.IsOverLimit(reply.Text, cluster))
            return;
        var expected = _counters[counter] += command == "GET" ? 0 : 1;
        if (expected == 0 ? !reply.IsNull : reply.Text != $"{expected}")
            SimulatedWorld.Fail($"a forwarded {command} returned '{reply}' instead of {expected}");
        _world.Counters.Count("forwarded requests");
    }
}
