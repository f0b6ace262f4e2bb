using ShardStore.Balancer;

namespace ShardStore.Node.Interfaces.Server.Admission;

/// <summary>What a tenant's rates allow at one moment.</summary>
/// <param name="Units">How many may start. With 0, the tenant has to wait.</param>
/// <param name="IsReserved">The tenant has used less than its reservation.</param>
/// <param name="IsExcess">Requests are to be refused.</param>
/// <param name="WaitMicros">How long it has to wait.</param>
internal readonly record struct Allowance(long Units, bool IsReserved, bool IsExcess = false, long WaitMicros = 0);

/// <summary>The token buckets for one node's share of a tenant's reserved and maximum rate. A request may start while
/// any token is left, and leaves a debt, so one of any size passes. All loops of the node share it.</summary>
internal sealed class TenantBudget
{
    /// <summary>A node may save up this much of the whole cluster's rate, whatever its share is. That bridges the time
    /// until its share has followed the load.</summary>
    private const double BurstSeconds = 0.5;

    private const double ReservedBurstSeconds = 0.1;

    // Shorter waits would wake the loop for a few requests each, and longer ones would miss a change of the share.
    private const long WaitMicrosMin = 4_000;
    private const long WaitMicrosMax = 100_000;

    private readonly Lock _gate = new();
    private volatile bool _hasRates;
    private TenantRules _rules = TenantRules.Default;
    private RateShare _share;
    private double _tokens = double.PositiveInfinity;
    private double _reservedTokens;
    private long _filledMicros;

    public double Weight { get; private set; } = 1;

    /// <summary>Its weight as a multiple of the mean weight of all work in the cluster.</summary>
    public double RelativeWeight { get; set; } = 1;

    public void Set(TenantRules rules, RateShare share)
    {
        lock (_gate)
        {
            // The debt from a low maximum must not outlast it.
            if (rules.UnitsMax != _rules.UnitsMax)
                _tokens = double.PositiveInfinity;
            (_rules, _share, Weight) = (rules, share, rules.Weight);
            _hasRates = rules.UnitsMax > 0 || rules.ReservedUnits > 0;
        }
    }

    public Allowance AllowanceAt(long nowMicros) => _hasRates ? Refill(nowMicros) : new(long.MaxValue, false);

    public void Spend(long units, bool isReserved)
    {
        if (!_hasRates)
            return;
        lock (_gate)
        {
            _tokens -= units;
            _reservedTokens -= isReserved ? units : 0;
        }
    }

    private Allowance Refill(long nowMicros)
    {
        lock (_gate)
        {
            var seconds = Math.Max(0, nowMicros - _filledMicros) / 1e6;
            _filledMicros = Math.Max(_filledMicros, nowMicros);
            _tokens = Math.Min(_tokens + (seconds * _share.UnitsMax), BurstSeconds * _rules.UnitsMax);
            _reservedTokens = Math.Min(
                _reservedTokens + (seconds * _share.ReservedUnits), ReservedBurstSeconds * _rules.ReservedUnits);
            if (_rules.UnitsMax == 0 || _tokens > 0)
                return new(_rules.UnitsMax == 0 ? long.MaxValue : (long)Math.Ceiling(_tokens), _reservedTokens > 0);
            if (_rules.Excess == ExcessMode.Error)
                return new(FairScheduler.LightUnits, IsReserved: false, IsExcess: true);
            var waitMicros = Math.Clamp(-_tokens / _share.UnitsMax * 1e6, WaitMicrosMin, WaitMicrosMax);
            return new(0, IsReserved: false, WaitMicros: (long)waitMicros);
        }
    }
}
