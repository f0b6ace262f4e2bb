using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Control.Scrubbing;

/// <summary>Has all that lies at rest on this node read again, for ever: by one loop after the other, since they share
/// one disk. On the first loop.</summary>
public sealed class ScrubRounds(ReplicaHost first, IReadOnlyList<Scrubber> scrubbers)
{
    private readonly long _startedMicros = first.NowMicros;
    private bool _passing;
    private long _nextPassMicros;
    private long _wholeMicros;
    private long _passes;

    /// <summary>Of the passes and of the log; what each loop has read is in its own.</summary>
    public ScrubFigures Figures => new()
    {
        Passes = _passes,
        PassAgeMs = (first.NowMicros - (_passes > 0 ? _wholeMicros : _startedMicros)) / 1000,
        Open = first.Log.Damage.Count,
    };

    public void Tick(long nowMicros)
    {
        var rateBytes = first.Options.ScrubBytesPerSecond;
        if (rateBytes == 0 || _passing || nowMicros < _nextPassMicros)
            return;
        _passing = true;
        // Little data is not read over and over: a pass takes as long as one over the least amount.
        _nextPassMicros = nowMicros + (long)(1e6 * first.Options.ScrubPassBytesMin / rateBytes);
        ReadFrom(0);
    }

    private void ReadFrom(int loop)
    {
        if (loop == scrubbers.Count)
        {
            _passing = false;
            _wholeMicros = first.NowMicros;
            _passes++;
            return;
        }
        var next = scrubbers[loop];
        first.Tell(next.Host, () => next.Begin(
            withLog: loop == 0, () => next.Host.Tell(first, () => ReadFrom(loop + 1))));
    }
}
