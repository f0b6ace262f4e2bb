using System.Text;
using System.Text.RegularExpressions;
using ShardStore.Engine;
using ShardStore.Node.Coordination.Forwarding;
using ShardStore.Resp;
using ShardStore.Simulation.Nodes;
using ShardStore.Simulation.World;
using ShardStore.Storage;

namespace ShardStore.Simulation.Clients;

/// <summary>Checks that no observer sees a pipeline's later effect without its earlier one. In each round, a writer
/// pipelines its data and then a signal. Whenever a reader receives a signal, some replica must have applied the data,
/// and a reader that gets both at once must not find the data behind the signal.</summary>
internal sealed partial class SignalBurst(SimulatedCluster cluster, string reader)
{
    /// <summary>A little less than the time after which a simulated node releases a key anyway.</summary>
    private const long PromisedMicros = 850_000;

    private readonly SimulatedWorld _world = cluster.World;
    private readonly (string Name, string Signal, string Read) _kind =
        SignalKinds.Readers.Single(kind => kind.Name == reader);

    private readonly List<(long SentMicros, object? Faults)> _rounds = [];
    private readonly List<(int Round, string Text)> _violations = [];
    private readonly List<ClientConnection> _connections = [];
    private readonly List<ClientConnection> _subscribers = [];
    private readonly long _startMicros = cluster.World.NowMicros;
    private int _acknowledged = -1;
    private int? _firstFailed;
    private int? _excused;
    private bool _isOver;

    public required string DataTag { get; init; }
    public required string SignalTag { get; init; }
    public required int RoundCount { get; init; }

    /// <summary>Changes whenever a replica may have lost its holds, after which no order is promised.</summary>
    public Func<object?> Faults { get; init; } = () => null;

    /// <summary>The order then holds however long a write takes.</summary>
    private bool IsStrict => cluster.Shape.PipelineOrder == PipelineOrder.Strict;

    public int SeenCount { get; private set; }

    public bool IsDone => _isOver && _connections.TrueForAll(connection => connection.IsIdle);

    public void Start(SimulatedNode writer, IEnumerable<SimulatedNode> readers)
    {
        foreach (var node in readers)
        {
            if (_kind.Read == "" || _kind.Read.Contains("publish", StringComparison.Ordinal))
                Subscribe(node);
            if (_kind.Read != "")
                Read(Connect(node, isStandalone: NeedsAllShards(_kind.Read) || _world.Chance(0.6)));
        }
        var connection = Connect(writer, isStandalone: true);
        Send(connection, SignalKinds.AnyCommand + " GET @other", _ => Write(connection));
    }

    /// <summary>As in Redis, a pipeline continues after a write that has failed.</summary>
    public void Check()
    {
        foreach (var (_, text) in _violations.Where(violation => violation.Round != _excused))
            SimulatedWorld.Fail(text);
    }

    private static bool NeedsAllShards(string read) => read.Contains('%') || read.Contains("@*");

    private static IEnumerable<int> RoundsIn(RespReply reply) => reply.Items.IsEmpty
        ? RoundsIn($"{reply}") : reply.Items.ToArray().SelectMany(RoundsIn);

    private static IEnumerable<int> RoundsIn(string text) =>
        RoundToken().Matches(text).Select(match => int.Parse(match.Groups[1].Value));

    [GeneratedRegex("round-([0-9]+)")]
    private static partial Regex RoundToken();

    private ClientConnection Connect(SimulatedNode node, bool isStandalone)
    {
        _connections.Add(new ClientConnection(node, isStandalone));
        if (!isStandalone)
            _connections[^1].Configure("READONLY");
        return _connections[^1];
    }

    private void Subscribe(SimulatedNode node)
    {
        SetNotifications(KeyEventKinds.ByKey | KeyEventKinds.String);
        _subscribers.Add(new ClientConnection(node, isStandalone: true) { OnPush = Observe });
        Send(_subscribers[^1], "HELLO 3;PSUBSCRIBE *@*", _ => { });
    }

