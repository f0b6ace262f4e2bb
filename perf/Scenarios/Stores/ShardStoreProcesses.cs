using System.Globalization;
using System.Net.Http.Json;
using System.Text.Json;
using ShardStore.Cli.Tools.Bench;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Scenarios.Stores;

/// <summary>`shardstore dev --processes`. The balancer is on, except where it would undo the setup.</summary>
internal sealed class ShardStoreProcesses : IStoreCluster
{
    public const string Store = "shardstore";

    /// <summary>A cluster with 48 shards, which is the default of releases up to 1.3.0, and even leaders.</summary>
    public const string ManyShards = "48-shards";

    /// <summary>The default cluster, loaded through its standalone ports.</summary>
    public const string Standalone = "standalone";

    /// <summary>The same cluster, loaded through the standalone port of one node. It is measured after the balancer
    /// has had time to gather the leaders there.</summary>
    public const string OnePort = "one-port";

    /// <summary>Follows the name of a store that runs the build given by `--against`.</summary>
    public const string Earlier = "-old";

    /// <summary>The same cluster with a continuous backup to a local directory.</summary>
    public const string WithBackup = "backup";

    /// <summary>The same cluster with encryption at rest.</summary>
    public const string Encrypted = "encrypted";

    /// <summary>The data is generated, so its key need not be secret.</summary>
    public static readonly string KeyCommand = $"echo {new string('7', 64)}";

    private const int GatherSecondsMax = 120;
    private const int GatherStepSeconds = 5;

    private const int AdminOffset = 50;
    private const int StandaloneOffset = 5;

    /// <summary>Where `dev` puts the ports that nodes talk on.</summary>
    private const int PeerOffset = 100;

