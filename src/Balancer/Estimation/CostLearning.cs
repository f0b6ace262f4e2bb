namespace ShardStore.Balancer;

/// <summary>Learns what requests cost: the speed of each node, the cost model in the common unit that these speeds
/// define, and then the cost of each shard. It is not thread-safe.</summary>
/// <param name="speeds">It observes the same seconds.</param>
/// <param name="latelySamples">See <see cref="LoadCalibration"/>.</param>
public sealed class CostLearning(NodeSpeeds speeds, int latelySamples = 0)
{
    private readonly CostModelFit _fit = new();
    private readonly LoadCalibration _calibration = new(latelySamples);
    private CostModel _costs = CostModel.Prior;

    public NodeSpeeds Speeds => speeds;

    /// <param name="second">The measurements of one second, without smoothing.</param>
    /// <param name="isSolveDue">If it is false, a model that has enough samples is kept for another second.</param>
    public void Observe(ClusterSnapshot second, bool isSolveDue = true)
    {
        speeds.Observe(second);
        second = speeds.Apply(second);
        foreach (var sample in CostSample.Of(second))
            _fit.Add(sample);
        if (isSolveDue || _costs.Errors is null)
            _costs = _fit.Solve();
        _calibration.Observe(second with { Costs = _costs });
    }

    /// <summary>Returns the snapshot as the planner needs it, with all cores in the common unit.</summary>
    public ClusterSnapshot Refine(ClusterSnapshot measured) =>
        _calibration.Refine(speeds.Apply(measured) with { Costs = _costs });
}
