using System.Diagnostics;
using System.Text;
using ShardStore.Balancer;
using ShardStore.Cli.Tools.Demo.Scaling;
using ShardStore.Cluster.Tests.Support;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;

namespace ShardStore.Cluster.Tests.Scaling;

/// <summary>A profile announces a fivefold peak of a tenant that causes a third of the load of real processes with CPU
/// limits. The requests are scripts that compute, because the cost of those does not fall with batching.</summary>
[Collection(MeasuringCollection.Name)]
[Trait("Category", Categories.Processes)]
public sealed class TenantPeakTests(ITestOutputHelper output)
{
    private const int StepSeconds = 5;
    private const double CoresPerClient = 0.022;
    private const int Factor = 5;

    private static readonly string[] s_tenants = ["shop", "reports"];
    private static readonly TimeSpan s_notice = TimeSpan.FromSeconds(14 * StepSeconds);

    private static readonly ClusterShape s_shape = new()
    {
        CapacityCores = 0.3,
        Loops = 1,
        UsesProcesses = true,
        Wrapper = ["env", "DOTNET_TieredCompilation=0"],
        More = ["--forecast-step-seconds", $"{StepSeconds}", "--election-ms", "3000"],
    };

    private readonly Stopwatch _clock = Stopwatch.StartNew();

    [SoakFact]
    public async Task Nodes_are_added_before_the_announced_peak_of_a_tenant_and_only_for_its_growth()
    {
        Assert.Null(CpuLimit.Missing());
        await using var cluster = new ElasticCluster(s_shape);
        await cluster.StartAsync();
        await AnnounceAsync(cluster, ScalingMode.Recommend, default);
        var pause = await MeasureScriptAsync(cluster.Initial) / CoresPerClient;
        using var stop = new CancellationTokenSource();
        Task[] loads = [.. s_tenants.Append("reports").SelectMany(_ => cluster.Initial.StandalonePorts,
            (tenant, port) => Task.Run(() => LoadAsync(port, tenant, pause, stop.Token)))];
        await cluster.AwaitAsync(_ => _clock.Elapsed > TimeSpan.FromSeconds(75));

        var usual = await PlanAsync(cluster);
        var ofBoth = await PlanAsync(cluster, s_tenants);
        var start = DateTimeOffset.UtcNow + s_notice;
        await AnnounceAsync(cluster, ScalingMode.Automatic, start, "shop");
        await cluster.AwaitAsync(view => view is { Nodes: > 3, Operation: null } && view.Nodes >= view.DesiredNodes);
        var early = start - DateTimeOffset.UtcNow;
        await cluster.AwaitAsync(_ => DateTimeOffset.UtcNow >= start);

        await stop.CancelAsync();
        await Task.WhenAll(loads);
        new Figures(output).Write($"tenant peak: {usual} nodes without a peak, {ofBoth} planned for both tenants, and "
            + $"{cluster.MostProcesses} started for one, which had their shards {early.TotalSeconds:0} s before it");
        Assert.Equal(3, usual);
        Assert.InRange(cluster.MostProcesses, 4, ofBoth - 1);
        Assert.InRange(early, TimeSpan.Zero, s_notice);
    }

    /// <summary>Returns the largest size in the schedule.</summary>
    private static async Task<int> PlanAsync(ElasticCluster cluster, params string[] growing)
    {
        await AnnounceAsync(cluster, ScalingMode.Recommend, DateTimeOffset.UtcNow + s_notice, growing);
        var (sinceMs, found) = (DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), default(ScalingView));
        await cluster.AwaitAsync(view => (found = view).Schedule.Count > 0 && view.UnixMs > sinceMs + 2_000);
        return found!.Schedule.Max(period => period.Nodes);
    }

    private static Task AnnounceAsync(
        ElasticCluster cluster, ScalingMode mode, DateTimeOffset start, params string[] growing)
    {
        var policy = new CompressedDay(StepSeconds, PeakOps: 0).Policy(BalancerMode.Predictive);
        return cluster.Api.SetPolicyAsync(PolicyDocument.Write(policy with
        {
            Scaling = policy.Scaling with { Mode = mode, MaxNodes = 16, MarginSeconds = 6 * StepSeconds },
            Tenants = [.. s_tenants.Select(name => new TenantRules { Name = name, Users = [name] })],
            Profiles = [.. growing.Select(name => new UsageProfile
            {
                Tenant = name,
                Events = [new() { Name = "sale", Start = $"{start.UtcDateTime:s}Z", Minutes = 5, Factor = Factor }],
            })],
        }));
    }

    /// <summary>Also creates the users. The nodes have no CPU limit yet.</summary>
    private static async Task<TimeSpan> MeasureScriptAsync(LiveCluster cluster)
    {
        using var client = await cluster.ConnectStandaloneAsync();
        foreach (var tenant in s_tenants)
            Assert.Equal("+OK", client.Call($"ACL SETUSER {tenant} on nopass ~* +@all"));
        return Enumerable.Range(0, 200).Select(key =>
        {
            var started = Stopwatch.GetTimestamp();
            Run(client, key);
            return Stopwatch.GetElapsedTime(started);
        }).Order().ElementAt(100);
    }

    private static async Task LoadAsync(int port, string user, TimeSpan pause, CancellationToken stop)
    {
        using var client = await RespClient.ConnectAsync(port);
        Assert.Equal("+OK", client.Call($"AUTH {user} any"));
        using var timer = new PeriodicTimer(pause);
        var (clock, sent) = (Stopwatch.StartNew(), 0);
        for (; !stop.IsCancellationRequested; await timer.WaitForNextTickAsync(CancellationToken.None))
        {
            while (sent * pause < clock.Elapsed && !stop.IsCancellationRequested)
                Run(client, sent++ % 1000);
        }
    }

    private static void Run(RespClient client, int key) => Assert.Equal(":1", client.Call(
        [.. "EVAL_RO"u8], [.. "for i = 1, 30000 do end return 1"u8], [.. "1"u8], Encoding.ASCII.GetBytes($"k{key}")));
}
