using ShardStore.Cluster.Tests.BadInput;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;

namespace ShardStore.Cluster.Tests.OneNode;

/// <summary>`dev --nodes 1 --replicas 1` as somebody runs it at a terminal, with a temporary folder of its own.
/// </summary>
public class DevNode : IAsyncLifetime
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);
    private readonly int _shards;
    private readonly DevPorts _ports = new(nodes: 1);
    private ToolProcess? _dev;

    public DevNode() : this(shards: 48)
    {
    }

    internal DevNode(int shards) => _shards = shards;

    internal int Port => _ports.Client;

    /// <summary>Where the node makes its folder.</summary>
    internal string Temporary { get; private set; } = "";

    internal ToolProcess Process => _dev!;

    public async ValueTask InitializeAsync()
    {
        var memory = Directory.Exists("/dev/shm") ? "/dev/shm" : Path.GetTempPath();
        Temporary = Path.Combine(memory, $"shardstore-test-{Guid.NewGuid():N}");
        Directory.CreateDirectory(Temporary);
        // A shell that runs the tests in the background makes its children ignore Ctrl-C.
        _dev = ToolProcess.Start("env", "--default-signal=INT", $"TMPDIR={Temporary}", "dotnet", NodeProcess.Program,
            "dev", "--nodes", "1", "--replicas", "1", "--shards", NodeTrial.Text(_shards), "--memory-mb", "256",
            "--port", NodeTrial.Text(Port), "--admin-port", NodeTrial.Text(_ports.Admin), "--balancer", "off");
        await _dev.WaitForLineAsync("Ctrl-C stops", Deadline);
    }

    public async ValueTask DisposeAsync()
    {
        if (_dev != null)
            await _dev.DisposeAsync();
        Directory.Delete(Temporary, recursive: true);
    }

    internal Task<RespClient> ConnectAsync() => RespClient.ConnectAsync(Port);
}
