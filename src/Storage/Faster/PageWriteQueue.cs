using System.Collections.Concurrent;

namespace ShardStore.Storage.Faster;

/// <summary>Runs the page writes of one log on the thread pool, in order and one at a time. A checkpoint submits all
/// its pages at once, and requests that need the pool must not wait behind thousands of them. The pages in memory
/// bound the queue.</summary>
internal sealed class PageWriteQueue : IThreadPoolWorkItem
{
    private readonly ConcurrentQueue<Action> _writes = new();
    private int _unfinished;

    public void Add(Action write)
    {
        _writes.Enqueue(write);
        if (Interlocked.Increment(ref _unfinished) == 1)
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    public void WaitUntilEmpty()
    {
        SpinWait wait = default;
        while (Volatile.Read(ref _unfinished) != 0)
            wait.SpinOnce();
    }

    void IThreadPoolWorkItem.Execute()
    {
        if (_writes.TryDequeue(out Action? write))
            write();
        if (Interlocked.Decrement(ref _unfinished) > 0)
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }
}
