using System.Diagnostics;
using ShardStore.Engine;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Interfaces.Server.Standalone;

/// <summary>Extends CLIENT PAUSE to the other nodes, whose standalone ports can write to this node's shards. Their
/// clients are held on their own connections, because a request that waits at a shard would time out. A pause is
/// confirmed once every node has finished the requests that it had started. Thread-safe.</summary>
internal sealed class ClusterPause(ServerState server)
{
    private const byte HoldsReads = 1;
    private const byte HoldsClusterPort = 2;

    /// <summary>Shorter than the timeout of a question.</summary>
    private static readonly TimeSpan s_drainMax = TimeSpan.FromSeconds(4);

    private static readonly Question<Order, Empty> s_pause = new(
        ControlKind.PauseClients,
        new(
            order => new()
            {
                Index = (ulong)order.Ms,
                Shard = order.Scope is not { } scope ? -1
                    : (scope.HoldsReads ? HoldsReads : 0) | (scope.HoldsClusterPort ? HoldsClusterPort : 0),
            },
            wire => new(
                (long)Math.Min(wire.Index, long.MaxValue),
                wire.Shard < 0 ? null : new((wire.Shard & HoldsReads) != 0, (wire.Shard & HoldsClusterPort) != 0))),
        Formats.NoReply);

    private MetadataAccess? _access;
    private IReadOnlyList<ReplicaHost> _loops = [];

    /// <summary>Must be called before the loops start, unless the server belongs to no cluster.</summary>
    public void Connect(MetadataAccess access, IReadOnlyList<ReplicaHost> loops)
    {
        (_access, _loops) = (access, loops);
        foreach (var loop in loops)
            loop.Admission.IsPaused = () => server.Pause.HoldsAllClients;
        access.Questions.Serve(s_pause, (order, done) => _ = AnswerAsync(order, done));
    }

    /// <summary>Takes effect on this node at once. The task gives null, or the error.</summary>
    public async Task<string?> BeginAsync(long ms, bool holdsReads, bool isStandalone)
    {
        var own = ApplyAsync(new(ms, new PauseScope(holdsReads, HoldsClusterPort: true)));
        var others = AskOthersAsync(new(ms, new PauseScope(holdsReads && isStandalone, isStandalone)));
        return (await own ?? await others) is { } problem
            ? $"TRYAGAIN the pause has begun, but writes may still take effect: {problem}" : null;
    }

    /// <inheritdoc cref="BeginAsync"/>
    public async Task<string?> EndAsync()
    {
        server.Pause.End();
        return await AskOthersAsync(new(Ms: 0, Scope: null)) is { } problem
            ? $"TRYAGAIN some clients may still be paused: {problem}" : null;
    }

    private async Task AnswerAsync(Order order, Action<Answer<Empty>> done)
    {
        var problem = await ApplyAsync(order);
        _access!.Host.Post(() => done(problem is null ? new Empty() : new Refusal(problem)));
    }

    private async Task<string?> ApplyAsync(Order order)
    {
        if (order.Scope is not { } scope)
        {
            server.Pause.End();
            return null;
        }
        server.Pause.Begin(order.Ms, scope);
        // A loop may be starting a request that has passed the check already.
        await Task.WhenAll(_loops.Select(PassAsync));
        var open = server.Connections.Open.Where(each => scope.HoldsClusterPort || each.IsStandalone)
            .Select(static each => (Connection: each, Started: each.RequestCount)).ToList();
        for (var began = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(began) < s_drainMax; await Task.Delay(1))
        {
            open.RemoveAll(static each => each.Connection.AnsweredCount >= each.Started - Waiting(each.Connection));
            if (open.Count == 0 || !server.Pause.IsOn)
                return null;
        }
        return $"{open.Count} clients have requests in progress";
    }

    /// <summary>The last request does not count if it may wait for a long time without writing.</summary>
    private static long Waiting(RespConnection connection) => connection.IsAborted ? connection.RequestCount
        : connection.Session is { Blocked: { IsParked: true } or { IsPaused: true } }
            or { LastCommand: "client|pause" or "save" or "bgsave" or "sync" } ? 1 : 0;

    private static Task PassAsync(ReplicaHost loop)
    {
        var passed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        loop.Post(passed.SetResult);
        return passed.Task;
    }

    /// <summary>A node that is not connected cannot forward writes to this one.</summary>
    private Task<string?> AskOthersAsync(Order order)
    {
        var cluster = server.Cluster;
        int[] others = [.. cluster.Map.Nodes.Select(static node => node.Number)
            .Where(node => node != cluster.SelfNode && cluster.IsReachable(node))];
        if (_access is not { } access || !Features.ClusterPauses.IsEnabledAt(cluster.Map.Level))
            return Task.FromResult<string?>(null);
        var result = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
        access.Host.Post(() => access.Questions.Gather(others, s_pause, order, answers => result.SetResult(
            answers.Where(static each => !each.Answer.Ok)
                .Select(each => $"on {cluster.Map.Node(each.Node)?.Name}, {each.Answer.Error}").FirstOrDefault())));
        return result.Task;
    }

    /// <summary>A null scope ends the pause.</summary>
    private sealed record Order(long Ms, PauseScope? Scope);
}
