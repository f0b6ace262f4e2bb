using System.Collections.Concurrent;
using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Hosting;
using ShardStore.Tests;

namespace ShardStore.Node.Tests.Ordering;

/// <summary>Whole nodes in this process.</summary>
internal sealed class OrderedNodes : IAsyncDisposable
{
    private const int UnderWay = 64;
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(90);
    private readonly string _folder = Directory.CreateTempSubdirectory("shardstore-ordered-").FullName;
    private readonly int[] _ports;
    private readonly int _founders;
    private readonly ControlPlaneKind _kind;
    private readonly SortedDictionary<int, NodeRuntime> _running = [];
    private readonly ConcurrentQueue<string> _failures = new();

    private OrderedNodes(int founders, int others, ControlPlaneKind kind) =>
        (_founders, _ports, _kind) = (founders, FreePorts(3 * (founders + others)), kind);

    public IEnumerable<NodeRuntime> Running => _running.Values;

    /// <summary>Of all nodes, from their first turn on. Garbage collections do not count, because they work on the heap
    /// of all nodes and earlier tests. Neither does compiling, because only the published program is precompiled.
    /// </summary>
    public ConcurrentQueue<(long CpuMicros, string Where)> SlowTurns { get; } = new();

    /// <summary>By number, which for those that enter is the order in which they do.</summary>
    public NodeRuntime this[int node] => _running[node];

    public static async Task<OrderedNodes> StartAsync(
        int founders, int others, ControlPlaneKind kind = ControlPlaneKind.DotNext)
    {
        var nodes = new OrderedNodes(founders, others, kind);
        await Task.WhenAll(Enumerable.Range(1, founders).Select(async node =>
        {
            var runtime = await nodes.OpenAsync(node);
            lock (nodes._running)
                nodes._running[node] = runtime;
        }));
        await nodes.WaitReadyAsync();
        return nodes;
    }

    public async Task StartAsync(int node)
    {
        _running[node] = await OpenAsync(node);
        await WaitReadyAsync();
    }

    public async Task StopAsync(int node)
    {
        _running.Remove(node, out var runtime);
        await runtime!.DisposeAsync();
    }

    /// <summary>Removes a drained node. It is not asked anything meanwhile, because it stops itself as soon as it
    /// learns of its removal.</summary>
    public async Task RemoveAsync(int node)
    {
        _running.Remove(node, out var runtime);
        await using (runtime)
            await EnsureAsync(new RemoveNode(node), state => state.Removed.ContainsKey(node));
    }

    /// <summary>Waits through an election, which a busy machine can cause at any time.</summary>
    public async Task<NodeRuntime> LeaderAsync()
    {
        NodeRuntime? leader = null;
        await UntilAsync(
            () => (leader = Running.FirstOrDefault(node => node.Core.Meta.IsLeader)) is not null,
            () => $"no node leads the metadata group{Failures}");
        return leader!;
    }

    public Task WaitReadyAsync() => UntilAsync(
        () => Running.All(node => node.IsReady()) && Running.Any(node => node.Core.Meta.IsLeader),
        () => string.Join(", ", Running.Select(node => $"{node.Options.Id} ready: {node.IsReady()}")) + Failures);

    /// <summary>Waits until all nodes have applied what any of them has applied so far.</summary>
    public async Task WaitAppliedAsync()
    {
        var applied = await Task.WhenAll(Running.Select(node => ReadAsync(node, meta => meta.Consensus.Applied)));
        await UntilAsync(
            () => Running.All(node => node.Core.Meta.Consensus.Applied >= applied.Max()),
            () => string.Join(", ", Running.Select(node => $"{node.Options.Id}: {node.Core.Meta.Consensus.Applied}")));
    }

    /// <summary>What nodes would have ended with, a line each.</summary>
    public string Failures => string.Concat(_failures.Select(failure => $"\n{failure}"));

