using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Interfaces.Server;

namespace ShardStore.Node.Hosting;

/// <summary>Answers and disconnects the clients of a node before it is removed. Afterward, no other node would accept
/// their requests or return the replies.</summary>
internal sealed class NodeDeparture
{
    /// <summary>A node whose removal is not requested again within this time serves clients again.</summary>
    private const long LeaseMs = 15_000;

    private readonly ServerState _server;
    private long _sinceMs;
    private long _untilMs;
    private volatile Task? _closing;
    private volatile bool _isDrained;
    private volatile bool _isStopping;

    /// <summary>Must be called before the node's loops start.</summary>
    public NodeDeparture(NodeCore core, ServerState server, int self)
    {
        _server = server;
        server.Connections.IsRefusing = () => _closing is not null && IsLeaving;
        core.Questions.Serve(NodeQuestions.ReleaseClients, notice => !TryRelease(notice));
        core.Meta.Machine.Changed += _ => _isDrained = IsDrained(core.Meta.State, self);
        _isDrained = IsDrained(core.Meta.State, self);
    }

    /// <summary>Any thread.</summary>
    public DepartureStage Stage => _isStopping ? DepartureStage.Stopping
        : IsLeaving ? DepartureStage.Leaving
        : _isDrained ? DepartureStage.Drained
        : DepartureStage.None;

    private bool IsLeaving => _server.NowMs < Volatile.Read(ref _untilMs);

    public void BeginStop() => _isStopping = true;

    private static bool IsDrained(MetaState state, int self) =>
        state.Nodes.GetValueOrDefault(self) is { Draining: true }
        && !state.Shards.Values.Any(shard => shard.Replicas.Any(replica => replica.Node == self));

    private bool TryRelease(TimeSpan notice)
    {
        var (connections, nowMs) = (_server.Connections, _server.NowMs);
        if (!IsLeaving)
            (_sinceMs, _closing) = (nowMs, null);
        Volatile.Write(ref _untilMs, nowMs + LeaseMs);
        // A connection that was being accepted may have been added after the others were closed.
        var mustClose = _closing is null
            ? nowMs - _sinceMs >= notice.TotalMilliseconds || !connections.HasStandalone
            : _closing.IsCompleted && connections.Count > 0;
        if (mustClose)
            _closing = connections.CloseAsync(_server.Options.DrainTime);
        return _closing is { IsCompleted: true } && connections.Count == 0;
    }
}
