namespace ShardStore.Balancer.Gains;

/// <summary>The outcome of an overload, or of the forecast of one.</summary>
public enum OverloadEnd
{
    /// <summary>It would have occurred without the balancer's moves, and did not.</summary>
    Avoided,

    /// <summary>It was forecast, and occurred anyway.</summary>
    Foreseen,

    /// <summary>It occurred without having been forecast.</summary>
    Missed,

    /// <summary>It was forecast, and would not have occurred even without any move.</summary>
    FalseAlarm,
}
