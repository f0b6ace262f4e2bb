using System.Globalization;
using System.Reflection.PortableExecutable;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;

namespace ShardStore.Extensions.Tests.Packages;

[Trait("Category", Categories.Processes)]
public sealed class InstalledToolTests(InstalledTool tool) : IClassFixture<InstalledTool>
{
    private static readonly TimeSpan s_deadline = TimeSpan.FromSeconds(60);

    [Theory]
    [LongRow("--balancer=predictive")]
    [InlineData("--processes")]
    public async Task A_cluster_serves_in_any_folder(string option)
    {
        var folder = Directory.CreateTempSubdirectory("shardstore-any-").FullName;
        try
        {
            var port = Ports.FreeRun(3, 100, 200);
            // A shell that runs the tests in the background makes its children ignore Ctrl-C.
            await using var dev = ToolProcess.Start(
                "env", "-C", folder, "--default-signal=INT", tool.Program, "dev", option, "--shards", "6",
                "--memory-mb", "64", "--port", Text(port), "--admin-port", Text(port + 200));
            await dev.WaitForLineAsync("Ctrl-C stops", s_deadline);
            Assert.Contains("\n  shardstore ctl --admin ", dev.Output);
            using (var client = await RespClient.ConnectAsync(port))
                Assert.Equal("+PONG", client.Call("PING"));
            dev.Interrupt();
            Assert.Equal(0, (await dev.WaitAsync(s_deadline)).ExitCode);
            Assert.Empty(Directory.GetFileSystemEntries(folder));
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    /// <summary>An image is built from the same sources, without the repository's history.</summary>
    [Fact]
    public async Task The_version_is_that_of_the_program_built_here()
    {
        var here = (await ToolProcess.RunAsync("dotnet", NodeProcess.Program, "--version")).Checked();
        Assert.Equal(here, (await ToolProcess.RunAsync(tool.Program, "--version")).Checked());
        var package = Assert.Single(Directory.GetFiles(await PackedPackages.FolderAsync(), "ShardStore.?.*.nupkg"));
        Assert.Equal($"ShardStore.{here.Trim()}.nupkg", Path.GetFileName(package));
    }

    [Fact]
    public void The_program_has_no_machine_code_that_would_tie_it_to_one_architecture()
    {
        var node = Directory.GetFiles(
            Path.GetDirectoryName(tool.Program)!, "ShardStore.Node.dll", SearchOption.AllDirectories)[0];
        using var image = new PEReader(File.OpenRead(node));
        Assert.Equal(0, image.PEHeaders.CorHeader!.ManagedNativeHeaderDirectory.Size);
    }

    [ToolFact(SilentForecast.Strace, SilentForecast.Unshare)]
    public async Task A_forecast_asks_nobody_and_leaves_nothing()
    {
        using var forecast = new SilentForecast();
        Assert.Contains("\nlstm ", await forecast.RunAsync([tool.Program, .. forecast.Arguments()]));
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
