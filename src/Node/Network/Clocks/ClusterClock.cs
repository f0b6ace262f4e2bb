namespace ShardStore.Node.Network.Clocks;

/// <summary>The time of day that keys live by. A machine's own clock may step by any amount, so this one runs by the
/// monotonic clock and follows the own clock while most members agree with it, else theirs. A step that all of them
/// make is believed when it has lasted: a machine that they share may be wrong for seconds. Any thread.</summary>
public sealed class ClusterClock(IClock machine) : IClock
{
    /// <summary>Clocks that differ by no more agree; followed at once.</summary>
    public const int AgreementMs = 2_000;

    /// <summary>How long a step must last to be believed.</summary>
    public const int StepSeconds = 60;

    /// <summary>After so long without word from anybody the own clock is all there is. Less than clients wait for a
    /// shard's leader.</summary>
    private const long AloneMicros = 2_000_000;

    /// <summary>So long a new process waits for more clocks where those it knows disagree.</summary>
    private const long DisagreedMicros = 10_000_000;

    /// <summary>
    /// Members report their clocks once per second, so a delayed report has been replaced after this time.
    /// </summary>
    private const long ReplacedMicros = 1_500_000;

    private const long HeardMicrosMax = 30_000_000;
    private const long LookMicros = 100_000;

    /// <summary>The machine's clock counts whole milliseconds.</summary>
    private const long NoiseMicros = 2_000;

    private const int ReadingsMax = 5;

    private readonly Lock _gate = new();
    private readonly Dictionary<int, Heard> _heard = [];
    private readonly long _bornMicros = machine.MonotonicMicros;
    // The time of day less the monotonic time, as all offsets here.
    private long _offset = OffsetOf(machine) ?? (machine.WallMs * 1_000) - machine.MonotonicMicros;
    private long _nextLookMicros;
    private bool _isSettled;
    // Settled without word from anybody: good only until there is one.
    private bool _isAlone;
    private long _firstHeardMicros;
    private (long Offset, long SinceMicros)? _step;

    /// <summary>Whether there are other members to hear of.</summary>
    public bool HasOthers { get; set; } = true;

    public bool IsSettled
    {
        get
        {
            if (!Volatile.Read(ref _isSettled))
                Look(machine.MonotonicMicros);
            return Volatile.Read(ref _isSettled);
        }
    }

    public long MonotonicMicros => machine.MonotonicMicros;

    public long WallMs => WallMicros / 1_000;

    public long WallMicros => WallMicrosAt(machine.MonotonicMicros);

    public long WallMsAt(long monotonicMicros) => WallMicrosAt(monotonicMicros) / 1_000;

    /// <summary>What other members are told.</summary>
    public ClockReading Reading =>
        new(machine.WallMs, Volatile.Read(ref _isSettled) && !Volatile.Read(ref _isAlone) ? WallMs : 0);

    /// <summary>Another member's clocks, as it told them just now.</summary>
    public void Hear(int node, ClockReading reading)
    {
        var now = machine.MonotonicMicros;
        lock (_gate)
        {
            long? settled = reading.SettledMs == 0 ? null : (reading.SettledMs * 1_000) - now;
            _heard[node] = new Heard((reading.MachineMs * 1_000) - now, settled, now);
            if (_firstHeardMicros == 0)
                _firstHeardMicros = now;
            if (!_isSettled || _isAlone)
                Look(now);
        }
    }

    private long WallMicrosAt(long now)
    {
        if (now >= Volatile.Read(ref _nextLookMicros))
            Look(now);
        return now + Volatile.Read(ref _offset);
    }

    private void Look(long now)
    {
        lock (_gate)
        {
            Volatile.Write(ref _nextLookMicros, now + LookMicros);
            foreach (var (node, heard) in _heard)
            {
                if (now - heard.AtMicros > HeardMicrosMax)
                    _heard.Remove(node);
            }
            if (OffsetOf(machine) is not { } own)
                return;
            if (_isSettled && !_isAlone)
                Judge(Agreed(own) ?? _offset, now);
            else
                Settle(own, now);
        }
    }

    /// <summary>A thread that waits between the two clocks would take the wait for a step: such a reading does not
    /// count. Null when no other came.</summary>
    private static long? OffsetOf(IClock machine)
    {
        for (var reading = 0; reading < ReadingsMax; reading++)
        {
            var before = machine.MonotonicMicros;
            var wallMs = machine.WallMs;
            if (machine.MonotonicMicros - before < NoiseMicros)
                return (wallMs * 1_000) - before;
        }
        return null;
    }

    /// <summary>A new process has no time of its own to defend: it takes that of members which have one, or what most
    /// clocks say. Until then it serves nobody: keys that it takes for ended would be lost.</summary>
    private void Settle(long own, long now)
    {
        long[] settled = [.. _heard.Values.Select(heard => heard.Settled).OfType<long>()];
        var agreed = settled.Length > 0 ? Middle(settled) : Agreed(own);
        // A report is late by its time in transit, which includes any pause of this process.
        var mayBeLate = own - agreed is > 0 and var lag && lag <= now - _bornMicros + HeardMicrosMax;
        if (agreed is { } told && (Agree(told, own) || (mayBeLate && Array.Exists(settled, each => Agree(each, own)))))
            agreed = own;
        else if (mayBeLate && now - _firstHeardMicros < ReplacedMicros)
            agreed = null;
        Follow(agreed ?? _heard.Values.Select(heard => heard.Machine).Append(own).Min());
        var isAlone = _heard.Count == 0;
        var isTimeOver = isAlone ? now - _bornMicros >= AloneMicros : now - _firstHeardMicros >= DisagreedMicros;
        Volatile.Write(ref _isAlone, isAlone && HasOthers);
        Volatile.Write(ref _isSettled, (!isAlone && agreed is not null) || !HasOthers || isTimeOver);
    }

    private void Judge(long seen, long now)
    {
        if (Agree(seen, _offset))
            Follow(seen);
        else if (_step is not { } step || !Agree(step.Offset, seen))
            _step = (seen, now);
        else if (now - step.SinceMicros >= StepSeconds * 1_000_000L)
            Follow(seen);
    }

    private void Follow(long offset)
    {
        _step = null;
        if (Math.Abs(offset - _offset) >= NoiseMicros)
            Volatile.Write(ref _offset, offset);
    }

    /// <summary>The own clock if most agree with it, else what most say; null where there is no majority.</summary>
    private long? Agreed(long own)
    {
        long[] all = [own, .. _heard.Values.Select(heard => heard.Machine)];
        if (IsMost(own, all))
            return own;
        var middle = Middle(all);
        return IsMost(middle, all) ? middle : null;
    }

    private static long Middle(long[] offsets)
    {
        Array.Sort(offsets);
        return offsets[(offsets.Length - 1) / 2];
    }

    private static bool IsMost(long offset, long[] all) => 2 * all.Count(one => Agree(one, offset)) > all.Length;

    private static bool Agree(long one, long other) => Math.Abs(one - other) <= AgreementMs * 1_000L;

    private readonly record struct Heard(long Machine, long? Settled, long AtMicros);
}

/// <summary>The times that a member reports, in Unix milliseconds: its machine's clock and its cluster time. The latter
/// is 0 until it has settled.</summary>
public readonly record struct ClockReading(long MachineMs, long SettledMs);
