using System.Collections.Immutable;
using System.Numerics.Tensors;

namespace ShardStore.Balancer.Learning;

/// <summary>
/// The posterior distribution over <see cref="LatencyCurve.All"/>, kept by a discrete Bayes filter. Before each update,
/// a little probability returns to the prior, which models a change of the hardware or the workload. Old evidence can
/// therefore always be overturned, and a knee that is never confirmed is forgotten after about a week.
/// </summary>
public sealed record KneeBelief(ImmutableArray<float> Chances)
{
    /// <summary>The probability that the curve changes in one interval.</summary>
    private const double ChangeChance = 0.001;

    /// <summary>With most of the prior on "no knee", the agent lowers a threshold only on evidence.</summary>
    private const float NoKneeChance = 0.8f;

    /// <summary>Consecutive seconds are correlated, so this many count as one observation.</summary>
    private const double SecondsPerObservation = 3;

    /// <summary>Beyond this, a difference in log-likelihood grows only logarithmically, as with a heavy-tailed error
    /// distribution. No curve fits exactly, and a single unusual interval must not settle the question.</summary>
    private const double EvidenceScale = 2;

    public static KneeBelief Prior { get; } = new(
    [
        .. LatencyCurve.All.Select(curve => curve.KneePercent == LatencyCurve.NoKnee
            ? NoKneeChance
            : (1 - NoKneeChance) / (LatencyCurve.All.Count - 1)),
    ]);

    /// <summary>The median of the knee as a fraction of capacity, or null if no knee has been found.</summary>
    public double? Knee() => Quantile(0.5) is <= 1 and var knee ? knee : null;

    /// <summary>A quantile of the knee as a fraction of capacity. A value above 1 stands for "no knee".</summary>
    public double Quantile(double level)
    {
        var (index, sum) = (0, (double)Chances[0]);
        while (sum < level && index < Chances.Length - 1)
            sum += Chances[++index];
        return LatencyCurve.All[index].KneePercent / 100.0;
    }

    internal LatencyCurve MostLikely() => LatencyCurve.All[TensorPrimitives.IndexOfMax(Chances.AsSpan())];

    internal KneeBelief After(LoadBin[] bins)
    {
        var fits = LatencyCurve.All.Select(curve => curve.LogLikelihood(bins) / SecondsPerObservation).ToArray();
        var best = fits.Max();
        var weights = fits.Select((fit, i) => double.Lerp(Chances[i], Prior.Chances[i], ChangeChance)
            * Math.Pow(1 + ((best - fit) / EvidenceScale), -EvidenceScale)).ToArray();
        var sum = weights.Sum();
        return new KneeBelief([.. weights.Select(weight => (float)(weight / sum))]);
    }
}
