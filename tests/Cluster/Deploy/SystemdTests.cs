using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;
using ShardStore.Cli.Settings;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Deploy;

/// <summary>The unit, and what a node tells systemd.</summary>
[Trait("Category", Categories.Processes)]
public sealed partial class SystemdTests
{
    private const string Strace = OutsidePrograms.Strace;
    private const string Analyze = OutsidePrograms.SystemdAnalyze;

    [ToolFact(Analyze)]
    public async Task Systemd_takes_the_unit_and_finds_it_well_shut_in()
    {
        var verified = await ToolProcess.RunAsync(Analyze, "verify", DeployFiles.Unit);
        Assert.Equal((0, ""), (verified.ExitCode, verified.Errors));
        // The scale goes to 10; systemd calls up to 2 "OK".
        string[] ask = ["security", "--offline=true", "--threshold=20", DeployFiles.Unit];
        (await ToolProcess.RunAsync(Analyze, ask)).Checked();
    }

    [ToolFact(Analyze, Strace)]
    public async Task A_node_makes_no_system_call_that_the_unit_forbids()
    {
        await using var cluster = await LiveCluster.StartAsync(
            new ClusterShape { Nodes = 1, Shards = 1, Replicas = 1 });
        await cluster.StopAsync(0);
        var file = Path.Combine(cluster.Folder, "calls");
        // -D: the node is our child, which we stop, and strace stands beside it.
        cluster.StartUnder(0, [Strace, "-D", "-f", "-qq", "-e", "signal=none", "-o", file]);
        await cluster.WaitReadyAsync();
        using (var client = await cluster.ConnectAsync())
            Assert.Equal("+OK", client.Call("SET key value"));
        await cluster.StopAsync(0);
        var made = File.ReadLines(file).Select(line => Call().Match(line)).Where(match => match.Success)
            .Select(match => match.Groups[1].Value).Distinct().ToArray();
        Assert.Contains("fdatasync", made);
        var group = File.ReadLines(DeployFiles.Unit).Single(
            line => line.StartsWith("SystemCallFilter=", StringComparison.Ordinal)).Split('=')[1];
        Assert.Empty(made.Except(await AllowedAsync(group)));
    }

    [Fact]
    public void A_node_takes_the_options_that_the_unit_gives_it()
    {
        var unit = File.ReadAllLines(DeployFiles.Unit)
            .Where(line => line.StartsWith("Environment=", StringComparison.Ordinal))
            .Select(line => line.Split('=', 3)).ToDictionary(parts => parts[1], parts => parts[2]);
        var options = NodeOptionsReader.Read(
            new Dictionary<string, string>(), unit.GetValueOrDefault, DeployFiles.UnitConfig);
        Assert.Equal(("n1", "/var/lib/shardstore"), (options.Id, options.Dir));
        Assert.Equal("127.0.0.1:6379", options.StandaloneListen?.ToString());
    }

    [Fact]
    public void The_unit_lets_a_node_write_the_documented_backup()
    {
        const string setting = "ReadWritePaths=-";
        var line = File.ReadLines(DeployFiles.Unit).Single(line => line.StartsWith(setting, StringComparison.Ordinal));
        var manual = File.ReadAllText(Path.Combine(ProgramRun.RepositoryRoot(), "docs", "backup.md"));
        Assert.Contains($"ctl backup start --to {line[setting.Length..]}/", manual);
    }

    [Fact]
    public async Task A_node_tells_when_it_is_ready_and_when_it_stops()
    {
        var path = Path.Combine(Path.GetTempPath(), $"shardstore-notify-{Guid.NewGuid():N}");
        using var systemd = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        systemd.Bind(new UnixDomainSocketEndPoint(path));
        try
        {
            await using var cluster = await LiveCluster.StartAsync(
                new ClusterShape { Nodes = 1, Shards = 1, Replicas = 1 });
            await cluster.StopAsync(0);
            cluster.StartUnder(0, ["env", $"NOTIFY_SOCKET={path}"]);
            await HearAsync(systemd, "READY=1");
            await cluster.StopAsync(0);
            await HearAsync(systemd, "STOPPING=1");
        }
        finally
        {
            File.Delete(path);
        }
    }

    /// <summary>The calls of a group, and of the groups in it.</summary>
    private static async Task<IReadOnlyCollection<string>> AllowedAsync(string group)
    {
        var calls = new HashSet<string>();
        var listed = (await ToolProcess.RunAsync(Analyze, "syscall-filter", group)).Checked().Split('\n').Skip(1);
        foreach (var name in listed.Select(line => line.Trim()).Where(name => name.Length > 0 && name[0] != '#'))
            calls.UnionWith(name[0] == '@' ? await AllowedAsync(name) : [name]);
        return calls;
    }

    private static async Task HearAsync(Socket socket, string word)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        var buffer = new byte[512];
        string heard;
        do
            heard = Encoding.UTF8.GetString(buffer, 0, await socket.ReceiveAsync(buffer, deadline.Token));
        while (heard != word);
    }

    [GeneratedRegex(@"^\d+ +([a-z_0-9]+)\(")]
    private static partial Regex Call();
}
