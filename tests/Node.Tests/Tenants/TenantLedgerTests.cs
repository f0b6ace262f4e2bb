using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Shards.Routing;
using ShardStore.Node.Shards.Tenants;
using ShardStore.Node.Tests.Admin;

namespace ShardStore.Node.Tests.Tenants;

/// <summary>The path from a loop's meter to the totals of the cluster.</summary>
public sealed class TenantLedgerTests
{
    private static readonly TenantRules s_shop = new() { Name = "shop", Users = ["wéb"], Databases = [3] };

    private readonly ShardMap _map = new TestCluster().ViewOf(1).Map;
    private readonly TenantRegistry _registry = new();
    private readonly TenantLedger _ledger = new(startMicros: 0);

    public TenantLedgerTests() => _registry.Update([s_shop]);

    private Tenant Shop => _registry.Directory.OfDatabase(3);

    [Fact]
    public void A_tenant_keeps_its_identity_when_the_policy_changes()
    {
        var shop = Shop;
        _registry.Update([new() { Name = "new", Users = ["a"] }, s_shop with { Weight = 2 }]);
        Assert.Same(shop, _registry.Directory.OfUser("w\u00c3\u00a9b"));
        Assert.Equal([0, 2, 1], _registry.Directory.All.Select(tenant => tenant.Index));
        Assert.Equal((2, "default"), (shop.Rules.Weight, _registry.Directory.OfUser("other").Name));
        Assert.Equal(Storage.Databases.CountMax, TenantChecks.DatabasesMax);
    }

    [Fact]
    public void Delayed_work_raises_the_demand_by_how_long_it_waited()
    {
        var sampler = new TenantSampler(Shop, startMicros: 0);
        for (var shard = 1; shard <= 100; shard++)
            Shop.MeterOf(shard % 2).AddServed(shard, 10);
        Shop.MeterOf(0).AddDelayed(units: 400, micros: 500_000);
        Shop.MeterOf(1).AddRefused(50);
        Assert.Equal(1000 + 200 + 50, sampler.TakeRates(1_000_000).Demand);
        Assert.Equal(default, sampler.TakeRates(2_000_000));
        var shards = sampler.CloseWindow(2_000_000);
        Assert.Equal((TenantSampler.ShardsMax + 1, 500), (shards.Length, shards.Sum(part => part.Units)));
    }

    [Fact]
    public void A_change_of_the_leader_neither_loses_nor_doubles_bytes_and_a_silent_node_has_no_demand()
    {
        Report(node: 1, atMicros: 0, shards: [1, 2, 3, 4]);
        Assert.False(_ledger.HasHeardEnough(_map, 0));
        Report(node: 2, atMicros: 0, shards: [4, 5, 6, 7, 8]);
        Assert.Equal((800, 20, 2), Totals(0));
        Report(node: 2, atMicros: 3_000_000, shards: [5]);
        Assert.Equal((800, 10, 1), Totals(3_000_000));
    }

    [Fact]
    public void A_new_controller_keeps_the_last_size_until_every_shard_is_reported()
    {
        Shop.Totals = TenantTotals.Unknown with { StoredBytes = 5000 };
        Report(node: 1, atMicros: 0, shards: [1, 2, 3, 4, 5, 6, 7]);
        Assert.Equal(5000, Totals(0).Bytes);
        Report(node: 2, atMicros: 0, shards: [8]);
        Assert.Equal(800, Totals(0).Bytes);
    }

    private void Report(int node, long atMicros, int[] shards)
    {
        var report = new TenantReport(
            node, [new(Shop.Id, new(10, 0, 0, 0, 0))], [.. shards.Select(id => new TenantBytesRow(id, Shop.Id, 100))],
            Shards: null);
        _ledger.Add(TenantReport.Question.ReadRequest(TenantReport.Question.WriteRequest(report)), atMicros);
    }

    private (long Bytes, float Demand, int Nodes) Totals(long atMicros)
    {
        var row = _ledger.Totals(_registry.Directory, _map, atMicros).Single(row => row.Tenant == Shop.Id);
        return (row.StoredBytes, row.Rates.Demand, row.Nodes);
    }
}
