using ShardStore.Cli.Import;

namespace ShardStore.Cli.Tests;

/// <summary>The code that runs only outside Linux.</summary>
public sealed class OtherSystemTests
{
    [Theory]
    [InlineData("node", "docker run -p 127.0.0.1:6379:6379 -p 127.0.0.1:8001:8001 shardstore")]
    [InlineData("dev --nodes 1", "docker run -p 127.0.0.1:6379:6379")]
    [InlineData("redis-server", "docker run -p 127.0.0.1:6379:6379")]
    [InlineData("export --to dump.rdb", "docker run --rm -v .:/work -w /work shardstore export")]
    [InlineData("ctl restore --from backup", "shardstore ctl restore")]
    public async Task A_command_that_needs_Linux_exits_with_code_2_and_the_Docker_command(string line, string advice)
    {
        var (exitCode, errors) = await RunAsync(line);
        Assert.Equal(2, exitCode);
        Assert.Contains("runs only on Linux", errors);
        Assert.Contains(advice, errors);
    }

    [Theory]
    [InlineData("ctl status")]
    [InlineData("ctl backup status")]
    public async Task A_command_that_only_talks_to_a_cluster_runs(string line) =>
        Assert.Contains("does not answer", (await RunAsync(line + " --admin 127.0.0.1:1")).Errors);

    [Fact]
    public void The_state_of_an_import_is_replaced_as_a_whole()
    {
        var folder = Directory.CreateTempSubdirectory("shardstore-test-");
        var path = Path.Combine(folder.FullName, "import.json");
        ImportState.WritePortably(path, [1, 2, 3]);
        ImportState.WritePortably(path, [4]);
        Assert.Equal([4], File.ReadAllBytes(Assert.Single(folder.GetFiles()).FullName));
        folder.Delete(recursive: true);
    }

    private static async Task<(int ExitCode, string Errors)> RunAsync(string line)
    {
        var root = CommandLine.Build(new FakeHosts(), _ => null);
        LinuxCommands.Disable(root);
        var errors = new StringWriter();
        return (await CommandLine.RunAsync(line.Split(' '), root, TextWriter.Null, errors), errors.ToString());
    }
}
