namespace ShardStore.Balancer;

/// <summary>The CPU that a node gives to copies. The planner and its simulator both follow the nodes' budget for
/// background work.</summary>
public static class SpareCpu
{
    /// <summary>Copies fill a node up to this share of its CPU.</summary>
    public const double UsedShareMax = 0.75;

    /// <summary>The share that they get even on a saturated node.</summary>
    public const double ShareMin = 0.05;

    /// <summary>What sending and receiving each take: a quarter of a core at 100 MB/s.</summary>
    internal const double MoveCpuSecondsPerByte = 2.5e-9;

    internal static double Cores(double capacityCores, double usedShare) =>
        capacityCores * Math.Max(ShareMin, UsedShareMax - usedShare);
}
