using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Aspire.Hosting.Testing;
using ShardStore.Tests;

namespace ShardStore.Containers.Tests;

/// <summary>The sample in samples/Aspire, run by Aspire's orchestrator.</summary>
[Collection(TestImageCollection.Name)]
[Trait("Category", Categories.Processes)]
public sealed class AspireTests(TestImage image)
{
    private static readonly TimeSpan s_deadline = TimeSpan.FromMinutes(3);

    [DockerFact]
    public Task Both_clients_connect_and_nothing_remains() => RunAsync(nodes: 1, runs: 1);

    [DockerFact(IsSoak = true)]
    public Task The_second_run_of_one_node_reads_the_key_of_the_first() => RunAsync(nodes: 1, runs: 2);

    [DockerFact(IsSoak = true)]
    public Task The_second_run_of_a_cluster_reads_the_key_of_the_first() => RunAsync(nodes: 3, runs: 2);

    private async Task RunAsync(int nodes, int runs)
    {
        var volume = $"shardstore-test-{Guid.NewGuid():N}";
        try
        {
            for (var run = 1; run <= runs; run++)
            {
                var visits = string.Join(' ', await VisitAsync(nodes, volume));
                Safety.Equal($"{(2 * run) - 1} {2 * run}", visits, "the key visits");
            }
            Assert.Equal(nodes, (await VolumesAsync()).Length);
            await Waiting.UntilAsync(
                async () => (await LeftoversAsync()).Length == 0, Container.Deadline, () => "nothing is left running");
        }
        finally
        {
            await DockerCli.TryAsync(["volume", "rm", .. await VolumesAsync()]);
        }

        async Task<string[]> VolumesAsync() =>
            (await DockerCli.RunAsync("volume", "ls", "-q", "-f", $"name={volume}")).Split('\n');
    }

    /// <summary>Runs the application with a new password, and counts one visit with each client.</summary>
    private async Task<string[]> VisitAsync(int nodes, string volume)
    {
        using var limit = new CancellationTokenSource(s_deadline);
        await using var metrics = await MetricsReceiver.StartAsync();
        // The tunnel from containers to the host needs an image from a registry.
        await using var builder = await DistributedApplicationTestingBuilder.CreateAsync<Projects.AppHost>(
            ["ASPIRE_ENABLE_CONTAINER_TUNNEL=false", $"Parameters:store-password={Guid.NewGuid():N}"], limit.Token);
        builder.Configuration["ASPIRE_DASHBOARD_OTLP_ENDPOINT_URL"] = metrics.Url;
        builder.CreateResourceBuilder<ShardStoreResource>("store")
            .WithNodes(nodes).WithDataVolume(volume).WithImage(await image.NameAsync())
            .ConfigureNodes(node => node.WithEnvironment("OTEL_METRIC_EXPORT_INTERVAL", "1000"));
        await using var app = await builder.BuildAsync(limit.Token);
        await app.StartAsync(limit.Token);
        await app.ResourceNotifications.WaitForResourceHealthyAsync("web", limit.Token);

        using var web = app.CreateHttpClient("web");
        string[] visits =
            [await web.GetStringAsync("/redis", limit.Token), await web.GetStringAsync("/shardstore", limit.Token)];

        var store = await app.ResourceNotifications.WaitForResourceHealthyAsync("store", limit.Token);
        var link = Assert.Single(store.Snapshot.Urls, url => url.DisplayProperties.DisplayName == "Dashboard");
        using var http = new HttpClient();
        Assert.Contains("<title>ShardStore", await http.GetStringAsync(link.Url, limit.Token));
        await metrics.WaitForAsync("shardstore_node_up", $"n{nodes}");
        Assert.Contains(await LeftoversAsync(), line => line.Contains("dcp", StringComparison.Ordinal));
        return visits;
    }

    /// <summary>Containers of the image, and the processes of the sample and of this run's orchestrator.</summary>
    private async Task<string[]> LeftoversAsync()
    {
        var containers = await DockerCli.RunAsync("ps", "-aq", "-f", $"ancestor={await image.NameAsync()}");
        var sample = Path.Combine(DocPages.Root, "samples");
        var processes = Directory.GetDirectories("/proc").Select(CommandOf).Where(command =>
            command.Contains(sample, StringComparison.Ordinal)
            || command.Contains($"--monitor {Environment.ProcessId} ", StringComparison.Ordinal));
        return [.. containers.Split('\n', StringSplitOptions.RemoveEmptyEntries), .. processes];
    }

    private static string CommandOf(string process)
    {
        try
        {
            return File.ReadAllText(Path.Combine(process, "cmdline")).Replace('\0', ' ');
        }
        catch (IOException)
        {
            // It is not a process, or has just exited.
            return "";
        }
    }
}
