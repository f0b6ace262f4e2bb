namespace ShardStore.Balancer;

/// <summary>The values of the planner that the tuning agent sets.</summary>
/// <param name="CpuThreshold">Replaces the policy's threshold for CPU. Null keeps the policy's.</param>
/// <param name="TransferPrice">Multiplies the cost of a leader transfer.</param>
/// <param name="CopyPrice">Multiplies the cost of a replica move.</param>
public sealed record TuningKnobs(double? CpuThreshold = null, double TransferPrice = 1, double CopyPrice = 1)
{
    public static readonly TuningKnobs Neutral = new();

    /// <summary>The policy with these values, as far as its learning mode and its bounds allow them.</summary>
    public BalancingPolicy Apply(BalancingPolicy policy) =>
        policy with { Tuning = policy.Learning == LearningMode.Live ? Within(policy) : Neutral };

    /// <summary>The nearest values within the policy's bounds.</summary>
    public TuningKnobs Within(BalancingPolicy policy)
    {
        var (bounds, own) = (policy.Agent, policy.Triggers.Threshold);
        var threshold = Math.Clamp(
            CpuThreshold ?? own, Math.Min(own, bounds.ThresholdMin), Math.Min(1, own + bounds.ThresholdRaiseMax));
        return new TuningKnobs(
            threshold == own ? null : threshold,
            Math.Clamp(TransferPrice, 1, bounds.MovePriceMax), Math.Clamp(CopyPrice, 1, bounds.MovePriceMax));
    }

    /// <summary>The best interval between actions with a fixed cost grows with the square root of that cost. The result
    /// is never below the policy's limit, and does not grow beyond the cooldown of a replica move.</summary>
    public double LeaderCooldownSeconds(MoveLimits limits) => Math.Max(
        limits.LeaderCooldownSeconds,
        Math.Min(limits.CooldownSeconds, limits.LeaderCooldownSeconds * Math.Sqrt(TransferPrice)));
}
