namespace ShardStore.Node.Hosting;

/// <summary>Keeps the optimizing compiler within the node's spare CPU. Hundreds of methods become due at once, and in a
/// container their compilation would use up the quota, for which the kernel pauses all threads. For one thread, which
/// calls it every few milliseconds while clients are active.</summary>
/// <param name="compiler">The process has one.</param>
/// <param name="hasSpare">Whether the process has CPU to spare.</param>
internal sealed class CompilerPacer(ITieredCompiler compiler, Func<bool> hasSpare)
{
    /// <summary>Optimized code needs about half of the CPU, so even a saturated node compiles with this share.
    /// </summary>
    public const double ShareMin = 0.05;

    /// <summary>A longer compilation probably includes pauses of the container.</summary>
    private const long UnpausedMicrosMax = 10_000;

    /// <summary>After a pause of the container, the compiler's thread has woken up within this time.</summary>
    private const long WakeMicros = 2_000;

    /// <summary>A saturated node compiles at least one method in this time.</summary>
    private const long HoldMicrosMax = 3_000_000;

    private volatile float _quotaCores;
    private long _methods;
    private long _compiledMicros;
    private long _overdueAtMicros;
    private long _delayedAtMicros;
    private long _delayDueMicros;

    /// <summary>Any thread. Without a quota, the kernel lets the other threads run beside the compiler.</summary>
    public void SetQuota(double? cores) => _quotaCores = (float)(cores ?? 0);

    public void Turn(long nowMicros)
    {
        var share = ShareMin * _quotaCores;
        if (share == 0)
            return;
        if (compiler.Methods != _methods)
        {
            var owedMicros = CpuOf(compiler.CompiledMicros - _compiledMicros);
            _overdueAtMicros = Math.Max(_overdueAtMicros, nowMicros) + (long)(owedMicros / share);
            _overdueAtMicros = Math.Min(_overdueAtMicros, nowMicros + HoldMicrosMax);
            NoteCompiled();
        }
        if (nowMicros >= _overdueAtMicros || nowMicros < _delayDueMicros)
            return;
        if (hasSpare())
            _overdueAtMicros = 0;
        else
            Delay(nowMicros);
    }

    /// <summary>The compiler resumes after a delay in which it has not been delayed again. A pause of the container
    /// outlasts a delay, and both threads then wake up together, so this call may still count for the old one.
    /// </summary>
    private void Delay(long nowMicros)
    {
        var wasPaused = nowMicros - _delayedAtMicros >= compiler.DelayMicros;
        _delayedAtMicros = nowMicros;
        _delayDueMicros = nowMicros + (wasPaused ? WakeMicros : compiler.DelayMicros / 2);
        compiler.Delay();
        NoteCompiled();
    }

    /// <summary>The compiler shares the quota with the event loop.</summary>
    private double CpuOf(long elapsedMicros) => Math.Min(elapsedMicros, UnpausedMicrosMax)
        + (Math.Max(0, elapsedMicros - UnpausedMicrosMax) * Math.Min(1, _quotaCores / 2));

    private void NoteCompiled() => (_methods, _compiledMicros) = (compiler.Methods, compiler.CompiledMicros);
}
