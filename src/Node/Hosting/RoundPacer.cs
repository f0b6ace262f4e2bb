using ShardStore.Node.Network.Clocks;
using ShardStore.Storage.Background;

namespace ShardStore.Node.Hosting;

/// <summary>Makes a round of the balancer wait for the CPU budget between its steps. The wait is bounded, because the
/// round also decides on repairs and on the relief of this very node. For one thread at a time.</summary>
internal sealed class RoundPacer
{
    private const long PatienceMicrosMax = 4_000_000;

    /// <summary>Rounds wait for at most this share of the time.</summary>
    private const double WaitShareMax = 0.5;

    /// <summary>A wakeup costs CPU too, so shorter steps are run together.</summary>
    private const long StepMicrosMin = 1_000;

    /// <summary>After a longer time, the thread has done other work than that of a round.</summary>
    private const long StepMicrosMax = 500_000;

    private double _patienceMicros = PatienceMicrosMax;
    private long _lastMicros = SystemClock.NowMicros;
    private long _resumedMicros;
    private (int Thread, long Micros) _cpu;

    public void Pause()
    {
        var nowMicros = SystemClock.NowMicros;
        if (nowMicros - _resumedMicros < StepMicrosMin)
            return;
        _patienceMicros = Math.Min(PatienceMicrosMax, _patienceMicros + (WaitShareMax * (nowMicros - _lastMicros)));
        _lastMicros = nowMicros;
        var cpu = (Thread: Environment.CurrentManagedThreadId, Micros: ThreadCpu.Micros());
        var isSameRound = cpu.Thread == _cpu.Thread && nowMicros - _resumedMicros < StepMicrosMax;
        var stepMicros = isSameRound ? cpu.Micros - _cpu.Micros : StepMicrosMin;
        if (_patienceMicros > 0)
            BackgroundPool.Shared.WaitForTurn(stepMicros, (long)_patienceMicros);
        (_cpu, _resumedMicros) = (cpu with { Micros = ThreadCpu.Micros() }, SystemClock.NowMicros);
        _patienceMicros -= _resumedMicros - nowMicros;
    }
}
