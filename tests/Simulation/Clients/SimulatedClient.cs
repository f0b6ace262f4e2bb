using ShardStore.Raft;
using ShardStore.Resp;
using ShardStore.Simulation.Nodes;
using ShardStore.Simulation.World;
using ShardStore.Tests.Histories;

namespace ShardStore.Simulation.Clients;

/// <summary>One client: an operation at a time, to the node it believes in, along redirects, until it is answered or
/// its patience ends.</summary>
public sealed class SimulatedClient(SimulatedCluster cluster, History history, OperationDraw draw, int number)
{
    public const ushort Lane = 1;
    private const long PatienceMicros = 2_500_000;

    /// <summary>Longer than a node waits for a write: then the node says that its outcome is not known, and not the
    /// client.</summary>
    private const long LongPatienceMicros = 8_000_000;
    private const long LongPauseMicrosMax = 5_000_000;
    private const int AttemptsMax = 40;
    private readonly SimulatedWorld _world = cluster.World;
    private readonly Dictionary<(int Node, PipelineMode Mode), ClientConnection> _connections = [];
    private ulong _onceNumber;
    private Operation? _current;
    private int _attempt;
    private int _attempts;
    private bool _mayHaveRun;
    // A node looks at its machine's clock ten times a second, and goes by a monotonic one meanwhile that is off by up
    // to 4.4 %; less than 2 ms it takes for noise. Of two nodes one may be ahead by that and the other behind.
    private const int ClockErrorMs = 16;
    private int _target = 1;
    private FencingTokens.Seen _tokenAtCall;

    /// <summary>No new operations; the one under way is brought to an end.</summary>
    public bool Stopping { get; set; }

    public bool UsesCollections { get; init; }

    public bool IsIdle => _current is null;

    public void Start() => _world.Events.After(_world.Between(1_000, 300_000), Next);

    /// <summary>Does one operation now; <see cref="IsIdle"/> tells when it is over.</summary>
    public void Do(Operation operation)
    {
        _current = operation;
        _attempts = 0;
        _mayHaveRun = false;
        operation.CalledAt = _world.NextStamp();
        history.Add(operation);
        _tokenAtCall = history.Tokens.Highest(operation.Key);
        if (operation.LifeMs > 0)
            ExpectExpiry(operation);
        Attempt();
    }

    /// <summary>The same, sent to a certain node first.</summary>
    public void DoAt(int node, Operation operation)
    {
        _target = node;
        Do(operation);
    }

    private void ExpectExpiry(Operation operation)
    {
        if (cluster.WallClocksJump)
            history.Add(operation.Expiry(operation.CalledAt));
        else
            _world.Events.After(
                Math.Max(0, operation.LifeMs - ClockErrorMs) * 1000,
                () => history.Add(operation.Expiry(_world.NextStamp())));
    }

    private void Next()
    {
        if (Stopping)
            return;
        var operation = UsesCollections ? draw.OnCollection(ref _onceNumber) : draw.Next(ref _onceNumber);
        if (operation.FromReplica)
            _target = cluster.RandomNode();
        Do(operation);
    }

    private void Attempt()
    {
        var attempt = ++_attempt;
        if (++_attempts > AttemptsMax && _current!.OnceNumber == 0)
        {
            GiveUp();
            return;
        }
        var node = cluster.Node(_target);
        var patience = _world.Seed % 4 == 3 ? LongPatienceMicros : PatienceMicros;
        if (_world.Chance(cluster.ReplyLoss))
        {
            _world.Counters.Count("fault: reply lost");
            patience = _world.Between(100, 20_000);
        }
        _world.Events.After(patience, () => OnEnd(attempt, null));
        _world.Events.After(_world.Between(50, 800), () =>
        {
            if (attempt != _attempt)
                return;
            if (!node.IsAlive)
                TryElsewhere();
            else
                Send(node, attempt);
        });
    }

    private void Send(SimulatedNode node, int attempt)
    {
        var operation = _current!;
        if (operation.OnceNumber > 0)
            RetryWatch.Look(_world, operation, number, node);
        var read = operation.Kind == OperationKind.Get ? node.GroupOf(operation.Key)?.Raft : null;
        if (read is { Role: RaftRole.Leader } && !read.HasRecentQuorum(node.Clock.Reading))
            _world.Counters.Count("reads met a leader without a lease");
        var connection = ConnectionTo(node, !operation.FromReplica ? PipelineMode.Cluster
            : _world.Chance(0.5) ? PipelineMode.ReadOnly : PipelineMode.Standalone);
        connection.Send(Words(operation), reply =>
        {
            if (read is not null && reply is { IsError: false } && !connection.IsStandalone)
                _world.Counters.Count($"reads at a {RoleOf(read)}");
            OnEnd(attempt, reply);
        });
        connection.Flush();
    }

    private static string RoleOf(RaftNode raft) => raft.Role == RaftRole.Leader ? "leader"
        : raft.Configuration.Voters.Contains(raft.Self) ? "follower" : "learner";

    /// <summary>A connection that still owes the reply to an abandoned attempt is replaced.</summary>
    private ClientConnection ConnectionTo(SimulatedNode node, PipelineMode mode)
    {
        var connection = _connections.GetValueOrDefault((node.Number, mode));
        if (connection is { IsOpen: true, IsIdle: true })
            return connection;
        connection?.Close();
        connection = _connections[(node.Number, mode)] = new ClientConnection(node, mode == PipelineMode.Standalone);
        if (mode == PipelineMode.ReadOnly)
            connection.Configure("READONLY");
        return connection;
    }

