using ShardStore.Balancer;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Cli.Tools.Demo.Scaling;

/// <summary>A day of load with one peak, short enough to watch a cluster follow it.</summary>
/// <param name="StepSeconds">The forecast step.</param>
/// <param name="PeakOps">Requests per second at the peak, spread evenly over the shards.</param>
internal sealed record CompressedDay(int StepSeconds, double PeakOps)
{
    public const int Steps = 50;
    public const int Shards = 12;
    public const int NodesMin = 3;
    public const int NodesMax = 6;

    /// <summary>The load rises over these steps, stays, and falls as fast.</summary>
    public const int RiseStep = 13, PeakStep = 17, FallStep = 27;

    private const double NightShare = 0.15;
    private const int HistoryDays = 7;
    private const double HistoryNoise = 0.06;

    public int Seconds => Steps * StepSeconds;

    /// <summary>The same day repeats.</summary>
    public double OpsAt(double seconds)
    {
        var step = Math.Max(0, seconds) / StepSeconds % Steps;
        const int ramp = PeakStep - RiseStep;
        var height = Math.Clamp(Math.Min(step - RiseStep, FallStep + ramp - step) / ramp, 0, 1);
        return PeakOps * double.Lerp(NightShare, 1, height);
    }

    public DemoLoadPlan Load(int days) => new(Shards, days * Seconds, (_, seconds) => OpsAt(seconds) / Shards);

    /// <summary>The start of the step that contains the given time.</summary>
    public long StartAt(long unixMs) => unixMs - (unixMs % (1000L * StepSeconds));

    /// <summary>The week before, with noise, as the cluster would have recorded it.</summary>
    /// <param name="startMs">The start of the first day that follows.</param>
    /// <param name="otherOps">The constant load of other clients.</param>
    public SeriesImport History(long startMs, double otherOps = 0)
    {
        var random = new Random(1);
        double?[] values = [.. Enumerable.Range(0, HistoryDays * Steps).Select(step =>
            (OpsAt((step + 0.5) * StepSeconds) + otherOps) / Shards
            * (1 + (HistoryNoise * ((2 * random.NextDouble()) - 1))))];
        return new SeriesImport
        {
            Metric = "opsPerSecond",
            StepSeconds = StepSeconds,
            StartUnixMs = startMs - (1000L * HistoryDays * Seconds),
            Shards = [.. Enumerable.Range(1, Shards).Select(shard => new ShardValues(shard, values))],
        };
    }

    /// <summary>The horizon shrinks with the day. Cooldowns shrink less, because moves cost as much as ever,
    /// but they end in time to correct a move during the same peak.</summary>
    public BalancingPolicy Policy(BalancerMode mode)
    {
        var policy = DemoPolicy.Of(mode, StepSeconds);
        return policy with
        {
            Splits = SplitMode.Off,
            Triggers = policy.Triggers with { HorizonMinutes = Math.Max(0.1, 4 * StepSeconds / 60.0) },
            Limits = policy.Limits with { CooldownSeconds = 4 * StepSeconds, LeaderCooldownSeconds = StepSeconds },
            Scaling = new ScalingRules
            {
                Mode = ScalingMode.Automatic,
                MinNodes = NodesMin,
                MaxNodes = NodesMax,
                StartupSeconds = 4,
                MarginSeconds = 4 * StepSeconds,
            },
        };
    }
}
