using ShardStore.Cli.Tools.Bench;
using ShardStore.Perf;

namespace ShardStore.Scenarios.Stores;

/// <summary>One node of Garnet, installed as a .NET tool into the folder of artifacts when it is not there.</summary>
internal sealed class GarnetProcess : IStoreCluster
{
    public const string Store = "garnet";
    private const string Version = "2.2.16";
    private static readonly string s_tools = Path.Combine(Provenance.Root, "artifacts", "garnet-" + Version);
    private static readonly string s_program = Path.Combine(s_tools, "garnet-server");
    private readonly string _folder = Directory.CreateTempSubdirectory("garnet-load-").FullName;
    private readonly int _port = Child.FreePorts(1);
    private readonly StoreProcess _server;

    /// <remarks>RandomAccess: the usual device needs a library for asynchronous I/O that Debian does not install. A
    /// write blocks a thread until its commit, so that fewer threads than connections stall for seconds; and one commit
    /// a millisecond serves pipelines several times as fast as one a write.</remarks>
    public GarnetProcess(KeySet keys)
    {
        KeySet = keys;
        string[] tier = keys.FitsInMemory ? [] : ["--storage-tier", "--logdir", _folder];
        _server = new StoreProcess(s_program,
        [
            "--bind", "127.0.0.1", "--port", $"{_port}", "--checkpointdir", _folder, "--aof", "--aof-commit-wait",
            "--aof-commit-freq", "1", "--minthreads", "128", "--device-type", "RandomAccess",
            "--memory", $"{keys.MemoryMb}m", "--index", keys.Keys > 2_000_000 ? "256m" : "64m", "-q", .. tier,
        ]);
    }

    public KeySet KeySet { get; }

    public string Name => Store;

    public string Words => "one node; a write is in its log file (O_DIRECT, without a sync), and nowhere else";

    public IReadOnlyList<StoreProcess> Processes => [_server];

    private string[] Endpoints => [$"127.0.0.1:{_port}"];

    /// <summary>Why it cannot be started here; null when it can.</summary>
    public static async Task<string?> InstallAsync()
    {
        if (!File.Exists(s_program))
        {
            await Child.RunAsync(
                "dotnet", "tool", "install", "garnet-server", "--version", Version, "--tool-path", s_tools,
                "--allow-roll-forward");
        }
        return File.Exists(s_program) ? null : $"the .NET tool garnet-server {Version} could not be installed";
    }

    public Task ReadyAsync(CancellationToken stop) => Child.UntilAsync(
        () =>
        {
            _server.CheckRuns();
            return Child.ListensAsync(_port);
        },
        "garnet listens", stop);

    public Task FillAsync(CancellationToken stop) => RespStore.FillAsync(Endpoints, KeySet, stop);

    public Task FillAsync(Workload load, CancellationToken stop) => RespStore.FillAsync(Endpoints, load, stop);

    public Task<BenchReport> LoadAsync(Workload load, int seconds, CancellationToken stop) =>
        RespStore.LoadAsync(Endpoints, load, KeySet, seconds, stop);

    public async ValueTask DisposeAsync()
    {
        await StoreProcess.EndAsync(_server);
        Directory.Delete(_folder, recursive: true);
    }
}
