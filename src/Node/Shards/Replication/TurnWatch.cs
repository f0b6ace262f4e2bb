using ShardStore.Node.Network.Clocks;

namespace ShardStore.Node.Shards.Replication;

/// <summary>Which part of a turn took how long: while the loop is in one, no heartbeat leaves and no lease is renewed,
/// so a long turn must be seen and named. Owned by the loop; the longest may be read from anywhere.</summary>
public sealed class TurnWatch(IClock clock)
{
    private long _turnMicros;
    private long _partMicros;
    private string _part = "";
    private bool _isTurning;

    /// <summary>The slowest part of the last turn, and its time.</summary>
    public string SlowestPart { get; private set; } = "";

    public long SlowestPartMicros { get; private set; }

    /// <summary>Time of the last whole turn.</summary>
    public long LastMicros { get; private set; }

    /// <summary>Longest turn since start. Unit: microseconds.</summary>
    public long LongestMicros { get; private set; }

    /// <summary>The turn that goes on, for any thread: its part, and when it began; 0 between turns.</summary>
    public (string Part, long SinceMicros) Present =>
        Volatile.Read(ref _isTurning) ? (Volatile.Read(ref _part), Volatile.Read(ref _turnMicros)) : ("", 0);

    public void Begin(string part)
    {
        _turnMicros = _partMicros = clock.MonotonicMicros;
        _part = part;
        Volatile.Write(ref _isTurning, true);
        (SlowestPart, SlowestPartMicros) = ("", 0);
    }

    /// <summary>The part so far is over, the next one begins.</summary>
    public void Enter(string part)
    {
        var now = clock.MonotonicMicros;
        if (now - _partMicros > SlowestPartMicros)
            (SlowestPart, SlowestPartMicros) = (_part, now - _partMicros);
        (_part, _partMicros) = (part, now);
    }

    public void End()
    {
        Volatile.Write(ref _isTurning, false);
        Enter("");
        LastMicros = _partMicros - _turnMicros;
        LongestMicros = Math.Max(LongestMicros, LastMicros);
    }
}
