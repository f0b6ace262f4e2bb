using ShardStore.Node.Network.Clocks;
using ShardStore.Storage.Background;

namespace ShardStore.Node.Hosting;

/// <summary>Makes a round of the balancer wait for the CPU budget between its steps. For one thread at a time.
/// </summary>
/// <param name="isAwaited">Whether anybody waits for the round. It is called during the pauses.</param>
internal sealed class RoundPacer(Func<bool> isAwaited)
{
    /// <summary>The controller's rounds get this share of a saturated node, because they also decide on repairs and on
    /// its relief.</summary>
    private const double AwaitedShareMin = 0.1;

    /// <summary>The other voters forecast only to be prepared.</summary>
    private const double ShareMin = 0.02;

    /// <summary>A wakeup costs CPU too, so shorter steps are run together.</summary>
    private const long StepMicrosMin = 1_000;

    /// <summary>After a longer time, the thread has done other work than that of a round.</summary>
    private const long StepMicrosMax = 500_000;

    private readonly Func<double> _shareMin = () => isAwaited() ? AwaitedShareMin : ShareMin;
    private long _resumedMicros;
    private long _cpuMicros;
    private (int Thread, long Micros) _resumedCpu;

    /// <summary>The CPU time of all steps so far. Any thread.</summary>
    public long CpuMicros => Volatile.Read(ref _cpuMicros);

    public void Pause()
    {
        var nowMicros = SystemClock.NowMicros;
        if (nowMicros - _resumedMicros < StepMicrosMin)
            return;
        var thread = Environment.CurrentManagedThreadId;
        var isSameRound = thread == _resumedCpu.Thread && nowMicros - _resumedMicros < StepMicrosMax;
        var stepMicros = isSameRound ? ThreadCpu.Micros() - _resumedCpu.Micros : 0;
        Interlocked.Add(ref _cpuMicros, stepMicros);
        BackgroundPool.Shared.WaitForTurn(stepMicros, _shareMin);
        _resumedCpu = (thread, ThreadCpu.Micros());
        _resumedMicros = SystemClock.NowMicros;
    }
}
