namespace ShardStore.Balancer.Learning;

/// <summary>Chooses the next setting from optimistic quantiles of the beliefs, as Bayes-UCB does. Where evidence is
/// lacking or old, the agent assumes a later knee and cheaper moves, and acting on that produces the evidence.
/// </summary>
internal static class KnobChoice
{
    private const double Optimism = 0.9;

    /// <summary>How far above the median of the knee the agent explores.</summary>
    private const double ExplorationMax = 0.01;

    /// <summary>The largest changes of the threshold per interval. Only raising it puts latency at risk.</summary>
    private const double StepDownMax = 0.05;
    private const double StepUpMax = 0.02;

    /// <summary>The largest factor by which a price changes per interval.</summary>
    private const double PriceStepMax = 2;

    /// <summary>The threshold rises above the policy's only while some node comes this close to it.</summary>
    private const double TestedWithin = 0.05;

    /// <param name="busiestCpu">The highest utilization of any node in the last interval.</param>
    public static TuningKnobs Next(LearningState state, ClusterSnapshot seen, double busiestCpu)
    {
        var policy = seen.Policy;
        var (last, own) = (state.Choice.Within(policy), policy.Triggers.Threshold);
        var current = last.CpuThreshold ?? own;
        var knee = Math.Min(state.Belief.Quantile(Optimism), state.Belief.Quantile(0.5) + ExplorationMax);
        // No placement keeps every node below the mean, so a lower threshold would only cause futile moves.
        var target = Math.Max(
            Math.Round(knee - state.Margin.Share(), 2), Math.Min(own, Math.Round(ForecastUtilization(seen), 2)));
        if (busiestCpu < current - TestedWithin)
            target = Math.Min(target, Math.Max(own, current));
        return new TuningKnobs(
            Math.Clamp(target, Math.Round(current - StepDownMax, 2), Math.Round(current + StepUpMax, 2)),
            Price(state.Transfers, last.TransferPrice), Price(state.Copies, last.CopyPrice)).Within(policy);

        double Price(MoveCost cost, double before) => Math.Round(
            Math.Clamp(cost.Price(policy.Weights, Optimism), before / PriceStepMax, before * PriceStepMax));
    }

    /// <summary>The CPU utilization of the whole cluster in the middle of the next interval.</summary>
    private static double ForecastUtilization(ClusterSnapshot seen)
    {
        var nodes = seen.Nodes.Where(node => node.State != NodeState.Down).ToList();
        var ops = seen.Shards.Sum(shard => shard.Demand.OpsPerSecond);
        if (nodes.Count == 0 || ops <= 0)
            return 0;
        var aheadSeconds = TuningAgent.IntervalSeconds(seen.Policy) / 2;
        var forecastOps = seen.Shards.Sum(shard => shard.Forecast is { State: ForecastState.Ok } forecast
            ? forecast.At(Math.Min(forecast.Steps, 1 + (int)(aheadSeconds / forecast.StepSeconds)), 0.5)
            : shard.Demand.OpsPerSecond);
        return nodes.Sum(node => node.Used.CpuCores) / nodes.Sum(node => node.CapacityCores) * forecastOps / ops;
    }
}
