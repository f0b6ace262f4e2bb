namespace ShardStore.Balancer;

/// <summary>What an overload is, and when one is announced.</summary>
public sealed record TriggerRules
{
    /// <summary>Fraction of its CPU, disk bandwidth or network that no node should pass. Default 0.8: above it queues
    /// grow faster than load. Range 0.1–1.</summary>
    public double Threshold { get; init; } = 0.8;

    /// <summary>How far ahead a breach matters. Unit: minutes. Default 60; beyond it forecasts of bursty shards are
    /// hardly better than their mean. Range 0.1–1440, since a replay may be faster than the clock. A shorter forecast
    /// holds its last value.</summary>
    public double HorizonMinutes { get; init; } = 60;

    /// <summary>An overload is announced, with the moves against it, when its chance within the horizon is more than
    /// what this quantile leaves. Default 0.5, an even chance. Range 0.5–0.99.</summary>
    public double ActQuantile { get; init; } = 0.5;

    /// <summary>An alert says when this quantile of the forecasts covers too little of what comes. Never below
    /// <see cref="ActQuantile"/>. Default 0.95. Range 0.5–0.999.</summary>
    public double TrustQuantile { get; init; } = 0.95;

    /// <summary>Reactive, and predictive where there is no forecast to trust: that many last samples must all be over
    /// the threshold. Default 5. Range 1–60.</summary>
    public int AgreeingSamples { get; init; } = 5;
}
