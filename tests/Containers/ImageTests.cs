using System.Diagnostics;
using ShardStore.Tests;

namespace ShardStore.Containers.Tests;

[Collection(TestImageCollection.Name)]
[Trait("Category", Categories.Processes)]
public sealed class ImageTests(TestImage image, ITestOutputHelper output)
{
    private const string Ready = "Ready to accept connections";

    [DockerFact]
    public async Task Without_settings_it_serves_keeps_its_volume_through_a_kill_and_accepts_a_second_node()
    {
        var name = await image.NameAsync();
        await using var volume = await ScratchObject.CreateAsync("volume");
        await using var network = await ScratchObject.CreateAsync("network");
        await using (var first = await Container.StartAsync("-v", $"{volume.Name}:/data", name))
        {
            Assert.Equal("+OK", await first.SendAsync("SET visits 41"));
            Assert.Contains("No password is set", await first.WaitForLogAsync(Ready));
            using var http = new HttpClient();
            Assert.Contains("<title>ShardStore", await http.GetStringAsync(first.Dashboard));
            await DockerCli.RunAsync("kill", first.Id);
        }

        // The same volume under another host name and address.
        await using var store = await Container.StartAsync(
            "-v", $"{volume.Name}:/data", "--network", network.Name, "--hostname", "store", name);
        Safety.Equal(":42", await store.SendAsync("INCR visits"), "the key visits");

        await using var second = await Container.StartAsync(
            "--network", network.Name, "--hostname", "n2", "-e", "SHARDSTORE_ID=n2",
            "-e", "SHARDSTORE_JOIN_EXISTING=store:8001", name, "redis-server");
        Safety.Equal(":43", await second.SendAsync("INCR visits"), "the key visits");
        Assert.Contains("n2", await DockerCli.RunAsync("exec", store.Id, "shardstore", "ctl", "nodes"));
        await DockerCli.RunAsync("stop", second.Id);
        Assert.Equal("0", await DockerCli.RunAsync("wait", second.Id));
    }

    [DockerFact]
    public async Task The_password_of_each_start_applies_and_a_failed_first_start_leaves_the_volume_usable()
    {
        var name = await image.NameAsync();
        await using var volume = await ScratchObject.CreateAsync("volume");
        string[] run = ["-v", $"{volume.Name}:/data"];
        var failed = await RunToExitAsync([.. run, "-e", "SHARDSTORE_STANDALONE_LISTEN=127.0.0.1:8001", name]);
        failed.AssertRefused(1, "cannot listen on", ":8001");

        await using (var first = await Container.StartAsync([.. run, name, "--requirepass", "@öld", "--save", ""]))
        {
            Assert.StartsWith("-NOAUTH", await first.SendAsync("INCR visits"));
            Assert.Equal(":1", await first.SendAsync("AUTH @öld", "INCR visits"));
            var log = await first.WaitForLogAsync(Ready);
            Assert.Contains("--save has no effect", log);
            Assert.DoesNotContain("password", log);
            (await RunToExitAsync([.. run, name])).AssertRefused(1, "/data", "in use");
        }

        // Aspire's Redis resource starts its server through a shell.
        await using var second = await Container.StartAsync(
            [.. run, "--entrypoint", "/bin/sh", name, "-c", "redis-server --requirepass new --save 60 1"]);
        Assert.StartsWith("-WRONGPASS", await second.SendAsync("AUTH @öld"));
        Safety.Equal(":2", await second.SendAsync("AUTH new", "INCR visits"), "the key visits");
    }

    [DockerFact]
    public async Task A_configured_node_opens_no_standalone_port_and_its_directory_needs_its_settings()
    {
        var name = await image.NameAsync();
        await using var volume = await ScratchObject.CreateAsync("volume");
        string[] run = ["-v", $"{volume.Name}:/data"];
        await using (var node = await Container.StartAsync([.. run, "-e", "SHARDSTORE_ID=n1", name]))
        {
            await node.WaitForLogAsync("Serving clients on 0.0.0.0:7001");
            Assert.Contains("refused", (await DockerCli.TryAsync("exec", node.Id, "redis-cli", "PING")).Errors);
        }
        (await RunToExitAsync([.. run, name])).AssertRefused(1, "/data", "n1");
        (await RunToExitAsync(name, "/etc/redis.conf")).AssertRefused(2, "/etc/redis.conf", "--port");
    }

    /// <summary>The times include the docker command. Every other start has a volume whose node was killed.</summary>
    [DockerFact(IsSoak = true)]
    public async Task It_serves_its_first_write_within_three_seconds_and_stops_within_two()
    {
        var name = await image.NameAsync();
        List<double> fresh = [], recovered = [], stops = [];
        for (var round = 0; round < 10; round++)
        {
            await using var volume = await ScratchObject.CreateAsync("volume");
            var time = Stopwatch.StartNew();
            await using (var first = await Container.StartAsync("-v", $"{volume.Name}:/data", name))
            {
                Assert.Equal(":1", await first.SendAsync("INCR visits"));
                fresh.Add(time.Elapsed.TotalSeconds);
                await DockerCli.RunAsync("kill", first.Id);
            }
            time.Restart();
            await using var second = await Container.StartAsync("-v", $"{volume.Name}:/data", name);
            Safety.Equal(":2", await second.SendAsync("INCR visits"), "the key visits");
            recovered.Add(time.Elapsed.TotalSeconds);
            time.Restart();
            await DockerCli.RunAsync("stop", second.Id);
            stops.Add(time.Elapsed.TotalSeconds);
            Assert.Equal("0", await DockerCli.RunAsync("wait", second.Id));
        }
        new Figures(output).Write($"first write {Range(fresh)}, after a kill {Range(recovered)}, stop {Range(stops)}");
        Assert.InRange(fresh.Max(), 0, 3);
        Assert.InRange(recovered.Max(), 0, 3);
        Assert.InRange(stops.Max(), 0, 2);

        static string Range(List<double> seconds) => $"{seconds.Min():0.00} to {seconds.Max():0.00} s";
    }

    /// <summary>Without a network, Docker adds no warnings of its own to the output.</summary>
    private static Task<ToolResult> RunToExitAsync(params string[] arguments) =>
        DockerCli.TryAsync(["run", "--rm", "--network", "none", .. arguments]);
}
