namespace ShardStore.Balancer;

/// <summary>What the objective leaves open, as factors of the planner's own values. Only the agent turns them, and none
/// touches a threshold, a weight or a limit of the policy.</summary>
/// <param name="WaitingFactor">Of what an action must save each second before it is taken.</param>
/// <param name="SpreadFactor">Of the measured errors of forecasts.</param>
/// <param name="SightFactor">Of the time ahead by which actions are judged.</param>
public sealed record TuningKnobs(double WaitingFactor = 1, double SpreadFactor = 1, double SightFactor = 1)
{
    public static readonly TuningKnobs Neutral = new();

    public BalancingPolicy Apply(BalancingPolicy policy) => policy with { Tuning = this };
}
