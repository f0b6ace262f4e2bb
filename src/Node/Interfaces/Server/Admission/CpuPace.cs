using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Interfaces.Server.Admission;

/// <summary>Keeps the process below the CPU quota of its container. When the quota of a period is used up, the kernel
/// stops all threads until the next one, usually for most of 100 ms. If deep pipelines pause shortly before that, the
/// node stays responsive for its other clients. Thread-safe.</summary>
/// <param name="readQuotaCores">Returns null if there is no quota.</param>
/// <param name="readCpuMicros">Returns the CPU time of the process so far.</param>
public sealed class CpuPace(Func<double?> readQuotaCores, Func<long> readCpuMicros)
{
    /// <summary>The rest covers the work that is in flight when a pause begins.</summary>
    internal const double UsedPart = 0.8;

    /// <summary>Clients get a turn after this time even if background work alone uses up the quota.</summary>
    internal const long PauseMicrosMax = 100_000;

    private const long CheckMicros = 2_000;
    private const long CreditMicros = 10_000;

    /// <summary>The quota of a running container can change.</summary>
    private const long QuotaMicros = 2_000_000;

    private double? _cores;
    private long _nextQuotaMicros;
    private long _nextCheckMicros;
    private long _cpuMicros;
    private long _paidUntilMicros;
    private bool _isPaused;

    public static CpuPace OfProcess() => new(
        static () => CgroupLimits.Read().CpuCores, static () => (long)Environment.CpuUsage.TotalTime.TotalMicroseconds);

    /// <summary>Returns when deep pipelines may continue, which may be in the past.</summary>
    internal long ResumeMicrosAt(long nowMicros)
    {
        var due = Volatile.Read(ref _nextCheckMicros);
        if (nowMicros >= due && Interlocked.CompareExchange(ref _nextCheckMicros, long.MaxValue, due) == due)
            Volatile.Write(ref _nextCheckMicros, Check(nowMicros));
        return Volatile.Read(ref _paidUntilMicros);
    }

    /// <summary>Returns the time of the next check.</summary>
    private long Check(long nowMicros)
    {
        if (nowMicros >= _nextQuotaMicros)
            (_cores, _nextQuotaMicros) = (readQuotaCores(), nowMicros + QuotaMicros);
        if (_cores is not { } cores)
            return _nextQuotaMicros;
        // The CPU that was used during a pause counts only after the waiting clients have had a turn.
        if (_isPaused)
        {
            _isPaused = false;
            return nowMicros + CheckMicros;
        }
        var cpuMicros = readCpuMicros();
        var paidUntil = _paidUntilMicros + (long)((cpuMicros - _cpuMicros) / (cores * UsedPart));
        paidUntil = Math.Clamp(paidUntil, nowMicros - CreditMicros, nowMicros + PauseMicrosMax);
        Volatile.Write(ref _paidUntilMicros, paidUntil);
        (_cpuMicros, _isPaused) = (cpuMicros, paidUntil > nowMicros);
        return _isPaused ? paidUntil : nowMicros + CheckMicros;
    }
}
