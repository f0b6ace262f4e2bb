using ShardStore.Engine;

namespace ShardStore.Node.Shards.Serving;

/// <summary>The time of a batch of scripts on the event loop, without its first long pause. The kernel pauses a
/// container that has used up its quota, and repeating the batch in the background would waste CPU just then.</summary>
internal sealed class ScriptClock(Func<long> nowMicros)
{
    private long _lastMicros;

    public long PausedMicros { get; private set; }

    public void Restart() => (_lastMicros, PausedMicros) = (nowMicros(), 0);

    /// <summary>A running script reads this far more often than its whole budget lasts.</summary>
    public long Read()
    {
        (var beforeMicros, _lastMicros) = (_lastMicros, nowMicros());
        if (PausedMicros == 0 && _lastMicros - beforeMicros > ScriptBudget.Short.MicrosMax)
            PausedMicros = _lastMicros - beforeMicros;
        return _lastMicros - PausedMicros;
    }
}