    private string[] Words(Operation operation)
    {
        string[] words = operation.Kind switch
        {
            _ when CollectionCalls.Covers(operation) => CollectionCalls.Words(operation),
            OperationKind.Get => ["SHARDSTORE.GETV", operation.Key],
            OperationKind.Set when operation.LifeMs > 0 =>
                ["SET", operation.Key, operation.Value!, "PX", $"{operation.LifeMs}"],
            OperationKind.Set => ["SET", operation.Key, operation.Value!],
            OperationKind.Delete => ["DEL", operation.Key],
            OperationKind.CompareAndSet =>
                ["SHARDSTORE.CAS", operation.Key, operation.ExpectedVersion, operation.Value!],
            _ => ["INCR", operation.Key],
        };
        return operation.OnceNumber == 0
            ? words
            : ["SHARDSTORE.ONCE", $"{number}", $"{Lane}", $"{operation.OnceNumber}", .. words];
    }

    private void OnEnd(int attempt, RespReply? reply)
    {
        if (attempt != _attempt || _current is null)
            return;
        if (reply is not { } answer)
            OnUnknown();
        else if (answer.IsError)
            OnError(answer.Text);
        else
            OnAnswer(answer);
    }

    private void OnError(string error)
    {
        if (ErrorReplies.RedirectedNode(error) is { } leader)
        {
            _target = leader;
            _world.Counters.Count("redirects");
            _attempt++;
            _world.Events.After(_world.Between(100, 5_000), Attempt);
        }
        else if (ErrorReplies.IsUnknownOutcome(error))
        {
            OnUnknown();
        }
        else if (ErrorReplies.IsRefusal(error, cluster))
        {
            // Before a cluster is founded, and its shards have leaders, nothing can be served. One node may also
            // finish its start a little later than the others.
            if (history.ByKey[_current!.Key].Exists(operation => operation.IsKnown)
                && !error.Contains("This node has just started", StringComparison.Ordinal))
                _world.Counters.Count("refusals");
            TryElsewhere();
        }
        else
        {
            SimulatedWorld.Fail($"client {number} heard '{error}' to {_current}");
        }
    }

    private void OnUnknown()
    {
        _mayHaveRun = true;
        if (_current!.OnceNumber == 0 && _current.Kind != OperationKind.Get)
            GiveUp();
        else if (_current.OnceNumber > 0 && _world.Chance(0.6))
            TryAfterMove(++_attempt, _world.NowMicros + LongPauseMicrosMax);
        else
            TryElsewhere();
    }

    private void TryElsewhere()
    {
        _target = cluster.RandomNode();
        _attempt++;
        _world.Events.After(_world.Between(2_000, 100_000), Attempt);
    }

    // A client that was away for long: meanwhile the shard has moved, so that others must know what was done.
    private void TryAfterMove(int attempt, long untilMicros)
    {
        if (attempt != _attempt)
            return;
        var mayMove = !Stopping || cluster.Alive.Any(
            node => node.Core!.Meta.State is { ActiveMigrations.Count: > 0 } or { Reshards.Active: not null });
        if (!mayMove || _world.NowMicros >= untilMicros
            || cluster.Alive.Any(node => RetryWatch.HasMoved(_current!, node)))
            TryElsewhere();
        else
            _world.Events.After(_world.Between(50_000, 300_000), () => TryAfterMove(attempt, untilMicros));
    }

    private void GiveUp()
    {
        _attempt++;
        var operation = _current!;
        _current = null;
        _world.Trace.Add(operation.ToString());
        if (!_mayHaveRun || operation.Kind == OperationKind.Get)
            history.Remove(operation);
        else
            _world.Counters.Count("unknown outcomes");
        ThinkThenNext();
    }

    private void OnAnswer(RespReply answer)
    {
        var operation = _current!;
        _attempt++;
        _current = null;
        var isCollection = CollectionCalls.Covers(operation);
        operation.Result =
            isCollection ? CollectionCalls.ResultOf(operation, answer) : ResultOf(operation.Kind, answer);
        if (operation is { Kind: OperationKind.Pop, Result: not null })
            _world.Counters.Count($"pops from {operation.Key}");
        operation.ReturnedAt = _world.NextStamp();
        _world.Trace.Add(operation.ToString());
        _world.Counters.Count("operations");
        if (!isCollection && operation is { Kind: OperationKind.Get, Result: { } value })
            history.Tokens.Check(operation.Key, _tokenAtCall, new(ulong.Parse(answer.Items.Span[1].Text), value));
        var isRegister = operation.Key[0] == 'r';
        if (operation.Kind == OperationKind.Get && isRegister && !Stopping && _world.Chance(0.15))
            Do(draw.After(operation, answer.Items.Span[1].Text));
        else
            ThinkThenNext();
    }

    private static string? ResultOf(OperationKind kind, RespReply answer) => kind switch
    {
        OperationKind.Get => answer.Items.Span[0].IsNull ? null : answer.Items.Span[0].Text,
        OperationKind.CompareAndSet => answer.Kind == RespReplyKind.Integer ? "ok" : "no",
        _ => answer.Text,
    };

    private void ThinkThenNext()
    {
        if (!Stopping)
            _world.Events.After(_world.Between(1_000, 150_000), Next);
    }
}
