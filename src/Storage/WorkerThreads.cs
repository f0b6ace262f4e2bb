namespace ShardStore.Storage;

/// <summary>Threads for work that would occupy the thread pool, which also serves clients and peers. They live as long
/// as the process, and the callers bound the queue.</summary>
public sealed class WorkerThreads
{
    // BlockingCollection spins before each wait, which takes CPU from clients between the slices of a paced copy.
    private readonly Queue<Action> _work = [];

    public WorkerThreads(string name, int count, Action? onStart = null)
    {
        for (var i = 0; i < count; i++)
            new Thread(() => Run(onStart)) { Name = $"{name}-{i}", IsBackground = true }.UnsafeStart();
    }

    /// <summary>The work must not throw.</summary>
    public void Queue(Action work)
    {
        lock (_work)
        {
            _work.Enqueue(work);
            Monitor.Pulse(_work);
        }
    }

    private void Run(Action? onStart)
    {
        onStart?.Invoke();
        while (true)
            RunNext();
    }

    /// <summary>A method of its own, so that a waiting thread does not keep the last item's memory alive.</summary>
    private void RunNext()
    {
        Action? work;
        lock (_work)
        {
            while (!_work.TryDequeue(out work))
                Monitor.Wait(_work);
        }
        work();
    }
}
