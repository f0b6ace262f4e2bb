namespace ShardStore.Balancer.Learning;

/// <summary>A hypothesis about a cluster: the probability that load degrades a second of a node is a logistic function
/// of the node's CPU utilization. Seconds are also degraded at a background rate that does not depend on load.
/// </summary>
internal sealed class LatencyCurve
{
    /// <summary>The knee is the utilization at which load degrades this share of the seconds.</summary>
    public const double ChanceAtKnee = 0.1;

    /// <summary>The knee of the curve for a cluster whose latency does not depend on its load.</summary>
    public const int NoKnee = 200;

    private const int KneePercentMin = 20;

    /// <summary>Even a saturated node has an occasional good second, which must not refute a curve.</summary>
    private const double ChanceMax = 0.98;

    private const double BackgroundMin = 1e-4;

    /// <summary>Close enough to 1 that all curves fit equally well if every second is degraded.</summary>
    private const double BackgroundMax = 1 - 1e-9;

    private const int BackgroundIterations = 4;

    private readonly double[] _chances = new double[LoadHistogram.PercentMax + 1];

    private LatencyCurve(int kneePercent, double widthPercent)
    {
        KneePercent = kneePercent;
        var oddsAgainst = (ChanceMax - ChanceAtKnee) / ChanceAtKnee;
        for (var percent = 0; percent < _chances.Length; percent++)
            _chances[percent] = ChanceMax / (1 + (oddsAgainst * Math.Exp((kneePercent - percent) / widthPercent)));
    }

    /// <summary>All hypotheses, in the order of their knees. Stored beliefs refer to them by position.</summary>
    public static IReadOnlyList<LatencyCurve> All { get; } =
    [
        .. from knee in Enumerable.Range(KneePercentMin, 101 - KneePercentMin)
           from width in (double[])[0.7, 1.3, 2.5, 5]
           select new LatencyCurve(knee, width),
        new(NoKnee, 1),
    ];

    public int KneePercent { get; }

    public double ChanceAt(int percent, double background) => double.Lerp(_chances[percent], 1, background);

    /// <summary>The profile log-likelihood of one interval. Each interval gets its own background rate, so a slow disk
    /// or a faulty client that affects idle and busy nodes alike is no evidence of a knee.</summary>
    public double LogLikelihood(LoadBin[] bins)
    {
        var (background, sum) = (BackgroundOf(bins), 0.0);
        foreach (var (percent, seconds, degraded) in bins)
        {
            var chance = ChanceAt(percent, background);
            sum += (degraded * Math.Log(chance)) + ((seconds - degraded) * Math.Log(1 - chance));
        }
        return sum;
    }

    /// <summary>The most likely background rate, found by iteratively reweighted least squares.</summary>
    public double BackgroundOf(LoadBin[] bins)
    {
        var background = 0.5;
        for (var i = 0; i < BackgroundIterations && bins.Length > 0; i++)
        {
            double unexplained = 0, exposed = 0;
            foreach (var (percent, seconds, degraded) in bins)
            {
                var weight = 1 / ChanceAt(percent, background);
                unexplained += weight * (degraded - (seconds * _chances[percent]));
                exposed += weight * seconds * (1 - _chances[percent]);
            }
            background = Math.Clamp(unexplained / exposed, BackgroundMin, BackgroundMax);
        }
        return background;
    }
}
