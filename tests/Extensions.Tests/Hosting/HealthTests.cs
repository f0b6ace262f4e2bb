using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using ShardStore.Extensions.Tests.Support;
using ShardStore.Tests;

namespace ShardStore.Extensions.Tests.Hosting;

[Collection(SharedClusterCollection.Name)]
public sealed class HealthTests(SharedCluster cluster)
{
    [Fact]
    public async Task An_application_is_as_healthy_as_each_of_its_clusters()
    {
        var logs = new CollectedLogs();
        await using var services = new ServiceCollection()
            .AddLogging(logging => logging.AddProvider(logs))
            .AddShardStore(cluster.Configure)
            .AddKeyedShardStore("away", options =>
            {
                options.Endpoints = [$"127.0.0.1:{Ports.Free(1)[0]}"];
                options.Deadline = TimeSpan.FromSeconds(5);
            })
            .AddHealthChecks().AddShardStore().AddKeyedShardStore("away", HealthStatus.Degraded).Services
            .BuildServiceProvider();
        var report = await services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        Assert.Equal(HealthStatus.Healthy, report.Entries["shardstore"].Status);
        Assert.Equal(HealthStatus.Degraded, report.Entries["away"].Status);
        Assert.StartsWith("32 of 32 reads across the cluster failed", report.Entries["away"].Description);
        Assert.Contains("Connection refused", report.Entries["away"].Description);
        Assert.Contains(logs.Lines, line => line.StartsWith("Information: Connected to 127.0.0.1:"));
        Assert.Single(logs.Lines, line => line.StartsWith("Warning: Cannot connect to 127.0.0.1:"));
    }
}
