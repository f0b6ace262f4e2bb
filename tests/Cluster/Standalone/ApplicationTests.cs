using ShardStore.Cluster.Tests.Clients;
using ShardStore.Cluster.Tests.Surroundings;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Standalone;

/// <summary>Unmodified libraries on 48 shards, while a shard is split and a node is killed.</summary>
public sealed class ApplicationTests
{
    private const string Packages = OutsidePrograms.PythonPackages;
    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(3);

    [LongToolFact(HaproxyProcess.Program, Packages + "django_redis/cache.py", OutsidePrograms.RedisCli)]
    [Trait("Category", Categories.Processes)]
    public Task Plain_clients_and_Django_use_many_shards() => RunAsync("redis-cli", "redis-py", "django");

    [LongToolFact(
        HaproxyProcess.Program, Packages + "celery/app/base.py", Packages + "rq/job.py", OutsidePrograms.Sidekiq)]
    [Trait("Category", Categories.Processes)]
    public Task Job_queues_lose_no_acknowledged_job() => RunAsync("celery", "rq", "sidekiq");

    [LongToolFact(NodePackages.Node, NodePackages.Npm)]
    public async Task BullMQ_and_Keyv_need_no_hash_tag()
    {
        await NodePackages.InstallAsync();
        await using var cluster = await LiveCluster.StartAsync(new() { Shards = 48, HasStandalonePorts = true });
        using var api = new AdminApi(cluster.AdminPorts);
        var shard = await api.ShardOfAsync("bull:jobs:wait");
        var (killed, folder) = (shard.Leader![1] - '1', Path.GetDirectoryName(NodePackages.Script)!);
        var port = $"{cluster.StandalonePorts[(killed + 1) % cluster.Count]}";
        await using var cache = ToolProcess.Start(NodePackages.Node, Path.Combine(folder, "keyv.mjs"), port);
        await using var queue = ToolProcess.Start(NodePackages.Node, Path.Combine(folder, "libraries.mjs"), port);
        await Task.WhenAll(cache.WaitForLineAsync("ready", s_patience), queue.WaitForLineAsync("ready", s_patience));

        await api.ReshardAsync(new("split", [shard.Id]));
        await cluster.KillAsync(killed);
        queue.WriteLine("killed");
        cache.WriteLine("killed");

        Assert.Contains("all values were replaced", (await cache.WaitAsync(s_patience)).Checked());
        Assert.Contains("acknowledged jobs ran", (await queue.WaitAsync(s_patience)).Checked());
    }

    private static async Task RunAsync(params string[] applications)
    {
        var agents = Ports.Free(3);
        await using var cluster = await LiveCluster.StartAsync(new ClusterShape
        {
            Shards = 48,
            HasStandalonePorts = true,
            MoreOf = node => ["--agent-listen", $"127.0.0.1:{agents[node]}"],
        });
        await using var proxy = await HaproxyProcess.StartAsync(cluster.StandalonePorts, agents);
        await proxy.WaitAsync(cluster.StandalonePorts[0], node => node.HasAnswered);
        using var api = new AdminApi(cluster.AdminPorts);
        var shard = await api.ShardOfAsync("celery");
        var killed = shard.Leader![1] - '1';
        var script = Path.Combine(AppContext.BaseDirectory, "Standalone", "applications.py");
        var running = Array.ConvertAll(applications, name => cluster.Own(ToolProcess.Start(
            "env", $"REDIS_URL=redis://127.0.0.1:{proxy.Port}/{(name == "django" ? 1 : 0)}",
            OutsidePrograms.Python, script, name)));
        await Task.WhenAll(running.Select(application => application.WaitForLineAsync("ready", s_patience)));

        await api.ReshardAsync(new("split", [shard.Id]));
        await cluster.KillAsync(killed);
        Array.ForEach(running, application => application.CloseInput());

        foreach (var result in await Task.WhenAll(running.Select(application => application.WaitAsync(s_patience))))
        {
            var loss = result.Errors.Split('\n')
                .LastOrDefault(line => line.Contains("acknowledged but lost", StringComparison.Ordinal));
            Safety.Check(loss is null, $"{loss}\n{result.Errors}");
            Assert.Contains("none lost", result.Checked());
        }
    }
}
