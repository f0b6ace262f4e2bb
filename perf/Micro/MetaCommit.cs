using System.Net;
using System.Net.Sockets;
using BenchmarkDotNet.Attributes;
using BenchmarkDotNet.Configs;
using BenchmarkDotNet.Engines;
using BenchmarkDotNet.Jobs;
using BenchmarkDotNet.Toolchains.InProcess.Emit;
using Microsoft.Extensions.Logging.Abstractions;
using ShardStore.Balancer;
using ShardStore.Node;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Hosting;

namespace ShardStore.Micro;

/// <summary>Changes of the cluster's own state, each durable on a majority of three whole nodes in this process, by
/// both control planes. A time is that of one change while <see cref="Callers"/> wait for one each. Run on a disk that
/// is not tmpfs: TMPDIR names it.</summary>
[Config(typeof(FewLongRounds))]
public class MetaCommit
{
    private const int Nodes = 3;
    private const int Changes = 256;
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(60);
    private readonly List<NodeRuntime> _nodes = [];
    private string _directory = "";
    private NodeRuntime _leader = null!;

    [Params(1, 64)]
    public int Callers { get; set; }

    [GlobalSetup(Target = nameof(Builtin))]
    public Task FoundBuiltin() => FoundAsync(ControlPlaneKind.Builtin);

    [GlobalSetup(Target = nameof(DotNext))]
    public Task FoundDotNext() => FoundAsync(ControlPlaneKind.DotNext);

    [GlobalCleanup]
    public async Task End()
    {
        await Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));
        _nodes.Clear();
        Directory.Delete(_directory, recursive: true);
    }

    [Benchmark(Baseline = true, OperationsPerInvoke = Changes)]
    public Task Builtin() => ChangeAsync();

    [Benchmark(OperationsPerInvoke = Changes)]
    public Task DotNext() => ChangeAsync();

    private Task ChangeAsync() => Task.WhenAll(Enumerable.Range(0, Callers).Select(async _ =>
    {
        for (var left = Changes / Callers; left > 0; left--)
        {
            var done = new TaskCompletionSource<MetaResult>(TaskCreationOptions.RunContinuationsAsynchronously);
            _leader.Core.Hosts.First.Post(
                () => _leader.Core.Meta.Propose(new RecordEvent("bench", ""), done.SetResult));
            if (await done.Task is { Ok: false } refused)
                throw new InvalidOperationException(refused.Error);
        }
    }));

    private async Task FoundAsync(ControlPlaneKind kind)
    {
        _directory = Directory.CreateTempSubdirectory("shardstore-bench-").FullName;
        var ports = FreePorts(3 * Nodes);
        var environment = new NodeEnvironment { Loggers = NullLoggerFactory.Instance, OnFatal = Environment.FailFast };
        for (var node = 0; node < Nodes; node++)
            _nodes.Add(await NodeRuntime.StartAsync(OptionsOf(node, kind, ports), environment));
        var deadline = DateTime.UtcNow + s_patience;
        while (!_nodes.All(node => node.IsReady()) || _nodes.All(node => !node.Core.Meta.IsLeader))
        {
            if (DateTime.UtcNow > deadline)
                throw new TimeoutException($"a {kind} cluster was not ready within {s_patience.TotalSeconds} s");
            await Task.Delay(50);
        }
        _leader = _nodes.First(node => node.Core.Meta.IsLeader);
    }

    private NodeOptions OptionsOf(int node, ControlPlaneKind kind, int[] ports) => new()
    {
        Id = $"n{node + 1}",
        Dir = Path.Combine(_directory, $"n{node + 1}"),
        Listen = new IPEndPoint(IPAddress.Loopback, ports[node]),
        PeerListen = new IPEndPoint(IPAddress.Loopback, ports[Nodes + node]),
        AdminListen = new IPEndPoint(IPAddress.Loopback, ports[(2 * Nodes) + node]),
        Announce = new HostPort("127.0.0.1", ports[node]),
        AnnounceAdminPort = ports[(2 * Nodes) + node],
        PeerAnnounce = new HostPort("127.0.0.1", ports[Nodes + node]),
        Join = [.. ports[Nodes..(2 * Nodes)].Select(port => new HostPort("127.0.0.1", port))],
        Shards = 1,
        Replicas = Nodes,
        ControlPlane = kind,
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

    private static int[] FreePorts(int count)
    {
        var taken = Enumerable.Range(0, count).Select(_ => new TcpListener(IPAddress.Loopback, 0)).ToArray();
        foreach (var port in taken)
            port.Start();
        int[] ports = [.. taken.Select(port => ((IPEndPoint)port.LocalEndpoint).Port)];
        foreach (var port in taken)
            port.Dispose();
        return ports;
    }

    private sealed class FewLongRounds : ManualConfig
    {
        public FewLongRounds() => AddJob(Job.Default
            .WithStrategy(RunStrategy.Monitoring)
            .WithToolchain(InProcessEmitToolchain.Instance)
            .WithWarmupCount(3)
            .WithIterationCount(10));
    }
}