    private const string AllocatedMetric = "shardstore_dotnet_gc_allocated_bytes_total ";
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(20) };
    private readonly string _variant;
    private readonly int _nodes;
    private readonly IReadOnlyList<int> _cores;
    private readonly int _port;
    private readonly StoreProcess _dev;
    private DirectoryInfo? _repository;

    /// <summary>By shard, where the balancer has put them. Each suspension may cause elections.</summary>
    private Dictionary<int, string?> _leaders = [];

    /// <param name="name">As the results call it.</param>
    /// <param name="nodes">So many nodes share the cores, each its part.</param>
    /// <param name="cores">Numbers of the cores they run on.</param>
    /// <param name="keys">What it will be filled with.</param>
    /// <param name="program">The shardstore.dll of another build.</param>
    public ShardStoreProcesses(string name, int nodes, IReadOnlyList<int> cores, KeySet keys, string? program = null)
    {
        (Name, _nodes, _cores, KeySet) = (program is null ? name : name + Earlier, nodes, cores, keys);
        _variant = name;
        _port = Child.FreePorts(nodes, AdminOffset, PeerOffset, StandaloneOffset);
        var share = Math.Max(0.05, (double)cores.Count / nodes).ToString("F2", CultureInfo.InvariantCulture);
        string[] standalone = IsStandalone ? ["--standalone-port", $"{_port + StandaloneOffset}"] : [];
        string[] settings = name == ManyShards ? ["--shards", "48", "--balancer", "off"] : [];
        string[] variables = name == Encrypted ? [$"SHARDSTORE_ENCRYPTION_KEY_COMMAND={KeyCommand}"] : [];
        _dev = new StoreProcess("env",
        [
            .. variables, "taskset", "--cpu-list", string.Join(',', cores),
            "dotnet", program ?? Path.Combine(AppContext.BaseDirectory, "shardstore.dll"),
            "dev", "--processes", "--nodes", $"{nodes}", "--replicas", $"{nodes}",
            "--port", $"{_port}", "--admin-port", $"{_port + AdminOffset}", "--capacity-cores", share,
            "--memory-mb", $"{keys.MemoryMb}", .. standalone, .. settings,
        ]);
    }

    public string Name { get; }

    public KeySet KeySet { get; }

    public int Cores => _cores.Count;

    public string Words => _nodes == 1
        ? "one node; a write is on its disk"
        : $"{_nodes} nodes; a write is on the disks of {(_nodes / 2) + 1}";

    public IReadOnlyList<StoreProcess> Processes => [_dev];

    private bool IsStandalone => _variant is Standalone or OnePort;

    private string[] Endpoints => EndpointsFrom(_port);

    public async Task ReadyAsync(CancellationToken stop)
    {
        await Child.KeepOffAsync(_cores);
        await Child.UntilAsync(IsReadyAsync, $"{Name} is ready and its leaders are in place", stop);
        await RespStore.ProbeAsync(Endpoints, KeySet, stop);
    }

    public async Task FillAsync(CancellationToken stop)
    {
        await RespStore.FillAsync(Endpoints, KeySet, stop);
        if (_variant == OnePort)
            await AwaitBalancerAsync(stop);
        if (_variant != WithBackup)
            return;
        _repository = Directory.CreateTempSubdirectory("shardstore-backup-");
        using var answer = await _http.PutAsJsonAsync(
            Admin(0, "api/v1/backups/continuous"), new { location = _repository.FullName }, stop);
        answer.EnsureSuccessStatusCode();
    }

    public Task FillAsync(Workload load, CancellationToken stop) => RespStore.FillAsync(Endpoints, load, stop);

    public Task<BenchReport> LoadAsync(Workload load, int seconds, CancellationToken stop)
    {
        var standalone = EndpointsFrom(_port + StandaloneOffset)[..(_variant == Standalone ? _nodes : 1)];
        return IsStandalone
            ? RespStore.LoadRoundRobinAsync(standalone, load, KeySet, seconds, stop)
            : RespStore.LoadAsync(Endpoints, load, KeySet, seconds, stop);
    }

    public async Task<long[]> AllocatedBytesAsync()
    {
        var bytes = new long[_nodes];
        for (var node = 0; node < _nodes; node++)
        {
            var page = await _http.GetStringAsync(Admin(node, "metrics"));
            var line = page.Split('\n').First(line => line.StartsWith(AllocatedMetric, StringComparison.Ordinal));
            bytes[node] = (long)double.Parse(line[AllocatedMetric.Length..], CultureInfo.InvariantCulture);
        }
        return bytes;
    }

    public async ValueTask DisposeAsync()
    {
        await StoreProcess.EndAsync(_dev);
        _repository?.Delete(recursive: true);
        _http.Dispose();
    }

    private string[] EndpointsFrom(int first) =>
        [.. Enumerable.Range(first, _nodes).Select(port => $"127.0.0.1:{port}")];

    private Uri Admin(int node, string path) => new($"http://127.0.0.1:{_port + AdminOffset + node}/{path}");

    private async Task<ShardView[]> ShardsAsync() =>
        (await _http.GetFromJsonAsync<ShardView[]>(Admin(0, "api/v1/shards"), JsonSerializerOptions.Web))!;

    private async Task AwaitBalancerAsync(CancellationToken stop)
    {
        for (var seconds = 0; seconds < GatherSecondsMax; seconds += GatherStepSeconds)
        {
            await LoadAsync(Workload.Mixed, GatherStepSeconds, stop);
            _leaders = (await ShardsAsync()).ToDictionary(shard => shard.Id, shard => shard.Leader);
            if (_leaders.Values.All(leader => leader == "n1"))
                return;
        }
    }

    private async Task<bool> IsReadyAsync()
    {
        _dev.CheckRuns();
        try
        {
            for (var node = 0; node < _nodes; node++)
            {
                // A node that just starts may leave a question open; the next one it answers.
                using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(2));
                using var answer = await _http.GetAsync(Admin(node, "readyz"), patience.Token);
                if (!answer.IsSuccessStatusCode)
                    return false;
            }
            return await AreLeadersPlacedAsync();
        }
        catch (Exception refused) when (refused is HttpRequestException or TaskCanceledException)
        {
            return false;
        }
    }

    /// <summary>Nodes that start or wake up in time lead as many shards each. On a busy machine some are late, and what
    /// they would have led is passed on to them.</summary>
    private async Task<bool> AreLeadersPlacedAsync()
    {
        var isPlaced = true;
        foreach (var shard in await ShardsAsync())
        {
            var wanted = _leaders.GetValueOrDefault(shard.Id) ?? $"n{((shard.Id - 1) % _nodes) + 1}";
            if (shard.Leader == wanted)
                continue;
            isPlaced = false;
            if (shard.Leader is { } leader)
            {
                // A refusal is asked again.
                using var answer = await _http.PostAsJsonAsync(Admin(0, "api/v1/migrations"),
                    new MigrateRequest(shard.Id, leader, wanted), JsonSerializerOptions.Web);
            }
        }
        return isPlaced;
    }
}
