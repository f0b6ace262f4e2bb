using ShardStore.Cli.Tools.Bench;

namespace ShardStore.Scenarios.Stores;

/// <summary>One node of ShardStore or Kvrocks, within the memory limit of its data set.</summary>
internal sealed class LimitedNode : IStoreCluster
{
    public const string Ours = "one-node";
    public const string Encrypted = "one-encrypted";
    public const string Kvrocks = "kvrocks";

    private const int AdminOffset = 50;
    private const int PeerOffset = 100;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("limited-load-");
    private readonly int _port = Child.FreePorts(1, AdminOffset, PeerOffset);
    private readonly MemoryGroup _memory;
    private StoreProcess _server;

    public LimitedNode(string name, KeySet keys)
    {
        (Name, KeySet) = (name, keys);
        _memory = new MemoryGroup(keys.LimitMb!.Value);
        _server = Start(isFilling: true);
    }

    public string Name { get; }

    public KeySet KeySet { get; }

    public string Words => "one node; a write is on its disk";

    public IReadOnlyList<StoreProcess> Processes => [_server];

    private string[] Endpoints => [$"127.0.0.1:{_port}"];

    /// <summary>The node must be suspended, because files come and go.</summary>
    public long DiskBytes => _folder.EnumerateFiles("*", SearchOption.AllDirectories).Sum(file => file.Length);

    public async Task ReadyAsync(CancellationToken stop)
    {
        await Child.UntilAsync(
            async () =>
            {
                _server.CheckRuns();
                return (await Child.RunAsync("redis-cli", "-p", $"{_port}", "SET", "ready", "1")).Trim() == "OK";
            },
            $"{Name} accepts writes", stop);
    }

    /// <summary>Both stores restart afterward, so that neither begins with what it has just written.</summary>
    public async Task FillAsync(CancellationToken stop)
    {
        await RespStore.FillAsync(Endpoints, KeySet, stop);
        await StoreProcess.EndAsync(_server);
        _server = Start(isFilling: false);
        await ReadyAsync(stop);
    }

    public Task FillAsync(Workload load, CancellationToken stop) => RespStore.FillAsync(Endpoints, load, stop);

    public Task<BenchReport> LoadAsync(Workload load, int seconds, CancellationToken stop) =>
        RespStore.LoadAsync(Endpoints, load, KeySet, seconds, stop);

    public async ValueTask DisposeAsync()
    {
        await StoreProcess.EndAsync(_server);
        _memory.Dispose();
        _folder.Delete(recursive: true);
    }

    /// <summary>Kvrocks would sync each command of a pipeline, so it is filled without syncs.</summary>
    private StoreProcess Start(bool isFilling) => Name == Kvrocks
        ? _memory.Start(
            Kvrocks, "--bind", "127.0.0.1", "--port", $"{_port}", "--dir", _folder.FullName,
            "--rocksdb.compression", "lz4", "--rocksdb.compression_start_level", "0",
            "--rocksdb.block_cache_size", $"{KeySet.MemoryMb}", "--rocksdb.write_buffer_size", "32",
            "--rocksdb.wal_size_limit_mb", "0", "--rocksdb.wal_ttl_seconds", "0",
            "--rocksdb.write_options.sync", isFilling ? "no" : "yes")
        : _memory.Start("dotnet",
        [
            Path.Combine(AppContext.BaseDirectory, "shardstore.dll"), "node", "--id", "n1",
            "--dir", _folder.FullName, "--listen", Endpoints[0], "--peer-listen", $"127.0.0.1:{_port + PeerOffset}",
            "--admin-listen", $"127.0.0.1:{_port + AdminOffset}", "--memory-mb", $"{KeySet.MemoryMb}",
            .. Name == Encrypted ? ["--encryption-key-command", ShardStoreProcesses.KeyCommand] : Array.Empty<string>(),
        ]);
}
