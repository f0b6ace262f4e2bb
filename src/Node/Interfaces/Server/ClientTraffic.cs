using System.Diagnostics;

namespace ShardStore.Node.Interfaces.Server;

/// <summary>What went through the connections of clients since the start, and how fast lately. Any thread; a connection
/// adds once for what it does in a row.</summary>
public sealed class ClientTraffic
{
    private long _bytesIn;
    private long _bytesOut;
    private long _hits;
    private long _misses;
    private long _errors;
    private Sums _last = new(Stopwatch.GetTimestamp(), 0, 0, 0);
    private Rates _lately = new(0, 0, 0);

    public long BytesIn => Interlocked.Read(ref _bytesIn);
    public long BytesOut => Interlocked.Read(ref _bytesOut);

    /// <summary>Keys that reads looked for and found.</summary>
    public long Hits => Interlocked.Read(ref _hits);

    public long Misses => Interlocked.Read(ref _misses);
    public long ErrorReplies => Interlocked.Read(ref _errors);

    /// <summary>Of the last whole second.</summary>
    public Rates Lately => Volatile.Read(ref _lately);

    internal void AddReceived(long bytes) => Interlocked.Add(ref _bytesIn, bytes);

    internal void AddSent(long bytes) => Interlocked.Add(ref _bytesOut, bytes);

    internal void AddLookups(int hits, int misses)
    {
        if (hits > 0)
            Interlocked.Add(ref _hits, hits);
        if (misses > 0)
            Interlocked.Add(ref _misses, misses);
    }

    internal void CountError() => Interlocked.Increment(ref _errors);

    /// <summary>About once a second, by one thread.</summary>
    internal void EndSecond(long commands)
    {
        var now = new Sums(Stopwatch.GetTimestamp(), commands, BytesIn, BytesOut);
        var seconds = Stopwatch.GetElapsedTime(_last.At, now.At).TotalSeconds;
        if (seconds <= 0)
            return;
        // Smaller than before after CONFIG RESETSTAT.
        double Rate(long sum, long before) => Math.Max(0, sum - before) / seconds;
        Volatile.Write(ref _lately, new Rates(
            Rate(now.Commands, _last.Commands), Rate(now.BytesIn, _last.BytesIn), Rate(now.BytesOut, _last.BytesOut)));
        _last = now;
    }

    internal void Reset()
    {
        Interlocked.Exchange(ref _bytesIn, 0);
        Interlocked.Exchange(ref _bytesOut, 0);
        Interlocked.Exchange(ref _hits, 0);
        Interlocked.Exchange(ref _misses, 0);
        Interlocked.Exchange(ref _errors, 0);
    }

    /// <summary>Each a second.</summary>
    public sealed record Rates(double Commands, double BytesIn, double BytesOut);

    private sealed record Sums(long At, long Commands, long BytesIn, long BytesOut);
}
