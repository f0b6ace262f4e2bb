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
    public const double ShareMin = 0.1;

    /// <summary>A longer time probably includes a pause of the container.</summary>
    private const long OwedMicrosMax = 10_000;

    private volatile float _quotaCores;
    private long _methods;
    private long _compiledMicros;
    private long _overdueAtMicros;
    private long _resumesAtMicros;

    /// <summary>Any thread. Without a quota, the kernel lets the other threads run beside the compiler.</summary>
    public void SetQuota(double? cores) => _quotaCores = (float)(cores ?? 0);

    public void Turn(long nowMicros)
    {
        var share = ShareMin * _quotaCores;
        if (share == 0)
            return;
        if (compiler.Methods != _methods)
        {
            var owedMicros = (share * Math.Max(0, _overdueAtMicros - nowMicros))
                + (compiler.CompiledMicros - _compiledMicros);
            _overdueAtMicros = nowMicros + (long)(Math.Min(owedMicros, OwedMicrosMax) / share);
            NoteCompiled();
        }
        if (nowMicros >= _overdueAtMicros || nowMicros < _resumesAtMicros - (compiler.DelayMicros / 2))
            return;
        if (hasSpare())
        {
            _overdueAtMicros = 0;
            return;
        }
        _resumesAtMicros = Math.Max(_resumesAtMicros, nowMicros) + compiler.DelayMicros;
        compiler.Delay();
        NoteCompiled();
    }

    private void NoteCompiled() => (_methods, _compiledMicros) = (compiler.Methods, compiler.CompiledMicros);
}
