using System.Text;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Changes;
using ShardStore.Node.Hosting;
using ShardStore.Resp;
using ShardStore.Simulation.Clients;
using ShardStore.Simulation.Nodes;
using ShardStore.Simulation.World;

namespace ShardStore.Simulation;

/// <summary>Creates a change stream as an operator does, and then increments counters. The stream must show each
/// counter as 1, 2, 3 and so on up to its last value. Only if the backlog is too small for the outages may values be
/// missing, and then only behind a resync.</summary>
internal sealed class ChangePlan(SimulatedCluster cluster)
{
    private const int Counters = 8;
    private const int ConnectionsMax = 3;
    private const long PatienceMicros = 30_000_000;

    private readonly SimulatedWorld _world = cluster.World;
    private readonly HashSet<ShardBacklog> _connected = [];
    private readonly List<ClientConnection> _connections = [];

    public ChangeDefinition Definition { get; init; } = new("counted")
    {
        Match = "counted-*",
        HasValues = true,
        // Wall clocks jump by more than the default.
        RetentionMs = long.MaxValue,
        Partitions = 1 + (cluster.World.Seed / 3 % 3),
        // A burst may be 16 times as large.
        BacklogBytesMax = cluster.World.Seed % 8 == 5 ? 38 : 64 << 20,
    };

    public bool Stopping { get; set; }

    public bool IsCapturing { get; private set; }

    public bool IsIdle => _connections.TrueForAll(connection => connection.IsIdle);

    private bool MayOverflow => Definition.BacklogBytesMax < 1 << 20;

    public void Start() => _world.Events.After(_world.Between(20_000, IsCapturing ? 200_000 : 60_000), Next);

    /// <summary>The faults must be over.</summary>
    public void Check()
    {
        var deadline = _world.NowMicros + PatienceMicros;
        while (!IsCapturing)
        {
            if (_world.NowMicros > deadline)
                SimulatedWorld.Fail("the change stream is not created, although the faults are over");
            cluster.Node(cluster.RandomNode()).OnLoop(Create);
            _world.Events.RunUntil(_world.NowMicros + 200_000);
        }
        for (var problem = FindMissing(); problem is not null; problem = FindMissing())
        {
            if (_world.NowMicros > deadline)
                SimulatedWorld.Fail($"the change stream {problem}");
            _world.Events.RunUntil(_world.NowMicros + 200_000);
        }
        _world.Counters.Count("changes: streams checked");
    }

    private static int SlotOf(string key) => HashSlot.Of(Encoding.ASCII.GetBytes(key));

    private string KeyOf(int counter) => $"counted-{_world.Seed % 16}-{counter}";

    private void Next()
    {
        if (Stopping)
            return;
        var node = cluster.Node(cluster.RandomNode());
        if (!IsCapturing)
            node.OnLoop(Create);
        else if (node.IsServing)
            Increment(node);
        Start();
    }

    private void Create(NodeCore core)
    {
        if (core.Meta.State.Cluster?.Changes?.Find(Definition.Name) is { } created)
            core.Changes.Ask([created], OnAnswered);
        else if (Features.ChangeStreams.IsEnabledAt(core.Meta.State.Level))
            core.Meta.Propose(new CreateChangeStream(Definition), _ => { });
    }

    /// <summary>Among faults, the shards seldom answer all at once.</summary>
    private void OnAnswered(ChangeStreamState[] states)
    {
        _connected.UnionWith(states[0].Backlogs.Where(backlog => backlog.IsConnected));
        IsCapturing |= (states[0] with { Backlogs = [.. _connected] }).CountConnectedSlots() == HashSlot.Count;
    }

    private void Increment(SimulatedNode node)
    {
        foreach (var answered in _connections.FindAll(connection => connection.IsIdle))
        {
            answered.Close();
            _connections.Remove(answered);
        }
        if (_connections.Count == ConnectionsMax)
            return;
        _connections.Add(new ClientConnection(node, isStandalone: true));
        for (var left = _world.Random.Next(1, 6); left > 0; left--)
            _connections[^1].Send(["INCR", KeyOf(_world.Random.Next(Counters))], _ => { });
    }

    /// <summary>Returns what has not arrived yet, and fails on anything that no later entry can correct.</summary>
    private string? FindMissing()
    {
        Dictionary<string, long> last = [];
        HashSet<string> excused = [];
        string[] keys = [.. Enumerable.Range(0, Counters).Select(KeyOf)];
        for (var partition = 0; partition < Definition.Partitions; partition++)
        {
            if (Call("XRANGE", Definition.DestinationOf(partition), "-", "+") is not { IsError: false } entries)
                return "cannot be read";
            foreach (var (index, entry) in entries.Items.ToArray().Index())
            {
                var fields = entry.Items.Span[1].Items.ToArray().Chunk(2).ToDictionary(p => p[0].Text, p => p[1].Text);
                if (fields["seq"] != $"{index + 1}" || (fields["op"] != "write" && !MayOverflow))
                    SimulatedWorld.Fail($"entry {index + 1} of the change stream is {string.Join(' ', fields)}");
                if (fields.GetValueOrDefault("slots")?.Split('-') is [var first, var end])
                {
                    excused.UnionWith(
                        keys.Where(key => SlotOf(key) >= int.Parse(first) && SlotOf(key) <= int.Parse(end)));
                    _world.Counters.Count("changes: resyncs");
                    continue;
                }
                var (key, value) = (fields["key"], long.Parse(fields["value"]));
                var before = last.GetValueOrDefault(key);
                if (excused.Remove(key) ? value <= before : value != before + 1)
                    SimulatedWorld.Fail($"the change stream has {value} after {before} for {key}");
                last[key] = value;
            }
        }
        _world.Counters.Count("changes: increments checked", last.Values.Sum());
        return keys.Except(excused).Select(key => (Key: key, Value: Call("GET", key)))
            .Where(each => (each.Value is { IsNull: true } ? "0" : each.Value?.Text)
                != $"{last.GetValueOrDefault(each.Key)}")
            .Select(each => $"ends at {last.GetValueOrDefault(each.Key)} for {each.Key}, which is {each.Value}")
            .FirstOrDefault();
    }

    private RespReply? Call(params string[] words)
    {
        if (cluster.Alive.FirstOrDefault(node => node.IsServing) is not { } node)
            return null;
        var (connection, received) = (new ClientConnection(node, isStandalone: true), (RespReply?)null);
        connection.Send(words, reply => received = reply);
        _world.Events.RunUntil(_world.NowMicros + PatienceMicros, () => connection.IsIdle);
        connection.Close();
        return received;
    }
}
