using System.Runtime;
using ShardStore.Storage.Background;

namespace ShardStore.Node.Hosting;

/// <summary>Where the time of an event loop went.</summary>
/// <param name="CpuMicros">The thread's CPU time, which includes its compiling and garbage collecting.</param>
/// <param name="PausedMicros">For how long garbage collections paused the whole process.</param>
/// <param name="CompilingMicros">For how long the thread compiled methods on their first call.</param>
public readonly record struct TurnCost(long CpuMicros, long PausedMicros, long CompilingMicros)
{
    /// <summary>The totals so far.</summary>
    public static TurnCost OfThisThread() => new(
        ThreadCpu.Micros(), (long)GC.GetTotalPauseDuration().TotalMicroseconds,
        (long)JitInfo.GetCompilationTime(currentThread: true).TotalMicroseconds);

    public TurnCost Since(TurnCost earlier) => new(
        CpuMicros - earlier.CpuMicros, PausedMicros - earlier.PausedMicros, CompilingMicros - earlier.CompilingMicros);
}
