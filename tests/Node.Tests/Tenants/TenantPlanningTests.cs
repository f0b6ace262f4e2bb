using System.Globalization;
using ShardStore.Balancer;
using ShardStore.Balancer.Scaling;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Node.Tests.Admin;
using ShardStore.Tests;

namespace ShardStore.Node.Tests.Tenants;

/// <summary>The controller's path from the tenants' reports to forecasts, the cluster's size and alerts, in virtual
/// time. There are four nodes, each with room for 1,440 requests per second, and a request costs two units.</summary>
[Trait("Category", Categories.Slow)]
public sealed class TenantPlanningTests
{
    private const float CoresPerOp = 0.001f;
    private const double OpsPerNode = 1440;
    private const int UnitsPerOp = 2;

    private readonly TestCluster _cluster = new();
    private (float Shop, float Others, float Deferred) _ops = (1000, 2000, 0);
    private (long Now, long PerSecond) _bytes;
    private int? _shopShard;

    public TenantPlanningTests() => _cluster.WallMs += 60_000 - (_cluster.WallMs % 60_000);

    private ScaleOutlook Scaling => _cluster.Round!.Scaling!;

    [Fact]
    public void Nodes_are_added_before_an_announced_peak_and_only_for_that_tenant()
    {
        var saleMs = _cluster.WallMs + (40 * 60_000);
        SetPolicy(profiles: Sale(saleMs));
        Run(minutes: 20);
        Assert.InRange(Scaling.Target.Nodes, 3, 4);
        var peak = Scaling.Schedule.MaxBy(period => period.Target.Nodes);
        Assert.Equal(((5 * 1000) + 2000) / OpsPerNode, peak.Target.Load, tolerance: 0.2);
        Assert.InRange(peak.Target.Nodes, 5, 7);
        Assert.InRange(Scaling.AtMs + (1000 * (peak.StartSeconds + Scaling.Input.LeadSeconds)), saleMs, saleMs + 60e3);

        Run(minutes: 15);
        Assert.InRange(Scaling.Target.Nodes, 5, 7);

        // The peak has come, and is now in the history of the shards too.
        Run(minutes: 5, rounds: 0);
        _ops.Shop *= 5;
        Run(minutes: 5);
        Assert.Equal(7000 / OpsPerNode, Scaling.Input.Demand.Forecast.At(2, 0.5), tolerance: 0.5);
    }

    [Fact]
    public void A_profile_changes_only_the_shards_that_its_tenant_uses()
    {
        _shopShard = 3;
        SetPolicy(profiles: Sale(_cluster.WallMs + (30 * 60_000)));
        Run(minutes: 20);
        Assert.Equal(250 + 1000, _cluster.Round!.ForecastOf(3)!.At(5, 0.5), tolerance: 10);
        Assert.Equal(250 + 5000, _cluster.Round.ForecastOf(3)!.At(15, 0.5), tolerance: 50);
        Assert.Equal(250, _cluster.Round.ForecastOf(4)!.At(15, 0.5), tolerance: 1);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(20)]
    public void A_short_sale_has_its_own_start_and_height_also_without_history(int minutes)
    {
        _shopShard = 3;
        var saleMs = _cluster.WallMs + ((minutes + 5) * 60_000) + 30_000;
        SetPolicy(profiles: Sale(saleMs, minutes: 1));
        Run(minutes, rounds: 40);
        var round = _cluster.Round!;
        var outlook = round.Decision.Outlooks.Single(one => one.Node.Value == _cluster.State.Shards[3].LeaderNode);
        Assert.InRange(outlook.BreachMsP50!.Value, saleMs - 1, saleMs + 1);
        Assert.Equal(250 + 5000, round.ForecastOf(3)!.MedianPieces().Max(piece => piece.Median), tolerance: 300);
        Assert.InRange(outlook.Median[^1], 0, outlook.Threshold);
        Assert.Equal(saleMs, round.Tenants[0].Peak!.Value.AtMs);
        Assert.Equal(5 * UnitsPerOp * 1000, round.Tenants[0].Peak!.Value.Units, tolerance: 100);
    }

