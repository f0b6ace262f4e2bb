namespace ShardStore.Storage.Faster;

/// <summary>
/// Limits a wait that checks its condition continuously. A long gap between two checks means that the process was
/// paused, together with the threads that it waits for, so the gap does not count in full.
/// </summary>
internal struct SpinDeadline(TimeSpan limit, long startMs)
{
    private const long GapMsMax = 1_000;

    private long _leftMs = (long)limit.TotalMilliseconds;
    private long _checkedMs = startMs;

    public bool HasPassed(long nowMs)
    {
        _leftMs -= Math.Min(nowMs - _checkedMs, GapMsMax);
        _checkedMs = nowMs;
        return _leftMs < 0;
    }
}
