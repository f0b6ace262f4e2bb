using ShardStore.Balancer;
using ShardStore.Node.Shards.Tenants;

namespace ShardStore.Node.Interfaces.Server.Admission;

/// <summary>One node's part of a tenant's rates, in units per second. Every node derives its own from the same totals,
/// and keeps it while no new totals arrive.</summary>
internal readonly record struct RateShare(double ReservedUnits, double UnitsMax)
{
    /// <summary>What a node keeps of its use. The rest is divided again, so that earlier clients have no advantage.
    /// </summary>
    private const double KeptPart = 0.95;

    /// <summary>The reservation follows the demand. The maximum follows the use, and what is left of it goes to the
    /// nodes where clients wait or get errors, or else to those that they have used recently. No node gets less than an
    /// equal part, so that load which arrives there is served without the controller.</summary>
    /// <param name="rules">The rates for the whole cluster.</param>
    /// <param name="totals">The tenant's recent use.</param>
    /// <param name="nodes">The number of nodes, for as long as the totals do not have it.</param>
    public static RateShare Of(TenantRules rules, TenantTotals totals, int nodes)
    {
        var (own, all, max) = (totals.Own, totals.Cluster, rules.UnitsMax);
        var equalPart = 1.0 / Math.Max(1, totals.Nodes > 0 ? totals.Nodes : nodes);
        var reserved = rules.ReservedUnits * (all.Demand > 0 ? own.Demand / all.Demand : equalPart);
        var allUsed = Math.Min(all.Served, max);
        var ownUsed = all.Served > 0 ? allUsed * own.Served / all.Served : 0;
        var (ownExcess, allExcess) = rules.Excess == ExcessMode.Error
            ? (own.Refused, all.Refused)
            : (own.DelaySeconds, all.DelaySeconds);
        var recent = totals.RecentDemand;
        var recentPart = allExcess == 0 && recent.Cluster > 0 ? recent.Own / recent.Cluster : 0;
        var share = ownExcess > 0
            ? (KeptPart * ownUsed) + ((max - (KeptPart * allUsed)) * ownExcess / allExcess)
            : ownUsed + ((max - allUsed) * Math.Clamp(recentPart, equalPart, 1));
        return new(reserved, Math.Max(share, max * equalPart));
    }
}
