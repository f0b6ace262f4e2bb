namespace ShardStore.Node.Shards.Replication;

/// <summary>Compares a copy with the writes to its shard over the last seconds in which it was running.</summary>
internal sealed class CopyMeter
{
    /// <summary>A shorter burst of writes does not end a move.</summary>
    private const double WindowSeconds = 20;

    private readonly Queue<Interval> _intervals = new();
    private readonly int[] _limits = new int[(int)CopyLimit.Interruption + 1];
    private long _copiedBytes;
    private long _writtenBytes;

    public double Seconds { get; private set; }

    public bool IsWindowFull => Seconds >= WindowSeconds;

    public double CopiedPerSecond => Seconds > 0 ? _copiedBytes / Seconds : 0;

    public double WrittenPerSecond => Seconds > 0 ? _writtenBytes / Seconds : 0;

    /// <summary>The most frequent one.</summary>
    public CopyLimit Limit => (CopyLimit)Array.IndexOf(_limits, _limits.Max());

    public void Add(double seconds, long copiedBytes, long writtenBytes, CopyLimit limit)
    {
        var interval = new Interval(seconds, copiedBytes, writtenBytes, limit);
        _intervals.Enqueue(interval);
        Count(interval, sign: 1);
        while (Seconds - _intervals.Peek().Seconds >= WindowSeconds)
            Count(_intervals.Dequeue(), sign: -1);
    }

    private void Count(Interval interval, int sign)
    {
        Seconds += sign * interval.Seconds;
        _copiedBytes += sign * interval.CopiedBytes;
        _writtenBytes += sign * interval.WrittenBytes;
        _limits[(int)interval.Limit] += sign;
    }

    private sealed record Interval(double Seconds, long CopiedBytes, long WrittenBytes, CopyLimit Limit);
}
