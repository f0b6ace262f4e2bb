namespace ShardStore.Node.Network.Clocks;

/// <summary>
/// Aligns the periodic checks of a node in time. Waking a thread costs more than most checks do, and aligned checks
/// share one wake-up.
/// </summary>
internal static class Polling
{
    /// <summary>Completes when the monotonic clock next reaches a multiple of the period.</summary>
    public static Task NextAsync(TimeSpan period, CancellationToken stop) => Task.Delay(UntilNext(period), stop);

    public static TimeSpan UntilNext(TimeSpan period)
    {
        var periodMs = Math.Max(1, (long)period.TotalMilliseconds);
        return TimeSpan.FromMilliseconds(periodMs - (Environment.TickCount64 % periodMs));
    }
}
