using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Estimates the average TTL in each database from a few records, as Redis does for INFO.</summary>
internal sealed class TtlSample(long nowMs, int databases) : IRecordVisitor
{
    public const int Records = 64;

    private readonly (double SumMs, int Count)[] _ttls = new (double, int)[databases];

    /// <summary>Returns 0 if the sample has no key with a TTL.</summary>
    public long AverageMsOf(int database) => (long)(_ttls[database].SumMs / Math.Max(1, _ttls[database].Count));

    public void Visit(
        KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence)
    {
        if (space.Kind != KeySpace.User || expireAtMs <= nowMs)
            return;
        _ttls[space.Database].SumMs += expireAtMs - nowMs;
        _ttls[space.Database].Count++;
    }
}
