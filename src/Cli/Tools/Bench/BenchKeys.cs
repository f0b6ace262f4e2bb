using System.Diagnostics;

namespace ShardStore.Cli.Tools.Bench;

/// <summary>Keys that one worker goes through once. Those that fail are tried again for a while: after an election or
/// the death of a node the cluster needs a moment.</summary>
internal sealed class BenchKeys(IEnumerable<long> keys)
{
    private const int RoundsMax = 50;
    private const int BatchMax = 64;
    private static readonly long s_pauseTicks = Stopwatch.Frequency / 5;

    private readonly List<long> _failed = [];
    private IEnumerator<long> _left = keys.GetEnumerator();
    private int _rounds = 1;

    /// <summary>Keys that have not been done in the end.</summary>
    internal long FailedCount => _failed.Count;

    internal void OnFailed(long key) => _failed.Add(key);

    /// <summary>As <see cref="IBenchCommands.Gather"/>.</summary>
    internal long Gather(List<BenchOperation> batch, bool isWrite, long now)
    {
        while (batch.Count < BatchMax && _left.MoveNext())
            batch.Add(new BenchOperation(_left.Current, isWrite, now, 0));
        if (batch.Count > 0 || _failed.Count == 0 || _rounds == RoundsMax)
            return IBenchCommands.Never;
        _left = _failed.ToList().GetEnumerator();
        _failed.Clear();
        _rounds++;
        return now + s_pauseTicks;
    }
}
