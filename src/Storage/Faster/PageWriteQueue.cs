using System.Collections.Concurrent;

namespace ShardStore.Storage.Faster;

/// <summary>Runs the page writes of one log in order and one at a time, so that other logs do not wait behind the
/// thousands of pages that a checkpoint submits at once. The pages in memory bound the queue.</summary>
internal sealed class PageWriteQueue
{
    // A write may wait for the disk, which would block a thread of the pool.
    private static readonly WorkerThreads s_threads =
        new("page-write", Math.Clamp(Environment.ProcessorCount, 2, 8), ThreadPriorities.MakePreemptible);

    private readonly ConcurrentQueue<Action> _writes = new();
    private int _unfinished;

    /// <summary>A thread inherits the priority of its creator, and the first write may come from a thread of low
    /// priority.</summary>
    public static void StartThreads() => GC.KeepAlive(s_threads);

    public void Add(Action write)
    {
        _writes.Enqueue(write);
        if (Interlocked.Increment(ref _unfinished) == 1)
            s_threads.Queue(WriteNext);
    }

    public void WaitUntilEmpty()
    {
        SpinWait wait = default;
        while (Volatile.Read(ref _unfinished) != 0)
            wait.SpinOnce();
    }

    private void WriteNext()
    {
        if (_writes.TryDequeue(out Action? write))
            write();
        if (Interlocked.Decrement(ref _unfinished) > 0)
            s_threads.Queue(WriteNext);
    }
}
