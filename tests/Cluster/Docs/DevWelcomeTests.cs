using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Docs;

/// <summary>What `dev` tells people to type works as it is printed, with TLS and a password, too.</summary>
[Trait("Category", Categories.Processes)]
public sealed class DevWelcomeTests : IDisposable
{
    private const int PeerOffset = 100;
    private const int AdminOffset = 200;
    private const int Nodes = 2;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(90);
    private readonly string _folder = Directory.CreateTempSubdirectory("shardstore-test-").FullName;
    private readonly int _port = Ports.FreeRun(Nodes + 1, PeerOffset, AdminOffset);

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [ToolTheory(OutsidePrograms.RedisCli)]
    [InlineData]
    [LongRow("--tls", "--password-file", "password")]
    [LongRow("--tls", "--password-file", "password", "--processes")]
    public async Task Its_lines_run_as_they_are_printed(params string[] options)
    {
        await File.WriteAllTextAsync(Path.Combine(_folder, "password"), "a secret\n");
        await using var dev = NodeProcess.StartUnder(["env", "-C", _folder],
        [
            "dev", "--nodes", $"{Nodes}", "--shards", "2", "--port", $"{_port}", "--admin-port",
            $"{_port + AdminOffset}", "--memory-mb", "64", "--balancer", "off", "--dir", "data", .. options,
        ]);
        await Waiting.UntilAsync(
            () => dev.Output.Contains("Ctrl-C", StringComparison.Ordinal) || dev.HasExited, Patience, () => dev.Errors);
        Assert.True(!dev.HasExited, dev.Errors);
        var lines = dev.Output.Split('\n').SkipWhile(line => line != "Try:").Skip(1)
            .Where(line => line.StartsWith("  ", StringComparison.Ordinal) && !line.Contains("in a browser")).ToArray();
        Assert.Equal(4, lines.Length);
        var shell = new DocShell(_folder, [], [("./shardstore", "shardstore"), (" --watch", ""), (" 10", " 1")]);
        foreach (var line in lines)
            (await shell.RunAsync(line)).Checked();
        Assert.DoesNotContain("a secret", dev.Output + dev.Errors);
        if (options.Length > 0)
            await AddNodeAsync(shell, lines[1]);
        Assert.Equal(0, await dev.StopAsync());
    }

    /// <summary>With a certificate of the cluster's own authority.</summary>
    private async Task AddNodeAsync(DocShell shell, string nodes)
    {
        (await shell.RunAsync("shardstore certs --to data/certs --nodes n3")).Checked();
        var port = _port + Nodes;
        await using var added = NodeProcess.StartUnder(["env", "-C", _folder],
        [
            "node", "--id", "n3", "--dir", "data/n3", "--enter", $"127.0.0.1:{_port + AdminOffset}",
            "--listen", $"127.0.0.1:{port}", "--peer-listen", $"127.0.0.1:{port + PeerOffset}",
            "--admin-listen", $"127.0.0.1:{port + AdminOffset}", "--tls-listen", $"127.0.0.1:{port}",
            "--tls-peers", "yes", "--tls-admin", "--tls-ca-file", "data/certs/ca.crt",
            "--tls-cert-file", "data/certs/n3.crt", "--tls-key-file", "data/certs/n3.key",
            "--password-file", "password", "--memory-mb", "64",
        ]);
        var seen = "";
        await Waiting.UntilAsync(
            async () => (seen = (await shell.RunAsync(nodes)).Output).Contains("n3", StringComparison.Ordinal),
            Patience, () => seen + added.Errors);
    }
}
