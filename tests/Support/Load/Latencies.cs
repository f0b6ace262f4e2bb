namespace ShardStore.Tests.Load;

/// <summary>Latencies of one phase of a load. Unit: ms.</summary>
internal sealed class Latencies
{
    private readonly Lock _gate = new();
    private readonly List<double> _ms = [];

    public int Count
    {
        get
        {
            lock (_gate)
                return _ms.Count;
        }
    }

    public void Add(TimeSpan took)
    {
        lock (_gate)
            _ms.Add(took.TotalMilliseconds);
    }

    /// <summary>All of another phase.</summary>
    public void Add(Latencies other)
    {
        lock (_gate)
            _ms.AddRange(other._ms);
    }

    /// <summary>The calls are numbered in the order in which they finished.</summary>
    public Latencies Slice(Range calls)
    {
        var slice = new Latencies();
        lock (_gate)
            slice._ms.AddRange(_ms[calls]);
        return slice;
    }

    public double Percentile(double percent)
    {
        double[] sorted;
        lock (_gate)
            sorted = [.. _ms.Order()];
        return sorted.Length == 0 ? 0 : sorted[(int)Math.Min(sorted.Length - 1, sorted.Length * percent / 100)];
    }

    public override string ToString() => FormattableString.Invariant(
        $"{Count} calls, p50 {Percentile(50):0.0} ms, p99 {Percentile(99):0.00} ms, max {Percentile(100):0.0} ms");
}
