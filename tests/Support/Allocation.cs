namespace ShardStore.Tests;

/// <summary>Measures what code allocates on the calling thread.</summary>
internal static class Allocation
{
    /// <summary>The least of several runs. The first run fills caches, and the runtime itself now and then adds a few
    /// kilobytes to a thread's count; what the code allocates shows in every run.</summary>
    public static long Bytes(Action action) => Enumerable.Range(0, 5).Min(_ => Once(action));

    public static long Once(Action action)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        action();
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }
}
