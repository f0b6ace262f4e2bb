namespace ShardStore.Cli.Tools.Demo;

/// <summary>Measures on this machine, now, what the hot node's load costs at the start and at the peak of the replay,
/// on a cluster of its own with nothing moving. It also runs the program warm, so that the first run is not the one
/// that pays for compiling.</summary>
internal static class DemoCalibration
{
    private const double CoresNominal = 1;
    private const int PartSecondsMost = 6;
    private const int PartSecondsLeast = 3;

    /// <summary>Left out at the beginning of each part: a sample tells of the second before it.</summary>
    private const double SettleSeconds = 1.2;

    /// <summary>A process that is still compiling takes half as much again, and a machine that was busy for some
    /// seconds looks cheap or dear: measured until two tries in a row agree to this part of their size.</summary>
    private const double DifferenceMax = 0.1;

    /// <summary>Then the last two count as they are, and the verdict tells if the runs were different.</summary>
    private const int TriesMost = 8;

    /// <summary>Says little, however well it is calibrated: it is enough that more demand took more CPU.</summary>
    private const double ShortReplaySeconds = 30;

    private static readonly TimeSpan FormTimeout = TimeSpan.FromSeconds(60);

    /// <summary>Enough for three tries on an idle machine, and leaves time to exit within the first minute.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(52);

    /// <summary>At least: the warm-up, and as few tries as can be enough.</summary>
    public static int Seconds(DemoScript script) => (IsShort(script) ? 3 : 5) * PartSeconds(script);

    private static bool IsShort(DemoScript script) => script.ReplaySeconds < ShortReplaySeconds;

    private static int PartSeconds(DemoScript script) =>
        (int)Math.Clamp(script.ReplaySeconds / 10, PartSecondsLeast, PartSecondsMost);

    /// <exception cref="IOException">The cluster did not start, or the machine is too busy.</exception>
    public static Task<DemoCapacity> MeasureAsync(DemoScript script, DemoOptions options, CancellationToken stop) =>
        MeasureAsync(script, options, IsShort(script) ? Timeout.InfiniteTimeSpan : Patience, stop);

    /// <summary>Gives up if there are no usable measurements after <paramref name="patience"/>.</summary>
    internal static async Task<DemoCapacity> MeasureAsync(
        DemoScript script, DemoOptions options, TimeSpan patience, CancellationToken stop)
    {
        using var deadline = new CalibrationDeadline(patience, stop);
        var trials = new List<CalibrationTrial>();
        try
        {
            return await RunAsync(script, options, trials, deadline);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            throw TooBusy(trials, patience);
        }
    }

    private static async Task<DemoCapacity> RunAsync(
        DemoScript script, DemoOptions options, List<CalibrationTrial> trials, CalibrationDeadline deadline)
    {
        var stop = deadline.Token;
        var trial = TimeSpan.FromSeconds(2 * PartSeconds(script));
        deadline.Reserve(TimeSpan.FromSeconds(Seconds(script)));
        await using var cluster = await DemoCluster.StartAsync(script, options, CoresNominal, history: null);
        if (!await cluster.TryFormAsync(script.LeaderOf, FormTimeout, stop))
        {
            stop.ThrowIfCancellationRequested();
            throw new IOException($"the demo's cluster did not start within {FormTimeout.TotalSeconds:0} s");
        }
        deadline.Reserve(trial);
        var keys = script.NewKeys();
        var last = await TryAsync(script, cluster, keys, isFirst: true, stop);
        trials.Add(last);
        var mean = last;
        var isEnough = IsShort(script) && last.Rises;
        while (trials.Count < TriesMost && !isEnough)
        {
            deadline.Require(trial);
            var before = last;
            last = await TryAsync(script, cluster, keys, isFirst: false, stop);
            trials.Add(last);
            mean = last.MeanWith(before);
            if (last.Agrees(before, DemoVerdict.CalibrationDifferenceMax))
                deadline.Lift();
            isEnough = last.Agrees(before, DifferenceMax) || (IsShort(script) && mean.Rises);
        }
        return mean.Rises ? new DemoCapacity(mean.AtStart, mean.AtPeak) : throw TooBusy([mean], TimeSpan.Zero);
    }

    private static IOException TooBusy(List<CalibrationTrial> trials, TimeSpan patience) => new(
        $"this machine is too busy to calibrate the demo: {CalibrationTrial.Problem(trials, patience)}. "
        + "Stop other work and try again.");

    /// <summary>Two parts of the same length: the start's demand, and the peak's. The first try sets the keys and has
    /// the peak's demand before both, to warm up.</summary>
    private static async Task<CalibrationTrial> TryAsync(
        DemoScript script, DemoCluster cluster, DemoKeys keys, bool isFirst, CancellationToken stop)
    {
        var peakAt = script.PeakAt();
        var part = PartSeconds(script);
        var from = isFirst ? part : 0;
        var plan = new DemoLoadPlan(script.Shards, from + (2 * part), (shard, seconds) =>
            script.RateAt(shard, seconds >= from && seconds < from + part ? script.WarmUpSeconds : peakAt));
        using var load = new DemoLoad(keys, cluster.Endpoints, plan);
        await (isFirst ? load.SeedAsync(stop) : load.ConnectAsync(stop));
        load.BeginIn(TimeSpan.Zero);
        var watch = await WatchedAsync(cluster, load, script.HotNode, stop);
        stop.ThrowIfCancellationRequested();
        var isLate = load.Traffic.Between(from, from + (2 * part)).MsP99 > DemoRunReport.LateMs;
        return new CalibrationTrial(
            watch.MedianShare(script.HotNode, from + SettleSeconds, from + part) * CoresNominal,
            watch.MedianShare(script.HotNode, from + part + SettleSeconds, from + (2 * part)) * CoresNominal, isLate);
    }

    private static async Task<DemoWatch> WatchedAsync(
        DemoCluster cluster, DemoLoad load, int hotNode, CancellationToken stop)
    {
        var watch = new DemoWatch(cluster, load, hotNode);
        using var over = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var watching = watch.RunAsync(over.Token);
        try
        {
            await load.RunAsync(stop);
        }
        finally
        {
            await over.CancelAsync();
            await watching;
        }
        return watch;
    }
}
