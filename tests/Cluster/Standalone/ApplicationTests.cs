using ShardStore.Cluster.Tests.Support;
using ShardStore.Cluster.Tests.Surroundings;

namespace ShardStore.Cluster.Tests.Standalone;

/// <summary>Debian's packages, unmodified and behind HAProxy, while the leader of the first shard is killed.</summary>
public sealed class ApplicationTests
{
    private const string Packages = "/usr/lib/python3/dist-packages/";
    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(3);

    [LongToolFact(HaproxyProcess.Program, Packages + "django_redis/cache.py", "/usr/bin/redis-cli")]
    public Task Plain_clients_and_Django_use_many_shards() => RunAsync(shards: 48, "redis-cli", "redis-py", "django");

    [LongToolFact(HaproxyProcess.Program, Packages + "celery/app/base.py", Packages + "rq/job.py", "/usr/bin/sidekiq")]
    public Task Job_queues_lose_no_acknowledged_job() => RunAsync(shards: 1, "celery", "rq", "sidekiq");

    private static async Task RunAsync(int shards, params string[] applications)
    {
        var agents = Ports.Free(3);
        await using var cluster = await ClusterProcess.StartAsync(new ClusterShape
        {
            Shards = shards,
            HasStandalonePorts = true,
            More = shards > 1 ? ["--split-transactions", "yes"] : [],
            MoreOf = node => ["--agent-listen", $"127.0.0.1:{agents[node]}"],
        });
        await using var proxy = await HaproxyProcess.StartAsync(cluster.StandalonePorts, agents);
        await proxy.WaitAsync(cluster.StandalonePorts[0], node => node.HasAnswered);
        var script = Path.Combine(AppContext.BaseDirectory, "Standalone", "applications.py");
        var running = Array.ConvertAll(applications, name => cluster.Own(ToolProcess.Start(
            "/usr/bin/env", $"REDIS_URL=redis://127.0.0.1:{proxy.Port}", "/usr/bin/python3", script, name)));
        await Task.WhenAll(running.Select(application => application.WaitForLineAsync("ready", s_patience)));

        using var api = new AdminApi(cluster.AdminPorts);
        await cluster.KillAsync((await api.ShardAsync(1)).Leader![1] - '1');
        Array.ForEach(running, application => application.CloseInput());

        foreach (var result in await Task.WhenAll(running.Select(application => application.WaitAsync(s_patience))))
            Assert.Contains("none lost", result.Checked());
    }
}
