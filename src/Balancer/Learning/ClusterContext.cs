namespace ShardStore.Balancer.Learning;

/// <summary>The state of a cluster as an agent sees it: a fixed list of figures, without a unit or in shares, so that
/// they mean the same on clusters of any size.</summary>
public static class ClusterContext
{
    /// <summary>What each figure says, in their order; completes "mostly for …".</summary>
    public static readonly IReadOnlyList<(string Name, string Words)> Figures =
    [
        ("level", "the mean utilization of the nodes"),
        ("spread", "how far the busiest node is above the mean"),
        ("over", "the recent time over the threshold"),
        ("uncertainty", "the width of the forecast ranges"),
        ("trusted", "the share of the load that has reliable forecasts"),
        ("missed", "how much of the load exceeded its forecast"),
        ("foresight", "how much better the forecasts were than the last value"),
        ("volatility", "how much shards change within a quarter of an hour"),
        ("swing", "the forecast change in total load"),
        ("skew", "how large the largest shard is"),
        ("moves", "the replica moves of the last hour"),
        ("transfers", "the leader transfers of the last hour"),
        ("reversals", "the moves undone in the last hour"),
        ("move-time", "how long moving a shard takes"),
        ("act", "the policy's actQuantile"),
        ("trust", "the policy's trustQuantile"),
        ("room", "the headroom that the policy leaves"),
    ];

    /// <summary>The last ones tell of the policy, not of the cluster.</summary>
    public const int PolicyFigures = 3;

    public static int Count => Figures.Count;
}
