using ShardStore.Cli.Bench;

namespace ShardStore.Load;

/// <summary>A cluster of Redis or Valkey: three masters with a replica each.</summary>
internal sealed class RedisProcesses : IStoreCluster
{
    public const string Redis = "redis";
    public const string Valkey = "valkey";
    private const int Masters = 3;
    private const int Nodes = 2 * Masters;
    private const int BusOffset = 10_000;
    private readonly string _folder = Directory.CreateTempSubdirectory("redis-load-").FullName;
    private readonly List<StoreProcess> _servers = [];
    private readonly int[] _ports = [.. Enumerable.Range(Child.FreePorts(Nodes, BusOffset), Nodes)];
    private bool _isCluster;

    public RedisProcesses(string name, KeySet keys)
    {
        (Name, KeySet) = (name, keys);
        foreach (var port in _ports)
        {
            var folder = Directory.CreateDirectory(Path.Combine(_folder, $"{port}")).FullName;
            // The timeouts outlast a pause, so that nobody is taken for dead after it.
            _servers.Add(new StoreProcess($"{name}-server", "--port", $"{port}", "--bind", "127.0.0.1", "--dir", folder,
                "--cluster-enabled", "yes", "--appendonly", "yes", "--appendfsync", "always", "--save", "",
                "--cluster-node-timeout", "3600000", "--repl-timeout", "3600"));
        }
    }

    public string Name { get; }

    public KeySet KeySet { get; }

    public string Words =>
        "cluster of three masters and three replicas; a write is on the master's disk, its replica follows later";

    public IReadOnlyList<StoreProcess> Processes => _servers;

    private string[] Endpoints => [.. _ports.Select(port => $"127.0.0.1:{port}")];

    public async Task ReadyAsync(CancellationToken stop)
    {
        await AllSayAsync(["PING"], ["PONG"], stop);
        if (!_isCluster)
        {
            await Child.RunAsync("redis-cli",
                ["--cluster", "create", .. Endpoints, "--cluster-replicas", "1", "--cluster-yes"]);
            _isCluster = true;
        }
        await AllSayAsync(["CLUSTER", "INFO"], ["cluster_state:ok"], stop);
        await AllSayAsync(["INFO", "replication"], ["connected_slaves:1", "master_link_status:up"], stop);
    }

    public Task FillAsync(CancellationToken stop) => RespStore.FillAsync(Endpoints, KeySet, stop);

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
