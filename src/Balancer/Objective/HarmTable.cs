using ShardStore.Balancer.Learning;
using ShardStore.Balancer.Simulation;

namespace ShardStore.Balancer;

/// <summary>What a second of an uncertain load is expected to cost, by its median and spread in fractions of capacity.
/// From tables, since a search asks millions of times.</summary>
internal static class HarmTable
{
    /// <summary>Points a second for each whole node of load above the limit, beside the one for being over it. Without
    /// depth it would pay to drown one node so that another stays just below.</summary>
    private const double PerExcess = 8;

    /// <summary>Errors have heavier tails than one normal variable: so many come from a wider one.</summary>
    private const double WidePart = 0.15;
    private const double WideSigmas = 1.9;
    private const double NarrowSigmas = 0.75;

    private const double SpreadMin = 0.001;
    private const int SigmasMax = 16;
    private const int PerSigma = 32;
    private const int PerLoad = 512;

    private static readonly (double Chance, double Excess)[] s_over =
    [
        .. Enumerable.Range(0, (2 * SigmasMax * PerSigma) + 2).Select(i => ((double)i / PerSigma) - SigmasMax)
            .Select(z => (
                double.Lerp(Gauss.TailAbove(0, z, NarrowSigmas), Gauss.TailAbove(0, z, WideSigmas), WidePart),
                double.Lerp(Gauss.MeanExcess(0, z, NarrowSigmas), Gauss.MeanExcess(0, z, WideSigmas), WidePart))),
    ];

    private static readonly double[] s_slow =
    [
        .. Enumerable.Range(0, PerLoad + 2).Select(
            i => Math.Exp(-ObjectiveParts.SlowMs / LatencyTail.IdleMs * Math.Max(0, 1 - ((double)i / PerLoad)))),
    ];

    /// <summary>Points for being over the limit, and for how far.</summary>
    public static double Overload(double beyond, double spread)
    {
        spread = double.MaxNative(spread, SpreadMin);
        var at = ((beyond / spread) + SigmasMax) * PerSigma;
        if (at <= 0)
            return 0;
        if (at >= 2 * SigmasMax * PerSigma)
            return 1 + (PerExcess * beyond);
        var (low, high, part) = (s_over[(int)at], s_over[(int)at + 1], at - (int)at);
        return double.Lerp(low.Chance, high.Chance, part)
            + (PerExcess * spread * double.Lerp(low.Excess, high.Excess, part));
    }

    /// <summary>Share of a node's requests that are slow, as <see cref="LatencyTail"/> has it.</summary>
    public static double Slow(double median)
    {
        var at = double.MinNative(1, double.MaxNative(0, median)) * PerLoad;
        return double.Lerp(s_slow[(int)at], s_slow[(int)at + 1], at - (int)at);
    }
}
