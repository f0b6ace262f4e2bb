namespace ShardStore.Node.Interfaces.Server.Admission;

/// <summary>
/// Limits the units that one loop has in flight to what the cluster completes within a target latency. Like a
/// congestion window, it shrinks while replies are late and grows while it is full, so it needs to know neither the
/// speed of the nodes nor where the bottleneck is.
/// <para>A slow disk or network causes latency that no smaller window would remove, so the target is at least a
/// multiple of the fastest recent write. A standing queue would raise that measurement, and the queue with it. As in
/// BBR, the window therefore drains now and then, and the wall clock makes all nodes do that together.</para>
/// </summary>
/// <param name="wallMs">Reads the wall clock.</param>
internal sealed class AdmissionWindow(Func<long> wallMs)
{
    public const long UnitsMin = 256;

    /// <summary>The limit while nothing is known: a full pipeline of small writes.</summary>
    public const long UnitsUsual = 4096;

    public const long UsualTargetMicros = 12_000;

    /// <summary>Larger batches cost less CPU per request, so bulk loads that have the cluster to themselves get these.
    /// </summary>
    public const long BulkTargetMicros = 80_000;

    private const long UnitsMax = 1 << 20;
    private const long TargetMicrosMax = 1_000_000;

    /// <summary>A write usually waits for the sync in progress, and then for its own.</summary>
    private const double TargetPerFastest = 2.5;

    /// <summary>A read needs one round trip. If reads took the whole target, writes would take several times as long.
    /// </summary>
    private const double WritePerReadLatency = 2.5;

    private const long ProbePeriodMs = 4_000;
    private const int DrainIntervals = 3;
    private const long QuietMicros = 1_000_000;
    private const long OverdueMicrosMin = 100_000;

    private double _limit = UnitsUsual;
    private long _intervalEndMicros;
    private long _quietMicros;
    private long _sampledUnits;
    private long _sampledMicros;
    private bool _isOpen = true;
    private bool _wasFull;

    private Fastest _ofInterval = Fastest.None;
    private Fastest _ofPeriod = Fastest.None;

    // It starts at zero, because the first requests may already meet a queue.
    private Fastest _ofLastPeriod;
    private long _periodEndMicros;
    private long _probeStartMicros = long.MaxValue;
    private bool _isProbing;
    private int _drainedIntervals;

    // The units in flight that were admitted in this epoch and in the one before. Older ones are overdue.
    private long _recentUnits;
    private long _olderUnits;
    private long _epoch;

    public long Limit => _isProbing ? UnitsMin : (long)_limit;

    public long InFlight => _recentUnits + _olderUnits;

    public long TargetMicros { get; private set; } = UsualTargetMicros;

    /// <summary>The mean latency of the last interval, as a multiple of the target.</summary>
    public double Lateness { get; private set; }

    /// <summary>Loops that see the same latency get windows in proportion to this.</summary>
    public double Weight { get; set; } = 1;

    /// <summary>No client would gain from a short queue.</summary>
    public bool IsBulkOnly
    {
        get;
        set
        {
            if (field && !value)
                _intervalEndMicros = 0;
            field = value;
        }
    }

    /// <summary>Work that takes this long probably waits for a leader or a lock, and must not keep out other work.
    /// </summary>
    public long OverdueMicros => Math.Max(OverdueMicrosMin, 4 * TargetMicros);

    /// <summary>When room may appear even if nothing completes.</summary>
    public long EpochEndMicros { get; private set; }

    /// <summary>A full window opens again only when half of it is free. Requests then start in waves, which share
    /// their log entries and syncs.</summary>
    public bool HasRoom()
    {
        _isOpen = InFlight < (_isOpen ? Limit : Limit / 2);
        _wasFull |= !_isOpen;
        return _isOpen;
    }

    public void Add(ref Claim claim, long units)
    {
        var before = Release(ref claim, long.MaxValue);
        claim = new Claim(before + units, _epoch);
        _recentUnits += claim.Units;
    }

    /// <summary>Returns how many of the units the claim still had.</summary>
    public long Release(ref Claim claim, long units)
    {
        var held = _epoch - claim.Epoch > 1 ? 0 : claim.Units;
        units = Math.Min(units, held);
        (claim.Epoch == _epoch ? ref _recentUnits : ref _olderUnits) -= units;
        claim = claim with { Units = held - units };
        return units;
    }