    [Fact]
    public async Task A_peak_above_the_maximum_raises_an_alert_and_adds_no_nodes()
    {
        SetPolicy(""", "unitsMax": 3000""", Sale(_cluster.WallMs + (30 * 60_000)));
        Run(minutes: 20);
        Assert.Equal((1500 + 2000) / OpsPerNode, Scaling.Input.Demand.Forecast.At(15, 0.5), tolerance: 0.1);
        Assert.All(Scaling.Schedule, period => Assert.InRange(period.Target.Nodes, 3, 4));
        var alert = Assert.Single(await AlertsAsync());
        Assert.Equal(("tenantRateForecast", "shop", 3000.0), (alert.Kind, alert.Tenant, alert.Limit));
    }

    [Fact]
    public void The_size_covers_a_reservation_that_is_not_used()
    {
        SetPolicy(""", "reservedUnits": 14000""");
        Run(minutes: 3);
        Assert.Equal((7000 + 2000) / OpsPerNode, Scaling.Input.Demand.Now, tolerance: 0.2);
        Assert.InRange(Scaling.Target.Nodes, 7, 8);
        Assert.EndsWith("including the reservations of tenants", Scaling.Target.Reason);
    }

    [Fact]
    public void A_reservation_that_is_in_use_never_counts_twice()
    {
        Run(minutes: 2);
        SetPolicy(""", "reservedUnits": 2000""");
        for (var second = 0; second < 5; second++)
        {
            _cluster.Decide();
            Assert.Equal(3000 / OpsPerNode, Scaling.Input.Demand.Now, tolerance: 0.1);
            Assert.Equal(3000 / OpsPerNode, Scaling.Input.Demand.Forecast.At(1, 0.5), tolerance: 0.1);
            Serve();
        }
    }

    [Theory]
    [InlineData(0, 2000, 4, ScaleCause.Throttled)]
    [InlineData(1000, 1500, 3, ScaleCause.Placement)]
    public void Delayed_demand_counts_up_to_the_maximum_and_keeps_the_nodes(
        int unitsMax, double plannedOps, int nodes, ScaleCause cause)
    {
        _ops = (500, 1000, 500);
        SetPolicy($""", "unitsMax": {unitsMax}""");
        Run(minutes: 10);
        Assert.Equal(2000, _cluster.Round!.Tenants[0].Demand!.Forecast.At(1, 0.5), tolerance: 5);
        Assert.Equal(plannedOps / OpsPerNode, Scaling.Input.Demand.Forecast.At(1, 0.5), tolerance: 0.05);
        Assert.Equal((nodes, cause), (Scaling.Target.Nodes, Scaling.Target.Cause));
    }

    [Fact]
    public async Task An_alert_fires_before_the_storage_quota_is_reached_but_not_after_an_import()
    {
        SetPolicy(""", "databases": [1], "bytesMax": 10000000""");
        Run(minutes: 2, rounds: 0);
        _bytes = (8_000_000, 0);
        Run(minutes: 1);
        Assert.Empty(await AlertsAsync());

        _bytes.PerSecond = 2000;
        Run(minutes: 3);
        Assert.Equal("tenantStorageForecast", Assert.Single(await AlertsAsync()).Kind);
        var fullMs = _cluster.WallMs + (1000.0 * (10_000_000 - _bytes.Now) / _bytes.PerSecond);
        Assert.Equal(fullMs, _cluster.Round!.Tenants[0].BytesMaxAtMs!.Value, tolerance: 300_000);

        _bytes.Now = 10_000_000;
        Run(minutes: 0);
        Assert.Equal("tenantStorageFull", Assert.Single(await AlertsAsync()).Kind);
    }

    [Fact]
    public async Task Why_names_the_tenants_of_a_shard()
    {
        _shopShard = 3;
        SetPolicy(""", "weight": 4""");
        Run(minutes: 1);
        await using var bench = await AdminBench.StartAsync(_cluster.SourceOf(1));
        Assert.Contains(
            "It serves the tenants shop (80 %, weight 4) and default (20 %, weight 1), which gives it a weight of 1.7.",
            (await bench.GetAsync("/api/v1/why/3", AdminJson.Default.WhyView)).Sentences);
        Assert.Contains("tenants are default, shop", (await bench.TextAsync("/api/v1/tenants/shoe")).Text);
    }