    private void SetNotifications(KeyEventKinds kinds)
    {
        foreach (var node in reader == SignalKinds.Notification ? cluster.Alive : [])
            node.Server!.Live.Events.Kinds = kinds;
    }

    /// <summary>Calls back with the last reply, and gives the others to <paramref name="onEarlier"/>.</summary>
    private void Send(
        ClientConnection connection, string commands, Action<RespReply?> done, Action<RespReply?>? onEarlier = null)
    {
        var lines = commands.Replace("@", SignalTag).Replace("%", DataTag).Replace("#", $"round-{_rounds.Count - 1}")
            .Split(';');
        foreach (var line in lines[..^1])
            connection.Send(line.Split(' '), reply => onEarlier?.Invoke(reply));
        connection.Send(lines[^1].Split(' '), done);
    }

    private void Write(ClientConnection writer)
    {
        if (!writer.IsOpen || _firstFailed is not null || _rounds.Count == RoundCount)
        {
            _world.Events.After(20_000, End);
            return;
        }
        var round = _rounds.Count;
        _rounds.Add((_world.NowMicros, Faults()));
        Send(writer, "SET %latest #", reply =>
        {
            if (reply is { IsError: false })
                _acknowledged = round;
            else
                _firstFailed ??= round;
            if (reply is { IsError: true } || (reply is null && !IsStrict))
                _excused ??= round;
        });
        Send(writer, _kind.Signal, _ => Write(writer));
    }

    private void End()
    {
        _isOver = true;
        SetNotifications(KeyEventKinds.None);
        foreach (var connection in _connections.Concat(_subscribers))
            connection.Close();
    }

    private void Read(ClientConnection connection)
    {
        if (!connection.IsOpen)
            return;
        RespReply? earlier = null;
        Send(connection, _kind.Read, reply =>
        {
            if (reply is not { IsError: false } result)
                return;
            if (reader != SignalKinds.PipelinedReads)
                Observe(result);
            else if (earlier is { IsError: false } signal && IsStrict)
                Observe(signal, result);
            // Polling through a long stall would only make the run slow.
            var stalledMicros = _world.NowMicros - (_rounds is [.., var last] ? last.SentMicros : _startMicros);
            _world.Events.After(_world.Between(0, 1_000 + (stalledMicros / 2)), () => Read(connection));
        }, reply => earlier = reply);
    }

    private void Observe(RespReply reply)
    {
        if (_kind.Read.Contains('%'))
            Observe(reply.Items.Span[0], reply.Items.Span[1]);
        else
            Observe(reply, dataReply: null);
    }

    private void Observe(RespReply signalReply, RespReply? dataReply)
    {
        var signal = RoundsIn(signalReply).DefaultIfEmpty(-1).Max();
        if (signal < 0)
            return;
        var data = (dataReply is { } seen ? RoundsIn(seen) : AppliedRounds()).DefaultIfEmpty(-1).Max();
        var (sentMicros, faults) = _rounds[signal];
        // After a crash, data may be committed although no running replica has applied it.
        var isExcused = !Equals(faults, Faults()) && (!IsStrict || dataReply is null);
        if (isExcused || (!IsStrict && _world.NowMicros - sentMicros > PromisedMicros))
            return;
        SeenCount++;
        _world.Counters.Count($"pipeline order: checked for {reader}");
        if (data < signal)
        {
            _violations.Add((signal, $"at {_world.NowMicros / 1000} ms, {reader} showed the signal of round {signal} "
                + $"in {SignalTag}, while the data in {DataTag} was at round {data}"));
        }
    }

    private IEnumerable<int> AppliedRounds()
    {
        var (key, record) = (DataTag + "latest", new RecordBuffer());
        var shards = cluster.Alive.SelectMany(node => node.Core!.Hosts.All).SelectMany(host => host.Groups);
        return shards.Where(group => group is { Shard: not null, Stopped: false })
            .Where(group => group.Shard!.Store.TryRead(KeySpace.User, Encoding.ASCII.GetBytes(key), record))
            .SelectMany(_ => RoundsIn(Encoding.ASCII.GetString(record.Value))).Append(_acknowledged);
    }
}