    /// <summary>Records the latency of a request that could not be answered at once.</summary>
    public void Sample(long units, long micros, bool isWrite)
    {
        micros = isWrite ? micros : (long)(micros * WritePerReadLatency);
        _sampledUnits += units;
        // A few requests that waited for an election say little about the queues.
        _sampledMicros += units * Math.Min(micros, 8 * TargetMicros);
        ref var fastest = ref isWrite ? ref _ofInterval.WriteMicros : ref _ofInterval.ReadMicros;
        fastest = Math.Min(fastest, micros);
    }

    public void Advance(long nowMicros)
    {
        if (nowMicros >= EpochEndMicros)
        {
            (_olderUnits, _recentUnits, EpochEndMicros) = (_recentUnits, 0, nowMicros + OverdueMicros);
            _epoch++;
        }
        _isProbing = nowMicros >= _probeStartMicros && nowMicros - _probeStartMicros < 2 * TargetMicros;
        if (nowMicros >= (_sampledUnits > 0 ? _intervalEndMicros : _quietMicros))
            EndInterval(nowMicros);
    }

    private void EndInterval(long nowMicros)
    {
        // Replies that stay late with the smallest window show that the disk or the network has become slower.
        _drainedIntervals = _limit <= UnitsMin && Lateness > 1 ? _drainedIntervals + 1 : 0;
        if (_drainedIntervals > DrainIntervals)
            (_ofPeriod, _ofLastPeriod) = (Fastest.None, Fastest.None);
        else if (nowMicros >= _periodEndMicros && _ofPeriod != Fastest.None)
            (_ofLastPeriod, _ofPeriod) = (_ofPeriod, Fastest.None);
        if (_ofPeriod == Fastest.None)
            _periodEndMicros = nowMicros + (ProbePeriodMs * 1000);
        _ofPeriod = _ofPeriod.With(_ofInterval);

        // A smaller window tolerates more latency, so that loops which share a bottleneck converge on their shares.
        var wanted = (IsBulkOnly ? BulkTargetMicros : UsualTargetMicros) * Math.Pow(Weight * UnitsUsual / _limit, 0.25);
        var unavoidable = TargetPerFastest * _ofPeriod.With(_ofLastPeriod).Micros;
        TargetMicros = (long)Math.Min(Math.Max(wanted, unavoidable), TargetMicrosMax);
        Lateness = _sampledUnits == 0 ? 0 : (double)_sampledMicros / _sampledUnits / TargetMicros;
        Resize();
        if (_wasFull && !_isProbing)
            _probeStartMicros = nowMicros + (1000 * (ProbePeriodMs - (wallMs() % ProbePeriodMs)));
        (_sampledUnits, _sampledMicros, _wasFull, _ofInterval) = (0, 0, false, Fastest.None);
        _intervalEndMicros = nowMicros + (2 * TargetMicros);
        _quietMicros = _intervalEndMicros + QuietMicros;
    }

    /// <summary>Corrects half of the error, because the effect shows only in the next interval. A single stall can
    /// therefore take only a part of the window.</summary>
    private void Resize()
    {
        if (_sampledUnits == 0)
            _limit = UnitsUsual;
        else if (Lateness > 1)
            _limit = Math.Max(UnitsMin, _limit * Math.Max(0.7, (1 + (1 / Lateness)) / 2));
        else if ((_wasFull && !_isProbing) || _limit < UnitsUsual)
            _limit = Math.Min(UnitsMax, _limit * Math.Min(1.5, (1 + (1 / Lateness)) / 2));
        else if (!_wasFull)
            _limit = Math.Max(UnitsUsual, _limit * 0.95);
    }

    /// <summary>The part of the window that one connection holds.</summary>
    internal readonly record struct Claim(long Units, long Epoch);

    private record struct Fastest
    {
        public static readonly Fastest None = new() { WriteMicros = long.MaxValue, ReadMicros = long.MaxValue };

        public long WriteMicros;
        public long ReadMicros;

        /// <summary>Reads count only if there are no writes, because they would hide a slow disk.</summary>
        public readonly long Micros =>
            WriteMicros < long.MaxValue ? WriteMicros : ReadMicros < long.MaxValue ? ReadMicros : 0;

        public readonly Fastest With(Fastest other) => new()
        {
            WriteMicros = Math.Min(WriteMicros, other.WriteMicros),
            ReadMicros = Math.Min(ReadMicros, other.ReadMicros),
        };
    }
}