    /// <summary>Makes many changes, a few at a time. A change whose outcome an election left unknown is repeated, so it
    /// may be applied twice.</summary>
    public async Task ChangeAsync(int changes, Func<int, MetaCommand> command)
    {
        var next = -1;
        await Task.WhenAll(Enumerable.Range(0, UnderWay).Select(async _ =>
        {
            for (int number; (number = Interlocked.Increment(ref next)) < changes;)
            {
                var (change, result) = (command(number), MetaResult.Success);
                await Waiting.UntilAsync(
                    async () => (result = await ProposeAsync(change)).IsFinal, s_patience, () => result.Error);
                Assert.Equal(MetaResult.Success with { Id = result.Id }, result);
            }
        }));
    }

    /// <summary>Repeats a change whose outcome is unknown. That is to be expected when it concerns the controller,
    /// which gives up its leadership as soon as it is drained or removed.</summary>
    public Task EnsureAsync(MetaCommand change, Func<MetaState, bool> isDone)
    {
        var result = MetaResult.Success;
        return Waiting.UntilAsync(
            async () => (await Task.WhenAll(Running.Select(node => ReadAsync(node, meta => isDone(meta.State)))))
                .Contains(true) || (result = await ProposeAsync(change)).Ok,
            s_patience, () => result.Error);
    }

    /// <summary>What a node has, read on its loop.</summary>
    public static Task<T> ReadAsync<T>(NodeRuntime node, Func<MetaGroup, T> read) =>
        node.Loops.AskFirstAsync(() => read(node.Core.Meta), s_patience);

    public static Task UntilAsync(Func<bool> isSo, Func<string> otherwise) =>
        Waiting.UntilAsync(isSo, s_patience, otherwise);

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Running.Select(node => node.DisposeAsync().AsTask()));
        Directory.Delete(_folder, recursive: true);
    }

    private async Task<MetaResult> ProposeAsync(MetaCommand change)
    {
        var leader = (await LeaderAsync()).Core;
        return await leader.Hosts.First.CallAsync<MetaResult>(done => leader.Meta.Propose(change, done));
    }

    private async Task<NodeRuntime> OpenAsync(int node)
    {
        var runtime = await PrepareAsync(node);
        Assert.Equal(node, runtime.Identity.Number);
        runtime.Loops.SlowTurn += (watch, cost) => SlowTurns.Enqueue((
            cost.CpuMicros - cost.PausedMicros - cost.CompilingMicros, $"on n{node}, {watch.SlowestPart}, {cost}"));
        runtime.Run();
        return runtime;
    }

    private Task<NodeRuntime> PrepareAsync(int node) => NodeRuntime.PrepareAsync(
        OptionsOf(node), new NodeEnvironment
        {
            Loggers = NullLoggerFactory.Instance,
            // A removed node reports its removal here, which does not fail the test.
            OnFatal = (_, failure) => _failures.Enqueue($"n{node}: {failure}"),
        });

    private NodeOptions OptionsOf(int node) => new()
    {
        Id = $"n{node}",
        Dir = Path.Combine(_folder, $"n{node}"),
        Listen = At(node, 0),
        PeerListen = At(node, 1),
        AdminListen = At(node, 2),
        Announce = new HostPort("127.0.0.1", At(node, 0).Port),
        AnnounceAdminPort = At(node, 2).Port,
        PeerAnnounce = new HostPort("127.0.0.1", At(node, 1).Port),
        Join = node > _founders
            ? [] : [.. Enumerable.Range(1, _founders).Select(other => new HostPort("127.0.0.1", At(other, 1).Port))],
        Enter = node > _founders ? new HostPort("127.0.0.1", At(1, 2).Port) : null,
        Shards = 2,
        Replicas = 3,
        ControlPlane = _kind,
        Zone = "",
        CapacityCores = 1,
        MemoryMb = 64,
        ForecastStepSeconds = 300,
        ForecastSeasonSteps = 288,
        Balancer = BalancerMode.Off,
        ElectionMs = 1_000,
        HeartbeatMs = 100,
        CheckpointMb = 64,
        AllowRemote = false,
    };

    private IPEndPoint At(int node, int kind) => new(IPAddress.Loopback, _ports[(3 * (node - 1)) + kind]);

    /// <summary>The initial members are numbered in the order of their addresses.</summary>
    private static int[] FreePorts(int count) => [.. Ports.Free(count).Order()];
}
