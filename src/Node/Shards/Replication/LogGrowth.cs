namespace ShardStore.Node.Shards.Replication;

/// <summary>How many bytes a group's applied entries have, and how fast they are added. It interpolates between
/// samples, so applying an entry costs nothing. Entries from before the node's start count as empty.</summary>
internal sealed class LogGrowth(long sampleBytes, ulong index, long nowMicros)
{
    private const long RateMicros = 2_000_000;

    private readonly List<(ulong Index, long Bytes)> _samples = [(index, 0)];
    private (ulong Index, long Bytes) _latest = (index, 0);
    private (long Micros, long Bytes) _rateStart = (nowMicros, 0);

    public long Bytes => _latest.Bytes;

    public double BytesPerSecond { get; private set; }

    public void Sample(ulong applied, long bytes, long nowMicros)
    {
        _latest = (applied, bytes);
        if (bytes - _samples[^1].Bytes > sampleBytes)
            _samples.Add(_latest);
        if (nowMicros - _rateStart.Micros < RateMicros)
            return;
        BytesPerSecond = 1e6 * (bytes - _rateStart.Bytes) / (nowMicros - _rateStart.Micros);
        _rateStart = (nowMicros, bytes);
    }

    public long BytesAfter(ulong index)
    {
        if (index >= _latest.Index)
            return 0;
        var next = FirstAfter(index);
        if (next == 0)
            return Bytes - _samples[0].Bytes;
        var (low, high) = (_samples[next - 1], next < _samples.Count ? _samples[next] : _latest);
        var fraction = (double)(high.Index - index) / (high.Index - low.Index);
        return Bytes - high.Bytes + (long)(fraction * (high.Bytes - low.Bytes));
    }

    public void ForgetThrough(ulong index) => _samples.RemoveRange(0, Math.Max(0, FirstAfter(index) - 1));

    private int FirstAfter(ulong index) => ~_samples.BinarySearch((index, long.MaxValue));
}
