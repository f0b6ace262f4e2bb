using ShardStore.Balancer;

namespace ShardStore.Node.Shards.Tenants;

/// <summary>A tenant as one node knows it. The object stays the same for as long as the policy lists the name, so a
/// request may keep it across a change of the policy. Any thread may read it.</summary>
public sealed class Tenant
{
    private readonly TenantMeter?[] _meters = new TenantMeter?[NodeOptions.LoopsMax];

    internal Tenant(int index, TenantRules rules) => (Index, Id, Rules) = (index, TenantRules.IdOf(rules.Name), rules);

    /// <summary>Its place in this node's tables, below <see cref="TenantDirectory.Capacity"/>. The default tenant has
    /// 0. Other nodes use other places, and a new tenant may get the place of one that was removed.</summary>
    public int Index { get; }

    /// <summary>The same on all nodes. The default tenant has 0.</summary>
    public int Id { get; }

    public string Name => Rules.Name;

    public TenantRules Rules { get => Volatile.Read(ref field); internal set => Volatile.Write(ref field, value); }

    /// <summary>What the controller reported last. It stays while the controller is unreachable.</summary>
    public TenantTotals Totals
    {
        get => Volatile.Read(ref field);
        internal set => Volatile.Write(ref field, value);
    } = TenantTotals.Unknown;

    /// <summary>Returns the units that this node has served ahead of the tenant's maximum rate.</summary>
    internal Func<long>? ReadDebt { get; set; }

    internal IEnumerable<TenantMeter> Meters => _meters.OfType<TenantMeter>();

    /// <summary>Only on that loop.</summary>
    public TenantMeter MeterOf(int loop) => _meters[loop] ??= new TenantMeter();
}

/// <summary>A tenant's use of the whole cluster.</summary>
/// <param name="Cluster">Of all nodes together.</param>
/// <param name="Own">This node's part of it.</param>
/// <param name="StoredBytes">One replica of its databases.</param>
/// <param name="Nodes">The nodes whose reports are included, or 0 before the controller's first reply.</param>
public sealed record TenantTotals(TenantRates Cluster, TenantRates Own, long StoredBytes, int Nodes)
{
    public static readonly TenantTotals Unknown = new(default, default, 0, 0);

    /// <summary>With four reports per second, demand is remembered for a few seconds.</summary>
    private const double KeptPart = 0.9;

    /// <summary>Decaying sums of the demand, whose ratio outlasts the pauses of the clients.</summary>
    internal (double Own, double Cluster) RecentDemand { get; private init; }

    internal TenantTotals After(TenantTotals earlier) => this with
    {
        RecentDemand = (
            Own.Demand + (KeptPart * earlier.RecentDemand.Own),
            Cluster.Demand + (KeptPart * earlier.RecentDemand.Cluster)),
    };
}

/// <summary>What the clients of a tenant have done recently, per second.</summary>
/// <param name="Served">In units.</param>
/// <param name="Deferred">An estimate of the units that the clients would also have sent without delays.</param>
/// <param name="Refused">In units.</param>
/// <param name="DelaySeconds">The sum of all deliberate delays.</param>
/// <param name="MicrosP99">The latency on the slowest node. It is not a rate.</param>
public readonly record struct TenantRates(
    float Served, float Deferred, float Refused, float DelaySeconds, float MicrosP99)
{
    public float Demand => Served + Deferred + Refused;

    public static TenantRates Mean(IReadOnlyList<TenantRates> samples)
    {
        var (sum, count) = (samples.Aggregate((one, other) => one.Plus(other)), samples.Count);
        return new(
            sum.Served / count, sum.Deferred / count, sum.Refused / count, sum.DelaySeconds / count, sum.MicrosP99);
    }

    public TenantRates Plus(TenantRates other) => new(
        Served + other.Served, Deferred + other.Deferred, Refused + other.Refused, DelaySeconds + other.DelaySeconds,
        Math.Max(MicrosP99, other.MicrosP99));
}
