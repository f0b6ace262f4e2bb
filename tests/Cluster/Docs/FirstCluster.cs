using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Docs;

/// <summary>Three nodes with TLS and a password, set up word by word as the page about a first cluster says. Its
/// machines are addresses of loopback here, so that all ports stay as they are shown.</summary>
public sealed class FirstCluster : IAsyncLifetime
{
    private const int Nodes = 3;
    private static readonly string Page = File.ReadAllText(Path.Combine(DocPages.Root, "docs", "first-cluster.md"));
    private static readonly string Network =
        $"127.{1 + (Environment.ProcessId >> 8 & 127)}.{Environment.ProcessId & 255}.";
    private readonly List<NodeProcess> _nodes = [];
    private readonly DocShell _shell;

    public FirstCluster()
    {
        Folder = Directory.CreateTempSubdirectory("shardstore-test-").FullName;
        _shell = new DocShell(
            Folder, [],
            [
                ("./shardstore", "shardstore"), ("10.0.0.", Network),
                // The test's own user stands in for root and for the node's user.
                ("sudo install", "install"), ("-o shardstore ", ""),
            ]);
    }

    public string Folder { get; }

    /// <summary>What the page asks a cluster with a login.</summary>
    public static IReadOnlyList<string> Questions =>
        [.. DocPages.Blocks(Page, "sh").SelectMany(block => block.Split('\n')).Where(line => line.Contains(" ctl --"))];

    /// <summary>The directory that stands for /etc/shardstore on a node's machine.</summary>
    public string ConfigurationOf(int node) => Path.Combine(Folder, $"etc{node}");

    /// <summary>Replaces the guide's addresses with those of this cluster.</summary>
    public static string Localize(string text) => text.Replace("10.0.0.", Network, StringComparison.Ordinal);

    /// <summary>As the page writes it.</summary>
    internal Task<ToolResult> RunAsync(string line) => _shell.RunAsync(line);

    /// <summary>Another node, by its words behind the program's name.</summary>
    internal NodeProcess Start(string line) => NodeProcess.StartUnder(
        ["env", "-C", Folder], Localize(line).Split(' '));

    public async ValueTask InitializeAsync()
    {
        await RunBlockAsync(BlockWith("shardstore certs"));
        for (var node = 1; node <= Nodes; node++)
            _nodes.Add(NodeProcess.Start("node", "--config", await ConfigureAsync(node), "--memory-mb", "128"));
        await Waiting.UntilAsync(
            async () => _nodes.Any(node => node.HasExited)
                ? throw new InvalidOperationException(Errors())
                : await RunAsync(Questions[0]) is { ExitCode: 0 } status
                    && status.Output.Contains($"{Nodes} of {Nodes} up", StringComparison.Ordinal),
            LiveCluster.ReadyTimeout, Errors);
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            await NodeProcess.DisposeAllAsync(_nodes);
        }
        finally
        {
            Directory.Delete(Folder, recursive: true);
        }
    }

    public string Errors() => string.Join('\n', _nodes.Select(node => node.Errors + node.Output));

    private static string BlockWith(string command) =>
        DocPages.Blocks(Page, "sh").First(block => block.Contains(command, StringComparison.Ordinal));

    /// <summary>Uses the common umask, which makes new files readable by everyone.</summary>
    private async Task RunBlockAsync(string block) => (await RunAsync($"set -e; umask 022\n{block}")).Checked();

    /// <summary>The page shows the first node's file and says what differs on the others.</summary>
    private async Task<string> ConfigureAsync(int node)
    {
        await RunBlockAsync(BlockWith("-t /etc/shardstore")
            .Replace("n1.", $"n{node}.").Replace("/etc/shardstore", ConfigurationOf(node)));
        var json = DocPages.Blocks(Page, "json").First()
            .Replace("\"n1\"", $"\"n{node}\"").Replace("/n1.", $"/n{node}.")
            .Replace("/etc/shardstore", ConfigurationOf(node))
            .Replace("/var/lib/shardstore", Path.Combine(Folder, $"n{node}"));
        // The list of founding nodes is the same everywhere.
        var lines = json.Split('\n').Select(line =>
            line.Contains("\"join\"") ? line : line.Replace("10.0.0.1:", $"10.0.0.{node}:"));
        var path = Path.Combine(Folder, $"node{node}.json");
        await File.WriteAllTextAsync(path, string.Join('\n', lines).Replace("10.0.0.", Network));
        return path;
    }
}
