namespace ShardStore.Balancer.Capacity;

/// <summary>Does for the days of a plan what <see cref="TenantCorrections"/> does for a forecast: it replaces each
/// tenant's served work, which the shards' history contains, by its demand under the policy's profiles and maximum.
/// </summary>
internal sealed class TenantProjection
{
    private readonly List<(TenantPast Tenant, double[] Ops)> _corrections = [];

    public TenantProjection(CapacityInput input, BalancingPolicy policy)
    {
        var known = input.Tenants
            .Where(tenant => tenant.Served.Any(float.IsFinite) && tenant.Demand.Any(float.IsFinite)).ToArray();
        var opsPerUnit = OpsPerUnit(input, known);
        foreach (var tenant in known)
        {
            if (policy.AllTenants().FirstOrDefault(rules => rules.Name == tenant.Name) is not { } rules)
                continue;
            var ceiling = rules.UnitsMax > 0 ? rules.UnitsMax : double.PositiveInfinity;
            var demand = Ahead(tenant.Demand, KnownUsage.OfTenant(policy.Profiles, tenant.Name));
            var served = Ahead(tenant.Served, usage: null);
            _corrections.Add((
                tenant, [.. demand.Zip(served, (wanted, usual) => opsPerUnit * (Math.Min(wanted, ceiling) - usual))]));
        }

        double[] Ahead(float[] units, KnownUsage? usage) =>
            DemandProjection.Ahead(input, Array.ConvertAll(units, value => (double)value), usage);
    }

    /// <summary>Changes the coming requests of a shard by its part of the corrections.</summary>
    public void Correct(ShardId shard, double[] ops)
    {
        foreach (var (tenant, correction) in _corrections)
        {
            var share = tenant.Shares.GetValueOrDefault(shard);
            for (var step = 0; step < ops.Length; step++)
                ops[step] = Math.Max(0, ops[step] + (share * correction[step]));
        }
    }

    /// <summary>Over those steps of the last day in which tenants were measured.</summary>
    private static double OpsPerUnit(CapacityInput input, TenantPast[] tenants)
    {
        var (ops, units) = (0.0, 0.0);
        for (var step = Math.Max(0, input.HistorySteps - input.DaySteps); step < input.HistorySteps; step++)
        {
            var served = tenants.Sum(tenant => float.IsFinite(tenant.Served[step]) ? tenant.Served[step] : 0);
            if (served > 0)
                (ops, units) = (ops + input.History.Values.Sum(history => history[step]), units + served);
        }
        return units > 0 ? ops / units : 0;
    }
}