    /// <summary>The manual states these bounds.</summary>
    [Fact]
    public async Task The_history_the_metrics_and_a_round_are_bounded_with_the_most_tenants()
    {
        string[] names = [.. Enumerable.Range(0, TenantChecks.TenantsMax).Select(i => $"customer-{i}")];
        var tenants = names.Select((name, i) => new TenantRules { Name = name, Users = [name], UnitsMax = 50 })
            .Select((rules, i) => i < 50 ? rules with { Databases = [i], BytesMax = 1000 } : rules);
        var json = PolicyDocument.Write(new BalancingPolicy { Tenants = [.. tenants] });
        Assert.InRange(json.Length, 0, 64 * 1024);
        _cluster.Apply(new SetPolicy(json));
        foreach (var name in names.Append("default"))
            _cluster.Tenants.Report(name, served: 10, deferred: 5, bytes: 100);
        Run(minutes: 2, rounds: 1);
        var allocated = GC.GetAllocatedBytesForCurrentThread();
        _cluster.Decide();
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - allocated, 0, 16 << 20);
        Assert.InRange(_cluster.Loads.Keys().Count(key => key.Kind == SeriesKind.Tenant), 3 * 257, 4 * 257);
        Assert.InRange(_cluster.Loads.TakeBatches(_cluster.WallMs).Max(batch => batch.Length), 0, 6 * 1024);
        await using var bench = await AdminBench.StartAsync(_cluster.SourceOf(1));
        var samples = (await bench.TextAsync("/metrics")).Text.Split('\n').Count(line => line.Contains("{tenant="));
        Assert.InRange(samples, 7 * 256, 2000);
    }

    private static string Sale(long startMs, int minutes = 20) => string.Create(CultureInfo.InvariantCulture, $$"""
        { "tenant": "shop", "events": [{ "name": "sale", "minutes": {{minutes}}, "factor": 5,
          "start": "{{DateTimeOffset.FromUnixTimeMilliseconds(startMs):s}}Z" }] }
        """);

    private void SetPolicy(string rules = "", string profiles = "") => Assert.True(_cluster.Apply(new SetPolicy($$"""
        { "format": 1, "learning": "off", "scaling": { "mode": "automatic", "maxNodes": 20 },
          "tenants": [{ "name": "shop", "users": ["web"] {{rules}} }], "profiles": [{{profiles}}] }
        """)).Ok);

    private async Task<AlertView[]> AlertsAsync()
    {
        await using var bench = await AdminBench.StartAsync(_cluster.SourceOf(1));
        var alerts = await bench.GetAsync("/api/v1/alerts", AdminJson.Default.IReadOnlyListAlertView);
        return [.. alerts.Where(alert => alert.Tenant is not null)];
    }

    private void Run(int minutes, int rounds = 10)
    {
        for (var second = 0; second < (60 * minutes) + rounds; second++)
        {
            Serve();
            if (second >= 60 * minutes)
                _cluster.Decide();
        }
    }

    private void Serve()
    {
        _bytes.Now += _bytes.PerSecond;
        _cluster.Tenants.Report("shop", UnitsPerOp * _ops.Shop, UnitsPerOp * _ops.Deferred, _bytes.Now);
        _cluster.Tenants.Report("default", UnitsPerOp * _ops.Others);
        if (_shopShard is { } only && _cluster.Tenants.Shards.Count == 0)
            _cluster.Tenants.Shards.Add(new(only, TenantRules.IdOf("shop"), UnitsPerOp * _ops.Shop));
        _cluster.PassSecond(shard => (_ops.Others / TestCluster.Shards)
            + (_shopShard is null ? _ops.Shop / TestCluster.Shards : _shopShard == shard ? _ops.Shop : 0), CoresPerOp);
    }
}
