namespace ShardStore.Balancer.Learning;

/// <summary>Node-seconds at one CPU utilization, and how many of them were degraded.</summary>
public readonly record struct LoadBin(int Percent, double Seconds, double Degraded);

/// <summary>Counts node-seconds by whole percent of CPU utilization.</summary>
internal sealed class LoadHistogram
{
    /// <summary>A node can use more than its configured capacity. Anything above this counts as this.</summary>
    public const int PercentMax = 110;

    private readonly LoadBin[] _bins = new LoadBin[PercentMax + 1];

    /// <summary>The bins that are not empty, in ascending order.</summary>
    public LoadBin[] Bins() => Array.FindAll(_bins, bin => bin.Seconds > 0);

    public static int PercentOf(double share) => (int)Math.Clamp(Math.Round(100 * share), 0, PercentMax);

    public void Add(in NodeOutcome outcome, double seconds) =>
        Add(new LoadBin(PercentOf(outcome.Cpu), seconds, seconds * outcome.DegradedShare));

    public void Add(LoadBin added)
    {
        ref var bin = ref _bins[added.Percent];
        bin = new LoadBin(added.Percent, bin.Seconds + added.Seconds, bin.Degraded + added.Degraded);
    }
}
