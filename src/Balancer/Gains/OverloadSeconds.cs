namespace ShardStore.Balancer.Gains;

/// <summary>The time in which a node needed more CPU than some level, summed over all nodes.</summary>
/// <param name="Measured">With the moves that were made.</param>
/// <param name="Unmoved">The estimate of <see cref="NodeShares.Unmoved"/>.</param>
public readonly record struct OverloadSeconds(double Measured, double Unmoved)
{
    public OverloadSeconds Plus(OverloadSeconds other) => new(Measured + other.Measured, Unmoved + other.Unmoved);
}
