using System.Collections.Concurrent;
using ShardStore.Cli.Dev;
using ShardStore.Cli.Tools.Demo.Scaling;
using ShardStore.Node.Control.Scaling;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Scaling;

/// <summary>Three initial processes, and a webhook that starts and stops further ones. It limits the CPU of all
/// nodes, and can kill the controller in chosen stages of an operation.</summary>
internal sealed class ElasticCluster(ClusterShape shape) : IAsyncDisposable
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(4);

    private readonly ConcurrentDictionary<string, (NodeProcess Process, string[] Arguments)> _added = [];
    private readonly ConcurrentDictionary<string, bool> _fatalStages = [];
    private readonly Dictionary<int, CpuLimit> _limits = [];
    private readonly List<CounterClient> _clients = [];
    private ProviderServer? _provider;
    private LiveCluster? _initial;
    private AdminApi? _api;
    private volatile Task _restart = Task.CompletedTask;
    private int _lastNumber = CompressedDay.NodesMin;

    public LiveCluster Initial => _initial!;

    public AdminApi Api => _api!;

    public double CounterOps => _clients.Count / CounterClient.PauseSeconds;

    public int MostProcesses { get; private set; }

    private string[] Common =>
    [
        .. shape.More, "--scaling-url", $"{_provider!.Options.Url}", "--scaling-token-file",
        _provider.Options.TokenFile!,
    ];

    public async Task StartAsync()
    {
        _provider = await ProviderServer.StartAsync(ScaleAsync);
        _initial = await LiveCluster.StartAsync(shape with { More = Common, HasStandalonePorts = true });
        _api = new AdminApi(Initial.AdminPorts);
        await File.WriteAllLinesAsync($"{Initial.Folder}/members", Initial.AdminPorts.Select(At));
        _clients.AddRange(Initial.StandalonePorts.Select(port => new CounterClient(port)));
    }

    public void KillControllerIn(params string[] stages) => Array.ForEach(stages, stage => _fatalStages[stage] = true);

    public async Task AwaitAsync(Func<ScalingView, bool> holds)
    {
        ScalingView? view = null;
        await Waiting.UntilAsync(
            async () =>
            {
                await LimitCpuAsync();
                view = await Api.ScalingAsync();
                if (view?.Operation?.Stage is ("filling" or "draining") and var stage)
                    await KillControllerAsync(stage);
                return view is not null && holds(view);
            },
            s_timeout, () => $"{view}\n{Initial.Errors()}");
    }

    /// <summary>Returns how many writes the plain clients have verified.</summary>
    public async Task<long> CheckAsync()
    {
        await _restart;
        Assert.Empty(_fatalStages);
        Assert.Empty(_added);
        return (await Task.WhenAll(_clients.Select(client => client.StopAsync()))).Sum();
    }

    public async ValueTask DisposeAsync()
    {
        await Record.ExceptionAsync(() => Task.WhenAll(_clients.Select(client => client.StopAsync())));
        if (_provider is not null)
            await _provider.DisposeAsync();
        await Record.ExceptionAsync(() => _restart);
        _api?.Dispose();
        await using (_initial)
            await NodeProcess.DisposeAllAsync(_added.Values.Select(node => node.Process));
        foreach (var limit in _limits.Values)
            limit.Dispose();
    }

    /// <summary>The controller dies after the request has had its effect, so its successor must repeat it
    /// harmlessly.</summary>
    private async Task ScaleAsync(ScaleRequest request)
    {
        var isOut = request.Action == ScaleRequest.ScaleOut;
        while (isOut && Initial.Count + _added.Count < request.Nodes)
        {
            var (name, ports) = ($"n{++_lastNumber}", Ports.Free(3));
            Start(name,
            [
                "node", "--id", name, "--dir", $"{Initial.Folder}/{name}", "--listen", At(ports[0]),
                "--peer-listen", At(ports[1]), "--admin-listen", At(ports[2]), "--event-loops", "1",
                "--join-existing", $"file:{Initial.Folder}/members", "--memory-mb", $"{shape.MemoryMb}",
                "--capacity-cores", FormattableString.Invariant($"{shape.CapacityCores}"), .. Common,
            ]);
        }
        MostProcesses = Math.Max(MostProcesses, Initial.Count + _added.Count);
        foreach (var name in isOut ? [] : _added.Keys.Except(request.Members))
        {
            Safety.Check(name == request.Node, $"{name} is stopped, but it was not removed");
            _added.Remove(name, out var node);
            await node.Process.DisposeAsync();
        }
        await KillControllerAsync(isOut ? "starting" : "stopping");
    }

    private void Start(string name, string[] arguments)
    {
        _added[name] = (NodeProcess.StartUnder(shape.Wrapper, arguments), arguments);
        // A removed node exits by itself.
        _added[name].Process.ExpectExit();
    }

    /// <summary>Two nodes must never be down at once, because their shards could lose their majority.</summary>
    private async Task KillControllerAsync(string stage)
    {
        if (!_fatalStages.ContainsKey(stage))
            return;
        await _restart;
        if ((await Api.ScalingAsync())?.Operation?.Stage == stage
            && (await Api.NodesAsync()).FirstOrDefault(node => node.IsMetaLeader) is { } controller
            && _restart.IsCompleted && _fatalStages.TryRemove(stage, out _))
        {
            var process = ProcessOf(controller).Id;
            _restart = RestartAsync(controller);
            await Waiting.UntilAsync(() => !Directory.Exists($"/proc/{process}"), s_timeout, Initial.Errors);
        }
    }

    private async Task RestartAsync(NodeView controller)
    {
        var index = controller.Number - 1;
        _clients.ElementAtOrDefault(index)?.ExpectDisconnect();
        var isAdded = _added.TryGetValue(controller.Name, out var added);
        await (isAdded ? added.Process.DisposeAsync().AsTask() : Initial.KillAsync(index));
        await Waiting.UntilAsync(
            async () => (await Api.NodesAsync()).Any(node => node.IsMetaLeader && node.Name != controller.Name),
            s_timeout, Initial.Errors);
        if (isAdded)
            Start(controller.Name, added.Arguments);
        else
            Initial.Start(index);
        await Waiting.UntilAsync(() => IsServing(ProcessOf(controller)), s_timeout, Initial.Errors);
    }

    /// <summary>A node gets its limit once it leads a shard, so that its startup does not take hours of a compressed
    /// day.</summary>
    private async Task LimitCpuAsync()
    {
        foreach (var node in (await Api.NodesAsync()).Where(node => node.ShardsLed > 0))
        {
            // The process may be in the middle of a restart, and is then limited next time.
            _ = Record.Exception(() =>
            {
                var process = ProcessOf(node);
                if (_limits.ContainsKey(process.Id) || !IsServing(process))
                    return;
                var limit = _limits[process.Id] = CpuLimit.Make($"shardstore-scaling-{process.Id}");
                limit.Set(shape.CapacityCores);
                limit.Add(process.Id);
            });
        }
    }

    /// <summary>The number of processes that the kernel has throttled.</summary>
    public int CountThrottled() => _limits.Values.Count(limit => limit.Held.Seconds > 0);

    private NodeProcess ProcessOf(NodeView node) =>
        node.Number <= Initial.Count ? Initial.ProcessOf(node.Number - 1) : _added[node.Name].Process;

    private static bool IsServing(NodeProcess process) => process.Output.Contains("Serving clients");

    private static string At(int port) => $"127.0.0.1:{port}";
}
