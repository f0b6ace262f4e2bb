using System.Net.Sockets;
using System.Text;
using ShardStore.Tests;

namespace ShardStore.Cluster.Tests.Surroundings;

/// <summary>A real HAProxy before the nodes of a cluster, which asks their agents.</summary>
internal sealed class HaproxyProcess : IAsyncDisposable
{
    public const string Program = OutsidePrograms.Haproxy;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(90);
    private readonly string _folder;
    private readonly ToolProcess _process;

    private HaproxyProcess(string folder, int port, ToolProcess process) =>
        (_folder, Port, _process) = (folder, port, process);

    /// <summary>Where clients connect.</summary>
    public int Port { get; }

    /// <summary>What it wrote, for a failing test to show.</summary>
    public string Words => _process.Errors + _process.Output;

    private string StatsPath => Path.Combine(_folder, "stats.sock");

    public static async Task<HaproxyProcess> StartAsync(IReadOnlyList<int> ports, IReadOnlyList<int> agentPorts)
    {
        var folder = Directory.CreateTempSubdirectory("shardstore-haproxy-").FullName;
        var port = Ports.Free(1)[0];
        var file = Path.Combine(folder, "haproxy.cfg");
        var servers = ports.Zip(agentPorts, (node, agent) => $"server 127.0.0.1:{node} 127.0.0.1:{node} "
            + $"check inter 200ms weight 100 agent-check agent-port {agent} agent-inter 200ms");
        await File.WriteAllTextAsync(file, $"""
            global
                stats socket {Path.Combine(folder, "stats.sock")}
            defaults
                mode tcp
                option redispatch
                timeout connect 5s
                timeout client 1h
                timeout server 1h
            listen shardstore
                bind 127.0.0.1:{port}
                balance roundrobin
                {string.Join("\n    ", servers)}

            """);
        return new HaproxyProcess(folder, port, ToolProcess.Start(Program, "-db", "-f", file));
    }

    /// <summary>Waits until HAProxy sees a node like that.</summary>
    public async Task WaitAsync(int node, Func<ProxiedNode, bool> isSo)
    {
        ProxiedNode? seen = null;
        await Waiting.UntilAsync(
            async () =>
            {
                seen = (await NodesAsync()).FirstOrDefault(proxied => proxied.Name == $"127.0.0.1:{node}");
                return seen is not null && isSo(seen);
            },
            Patience, () => $"HAProxy sees {node} as {seen}; it wrote:\n{Words}");
    }

    public async ValueTask DisposeAsync()
    {
        await _process.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private async Task<IReadOnlyList<ProxiedNode>> NodesAsync()
    {
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(StatsPath));
        }
        catch (SocketException)
        {
            // It has not come up yet.
            return [];
        }
        await socket.SendAsync(Encoding.ASCII.GetBytes("show stat\n"));
        using var answer = new StreamReader(new NetworkStream(socket));
        var rows = (await answer.ReadToEndAsync().WaitAsync(Patience))
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => line.TrimStart('#', ' ').Split(',')).ToArray();
        int Place(string column) => Array.IndexOf(rows[0], column);
        return [.. rows.Skip(1).Where(row => row[Place("svname")].StartsWith("127.", StringComparison.Ordinal))
            .Select(row => new ProxiedNode(
                row[Place("svname")], row[Place("status")], int.Parse(row[Place("weight")]),
                row[Place("agent_status")] == "L7OK"))];
    }
}

/// <summary>A server as HAProxy sees it; up before its agent was asked, too.</summary>
internal sealed record ProxiedNode(string Name, string Status, int Weight, bool HasAnswered);
