namespace ShardStore.Storage.Background;

/// <summary>Which background work gets the spare CPU first.</summary>
public enum WorkPriority
{
    /// <summary>Moves, splits, merges and backups, for which somebody waits.</summary>
    Copy = 0,

    /// <summary>Sealing, compaction and scrubbing.</summary>
    Upkeep = 1,
}

/// <summary>
/// Decides when a step of background work may run. It is a token bucket that fills with a share of the CPU that the
/// process may use, and that all CPU time of the process drains. Requests therefore displace background work as soon
/// as they arrive, and a step also pays for what it causes on other threads, such as sending and collecting garbage.
/// <para>A low thread priority is not enough, because the kernel pauses all threads of a container that has used up its
/// quota. Times are arguments, in microseconds. It is not thread-safe.</para>
/// </summary>
public sealed class CpuBudget(double cores)
{
    /// <summary>Background work fills the CPU up to this share. The rest absorbs the bursts of requests. It is below
    /// the balancer's default threshold, so that such work never looks like an overload.</summary>
    public const double UsedShareMax = 0.75;

    /// <summary>The share that copies get even on a saturated node, which they may have to relieve.</summary>
    public const double CopyShareMin = 0.05;

    private const double UpkeepShareMin = 0.01;

    /// <summary>Spare time is saved for a little longer than a tick, at which the event loops ask for it.</summary>
    private const double SavedMicrosMax = 25_000;

    /// <summary>Work resumes soon after a long overload.</summary>
    private const double OwedMicrosMax = 250_000;

    /// <summary>A step without spare CPU is charged this in advance, so that no others start before its end.</summary>
    private const long AdmissionCpuMicros = 100;

    /// <summary>The longest pause between two steps.</summary>
    private const long PauseMicrosMax = 1_000_000;

    private readonly long[] _overdueAtMicros = new long[2];
    private (long NowMicros, long CpuMicros)? _last;

    /// <summary>For how long the process could use <see cref="UsedShareMax"/> on its savings alone.</summary>
    private double _savedMicros;

    public double Cores { get; set; } = cores;

    /// <summary>The least time after the last call of <see cref="HasSpare"/> until there is spare CPU.</summary>
    public long OwedMicros => (long)Math.Max(0, -_savedMicros);

    /// <summary>Whether the process has used less CPU lately than it may.</summary>
    /// <param name="priority">Upkeep leaves half of the savings to copies.</param>
    /// <param name="nowMicros">A monotonic time.</param>
    /// <param name="processCpuMicros">The CPU time of the whole process so far.</param>
    public bool HasSpare(WorkPriority priority, long nowMicros, long processCpuMicros)
    {
        var (thenMicros, cpuMicros) = _last ?? (nowMicros, processCpuMicros);
        _last = (nowMicros, processCpuMicros);
        _savedMicros = Math.Clamp(
            _savedMicros + (nowMicros - thenMicros) - ((processCpuMicros - cpuMicros) / (UsedShareMax * Cores)),
            -OwedMicrosMax, SavedMicrosMax);
        return _savedMicros > ReservedMicros(priority);
    }

    /// <summary>Whether a step may start now. The caller must then run it, and <see cref="Charge"/> it.</summary>
    public bool TryAdmit(WorkPriority priority, long nowMicros, long processCpuMicros)
    {
        if (HasSpare(priority, nowMicros, processCpuMicros))
            return true;
        if (nowMicros < _overdueAtMicros[(int)priority])
            return false;
        Charge(priority, nowMicros, AdmissionCpuMicros);
        return true;
    }

    /// <summary>The least time after a refusal until a step can be admitted.</summary>
    public long WaitMicros(WorkPriority priority, long nowMicros) =>
        Math.Min((long)(ReservedMicros(priority) - _savedMicros), _overdueAtMicros[(int)priority] - nowMicros);

    /// <summary>Counts a step against the least share of its priority.</summary>
    public void Charge(WorkPriority priority, long nowMicros, long stepCpuMicros)
    {
        double share = priority == WorkPriority.Copy ? CopyShareMin : UpkeepShareMin;
        ref long overdueAt = ref _overdueAtMicros[(int)priority];
        overdueAt = Math.Min(
            Math.Max(overdueAt, nowMicros) + (long)(stepCpuMicros / (share * Cores)), nowMicros + PauseMicrosMax);
    }

    private static double ReservedMicros(WorkPriority priority) =>
        priority == WorkPriority.Copy ? 0 : SavedMicrosMax / 2;
}
