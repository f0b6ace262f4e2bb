using System.Text;
using ShardStore.Engine;
using ShardStore.Node.Hosting;
using ShardStore.Node.Requests;
using ShardStore.Node.Routing;
using ShardStore.Simulation.Nodes;
using ShardStore.Simulation.World;

namespace ShardStore.Simulation.Clients;

/// <summary>A client of the standalone port. It pipelines increments and reads of counters that nobody else uses, so
/// it knows every reply in advance, and notices any request that is lost, repeated or reordered.</summary>
public sealed class PipelineClient(SimulatedCluster cluster) : IRequestOwner
{
    private const string Increment = "return redis.call('incr', KEYS[1])";

    /// <summary>A node gives up only after this long, less the drift of its clock.</summary>
    private const long PatienceMicros = 14_000_000;

    private readonly SimulatedWorld _world = cluster.World;
    private readonly Dictionary<ClientRequest, string> _expected = [];
    private readonly int[] _counters = new int[3];
    private (SimulatedNode Node, NodeCore Core)? _server;
    private long _sentMicros;
    private int _generation;

    public bool Stopping { get; set; }
    public bool IsIdle => _expected.Count == 0 || HasLostServer;
    public bool IsGone => false;

    private bool HasLostServer => _server?.Node.Core != _server?.Core;

    public void Start() => _world.Events.After(_world.Between(20_000, 300_000), Next);

    public void OnCompleted(ClientRequest request, int replyBytes)
    {
        if (!_expected.Remove(request, out var expected))
            return;
        var reply = Encoding.ASCII.GetString(request.Reply.Written);
        if (request.WasRejected && _world.NowMicros - _sentMicros > PatienceMicros)
            UseNewCounters();
        else if (reply != expected)
            SimulatedWorld.Fail($"a forwarded {request.Spec.Name} returned '{reply}' instead of '{expected}'");
        _world.Counters.Count("forwarded requests");
    }

    /// <summary>The outcome of the pending writes is unknown.</summary>
    private void UseNewCounters()
    {
        _expected.Clear();
        Array.Clear(_counters);
        _generation++;
    }

    private void Next()
    {
        if (Stopping)
            return;
        if (_expected.Count > 0 && HasLostServer)
            UseNewCounters();
        if (_expected.Count == 0 && cluster.Node(cluster.RandomNode()) is
            { Core: { Routing.Map: { Level: >= CommandLevel.Release12, Shards.IsEmpty: false } } core } node)
        {
            (_server, _sentMicros) = ((node, core), _world.NowMicros);
            var host = core.Loops[_world.Random.Next(core.Loops.Length)].Host;
            var connection = core.Gateway.Connect(host.Options.Loop, isBackedUp: () => false);
            var requests = Enumerable.Range(0, _world.Random.Next(1, 7)).Select(_ => Draw(core.Routing.Map)).ToList();
            host.Post(() => requests.ForEach(connection.Submit));
        }
        Start();
    }

    private ClientRequest Draw(ShardMap map)
    {
        var (request, counter) = (new ClientRequest(this), _world.Random.Next(_counters.Length));
        var key = $"pipelined-{_world.Seed % 16}-{_generation}-{counter}";
        request.Prepare(protocol: 2);
        request.IsWrite = _counters[counter] == 0 || _world.Chance(0.7);
        if (request.IsWrite && _world.Chance(0.2))
            request.Script = new SimulatedScriptCall(_world);
        string[] words =
            request.Script is null ? [request.IsWrite ? "INCR" : "GET", key] : ["EVAL", Increment, "1", key];
        Array.ForEach(words, word => request.Arguments.Add(Encoding.ASCII.GetBytes(word)));
        request.Spec = ShardCommands.Table.Resolve(request.Arguments.List)!;
        ShardTarget.Find(map, request.Spec, request.Arguments.List, out var target);
        (request.ShardId, request.Slot, request.Level) = (target.ShardId, target.Slot, map.Level);
        var value = $"{(_counters[counter] += request.IsWrite ? 1 : 0)}";
        _expected[request] = request.IsWrite ? $":{value}\r\n" : $"${value.Length}\r\n{value}\r\n";
        return request;
    }
}
