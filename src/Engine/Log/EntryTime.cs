namespace ShardStore.Engine;

/// <summary>The time that a leader puts into its entries: never before what the log has reached. Where the log is
/// ahead, because clocks were wrong, time runs on from there, a little slower until the clocks have caught up. If it
/// stood still, no key would expire.</summary>
internal sealed class EntryTime
{
    /// <summary>What an hour ahead takes as many hours to make good.</summary>
    private const int Slowness = 8;

    private (long TimeMs, long MonotonicMs)? _start;

    /// <summary>By how much the last time was ahead of the clock.</summary>
    public long AheadMs { get; private set; }

    /// <param name="nowMs">The clock.</param>
    /// <param name="reachedMs">The highest time in the log.</param>
    /// <param name="monotonicMs">Measures how long time has run on. If the clock did that, its correction would count
    /// as time that has passed, and keys would expire early. It is null where the clock never jumps forward.</param>
    public long At(long nowMs, long reachedMs, Func<long>? monotonicMs)
    {
        if (_start is null && nowMs >= reachedMs)
            return nowMs;
        var readingMs = monotonicMs?.Invoke() ?? nowMs;
        var timeMs = _start is var (fromMs, sinceMs) ? fromMs + ((readingMs - sinceMs) * (Slowness - 1) / Slowness) : 0;
        if (timeMs < reachedMs)
            (_start, timeMs) = ((reachedMs, readingMs), reachedMs);
        AheadMs = Math.Max(0, timeMs - nowMs);
        if (AheadMs == 0)
            _start = null;
        return nowMs + AheadMs;
    }
}
