using ShardStore.Cli.Tools.Bench;

namespace ShardStore.Scenarios.Stores;

/// <summary>Redis or Valkey with three copies of all data: a cluster of three primaries, or a single primary.</summary>
internal sealed class RedisProcesses : IStoreCluster
{
    public const string Redis = "redis";
    public const string Valkey = "valkey";
    public const string SingleValkey = "valkey-single";

    private const int Copies = 3;
    private const int BusOffset = 10_000;
    private readonly string _folder = Directory.CreateTempSubdirectory("redis-load-").FullName;
    private readonly List<StoreProcess> _servers = [];
    private readonly int[] _ports;
    private bool _isCluster;

    public RedisProcesses(string name, KeySet keys)
    {
        (Name, KeySet) = (name, keys);
        var count = IsSingle ? Copies : 3 * Copies;
        _ports = [.. Enumerable.Range(Child.FreePorts(count, BusOffset), count)];
        foreach (var port in _ports)
        {
            string[] role = !IsSingle ? ["--cluster-enabled", "yes"]
                : port == _ports[0] ? [] : ["--replicaof", "127.0.0.1", $"{_ports[0]}"];
            var folder = Directory.CreateDirectory(Path.Combine(_folder, $"{port}")).FullName;
            // The timeouts outlast a pause, so that nobody is taken for dead after it.
            _servers.Add(new StoreProcess(ProgramOf(name),
            [
                "--port", $"{port}", "--bind", "127.0.0.1", "--dir", folder, .. role,
                "--appendonly", "yes", "--appendfsync", "always", "--save", "",
                "--cluster-node-timeout", "3600000", "--repl-timeout", "3600",
            ]));
        }
    }

    public string Name { get; }

    public KeySet KeySet { get; }

    public string Words => $"{(IsSingle ? "one primary" : "three primaries")} with two replicas each; a write is on "
        + "the primary's disk, and the replicas follow later";

    public IReadOnlyList<StoreProcess> Processes => _servers;

    public bool NeedsWarmUp => false;

    private bool IsSingle => Name == SingleValkey;

    private string[] Endpoints => [.. (IsSingle ? _ports[..1] : _ports).Select(port => $"127.0.0.1:{port}")];

    public static string ProgramOf(string name) => name == Redis ? "redis-server" : "valkey-server";

    public async Task ReadyAsync(CancellationToken stop)
    {
        await AllSayAsync(["PING"], ["PONG"], stop);
        if (!IsSingle && !_isCluster)
        {
            await Child.RunAsync("redis-cli",
                ["--cluster", "create", .. Endpoints, "--cluster-replicas", "2", "--cluster-yes"]);
            _isCluster = true;
        }
        if (!IsSingle)
            await AllSayAsync(["CLUSTER", "INFO"], ["cluster_state:ok"], stop);
        await AllSayAsync(["INFO", "replication"], ["connected_slaves:2", "master_link_status:up"], stop);
    }

    public Task FillAsync(CancellationToken stop) => RespStore.FillAsync(Endpoints, KeySet, stop);

    public Task FillAsync(Workload load, CancellationToken stop) => RespStore.FillAsync(Endpoints, load, stop);

    public Task<BenchReport> LoadAsync(Workload load, int seconds, CancellationToken stop) =>
        RespStore.LoadAsync(Endpoints, load, KeySet, seconds, stop);

    public async ValueTask DisposeAsync()
    {
        await StoreProcess.EndAsync(_servers);
        Directory.Delete(_folder, recursive: true);
    }

    /// <summary>Waits until each node's answer holds one of the words.</summary>
    private async Task AllSayAsync(string[] command, string[] expected, CancellationToken stop)
    {
        foreach (var port in _ports)
        {
            await Child.UntilAsync(
                async () =>
                {
                    _servers.ForEach(server => server.CheckRuns());
                    var answer = await Child.RunAsync("redis-cli", ["-p", $"{port}", .. command]);
                    return expected.Any(answer.Contains);
                },
                $"{Name} on port {port} says {string.Join(" or ", expected)}", stop);
        }
    }
}
