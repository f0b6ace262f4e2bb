using ShardStore.Balancer;

namespace ShardStore.Node.Interfaces.Server.Admission;

/// <summary>What a tenant's rates allow at one moment.</summary>
/// <param name="Units">How many may start. With 0, the tenant has to wait.</param>
/// <param name="IsReserved">The tenant has used less than its reservation.</param>
/// <param name="IsExcess">Requests are to be refused.</param>
/// <param name="WaitMicros">How long it has to wait.</param>
internal readonly record struct Allowance(long Units, bool IsReserved, bool IsExcess = false, long WaitMicros = 0);

/// <summary>The token buckets for one node's share of a tenant's reserved and maximum rate. A request may start while
/// any token is left, and leaves a debt, so one of any size passes. All loops of the node share it.
/// <para>Under a maximum, the lanes of all loops also share one virtual time, and the tokens go to the lane whose next
/// flow has the lowest tag. Otherwise, the loop that happened to ask first would take them all.</para></summary>
internal sealed class TenantBudget
{
    /// <summary>A node may save up this much of the whole cluster's rate, whatever its share is. That bridges the time
    /// until its share has followed the load.</summary>
    private const double BurstSeconds = 0.5;

    private const double ReservedBurstSeconds = 0.1;

    // Shorter waits would wake the loop for a few requests each, and longer ones would miss a change of the share.
    private const long WaitMicrosMin = 4_000;
    private const long WaitMicrosMax = 100_000;

    /// <summary>How much of the maximum rate a flow may get ahead of its turn.</summary>
    private const double SlackSeconds = 0.02;

    private readonly Lock _gate = new();

    // For each lane that waits for tokens, the tag of its next flow, and when it will have asked again.
    private readonly Dictionary<Lane, (double Tag, long UntilMicros)> _waiting = [];
    private double _virtualTime;
    private volatile bool _hasRates;
    private TenantRules _rules = TenantRules.Default;
    private RateShare _share;
    private double _tokens = double.PositiveInfinity;
    private double _reservedTokens;
    private long _filledMicros;

    public double Weight { get; private set; } = 1;

    /// <summary>Its weight as a multiple of the mean weight of all work in the cluster.</summary>
    public double RelativeWeight { get; set; } = 1;

    /// <summary>The most tokens that can be saved up, or 0 without a maximum.</summary>
    public double BurstUnits => BurstSeconds * _rules.UnitsMax;

    /// <summary>The unused service that a flow may claim later.</summary>
    public double SlackUnits { get; private set; } = FairScheduler.TurnUnits;

    public void Set(TenantRules rules, RateShare share)
    {
        lock (_gate)
        {
            // The debt from a low maximum must not outlast it.
            if (rules.UnitsMax != _rules.UnitsMax)
                _tokens = double.PositiveInfinity;
            (_rules, _share, Weight) = (rules, share, rules.Weight);
            SlackUnits = rules.UnitsMax == 0 ? FairScheduler.TurnUnits
                : Math.Min(FairScheduler.TurnUnits, SlackSeconds * rules.UnitsMax);
            _hasRates = rules.UnitsMax > 0 || rules.ReservedUnits > 0;
        }
    }

    /// <summary>Only on the loop of the flow.</summary>
    public Allowance AllowanceAt(long nowMicros, Flow next)
    {
        if (!_hasRates)
            return new(long.MaxValue, false);
        lock (_gate)
        {
            Refill(nowMicros);
            if (_rules.UnitsMax == 0)
                return new(long.MaxValue, _reservedTokens > 0);
            if (_rules.Excess != ExcessMode.Error)
                return AllowInTurn(nowMicros, next);
            return _tokens > 0 ? new((long)Math.Ceiling(_tokens), _reservedTokens > 0)
                : new(FairScheduler.LightUnits, IsReserved: false, IsExcess: true);
        }
    }

    public long DebtAt(long nowMicros)
    {
        lock (_gate)
        {
            Refill(nowMicros);
            return _rules.UnitsMax == 0 ? 0 : (long)Math.Max(0, -_tokens);
        }
    }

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

    private void Refill(long nowMicros)
    {
        var seconds = Math.Max(0, nowMicros - _filledMicros) / 1e6;
        _filledMicros = Math.Max(_filledMicros, nowMicros);
        _tokens = Math.Min(_tokens + (seconds * _share.UnitsMax), BurstUnits);
        _reservedTokens = Math.Min(
            _reservedTokens + (seconds * _share.ReservedUnits), ReservedBurstSeconds * _rules.ReservedUnits);
    }

    private Allowance AllowInTurn(long nowMicros, Flow next)
    {
        var lane = next.Lane;
        _virtualTime = lane.VirtualTime = Math.Max(_virtualTime, lane.VirtualTime);
        var (tag, isBehind) = (next.StartTag, false);
        foreach (var (other, waiting) in _waiting)
        {
            if (nowMicros > waiting.UntilMicros)
                _waiting.Remove(other);
            else
                isBehind |= other != lane && waiting.Tag < tag - SlackUnits;
        }
        // A loop that is slow to take its turn must not cost the tenant any of its rate.
        var tokens = isBehind ? _tokens - (BurstUnits / 2) : _tokens;
        if (tokens > 0)
        {
            if (next.IsWaiting)
                _waiting.Remove(lane);
            return new((long)Math.Ceiling(tokens), _reservedTokens > 0);
        }
        var waitMicros = (long)Math.Clamp(-_tokens / _share.UnitsMax * 1e6, WaitMicrosMin, WaitMicrosMax);
        if (next.IsWaiting)
            _waiting[lane] = (tag, nowMicros + waitMicros + WaitMicrosMax);
        return new(0, IsReserved: false, WaitMicros: waitMicros);
    }
}
