using System.Runtime.CompilerServices;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Network.Sockets;
using ShardStore.Node.Shards.Routing;
using ShardStore.Node.Shards.Tenants;

namespace ShardStore.Node.Interfaces.Server.Admission;

/// <summary>Holds the admission of each loop, and the budgets of the tenants, which the loops share. Thread-safe.
/// </summary>
internal sealed class NodeAdmission(RespServerOptions options, IClusterView cluster)
{
    private const long UpdateMicros = 50_000;
    private const double RelativeWeightMax = 8;

    /// <summary>A tenant that uses less has only light clients, or only checks the health of the nodes.</summary>
    private const double ActiveUnitsPerSecond = 4 * FairScheduler.LightUnits;

    private readonly LoopAdmission?[] _loops = new LoopAdmission?[NodeOptions.LoopsMax];
    private readonly ConditionalWeakTable<Tenant, TenantBudget> _budgets = [];
    private long _nextUpdateMicros;

    public BulkWatch Watch { get; } = new();

    public TenantDirectory Tenants => options.Tenants.Directory;

    public LoopAdmission Of(IEventLoop loop)
    {
        lock (_loops)
            return _loops[loop.Index] ??= new LoopAdmission(this, loop, options);
    }

    /// <summary>Returns the tenant's budget, with its current rules and shares.</summary>
    public TenantBudget Refresh(Tenant tenant)
    {
        var (budget, rules) = (_budgets.GetOrCreateValue(tenant), tenant.Rules);
        tenant.ReadDebt ??= () => budget.DebtAt(options.Clock.MonotonicMicros);
        budget.Set(rules, RateShare.Of(rules, tenant.Totals, cluster.Map.Nodes.Length));
        if (!Tenants.HasTenants)
            budget.RelativeWeight = 1;
        return budget;
    }

    /// <summary>Must be called before the loops start.</summary>
    public void Connect(MetadataAccess node)
    {
        Watch.Connect(node);
        node.Host.Ticked += UpdateShares;
    }

    private void UpdateShares(long nowMicros)
    {
        if (nowMicros < _nextUpdateMicros || Tenants is not { HasTenants: true, All: var tenants })
            return;
        _nextUpdateMicros = nowMicros + UpdateMicros;
        // A tenant gets its share of a long queue only if its own pipelines are as deep.
        if (tenants.Count(static tenant => tenant.Totals.Cluster.Served > ActiveUnitsPerSecond) > 1)
            Watch.OnLightClient(nowMicros);
        var units = tenants.Sum(static tenant => tenant.Totals.Cluster.Served);
        var weighted = tenants.Sum(static tenant => tenant.Totals.Cluster.Served * tenant.Rules.Weight);
        foreach (var tenant in tenants)
        {
            var relative = units > 0 ? tenant.Rules.Weight * units / weighted : 1;
            Refresh(tenant).RelativeWeight = Math.Clamp(relative, 1 / RelativeWeightMax, RelativeWeightMax);
        }
    }
}
