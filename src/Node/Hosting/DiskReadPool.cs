namespace ShardStore.Node.Hosting;

/// <summary>Threads that wait for reads from disk. The .NET thread pool has about one thread per core, which is too few
/// to keep a disk busy, and blocking them would delay all other background work. Threads are started as needed. The
/// callers limit the length of the queue.</summary>
internal sealed class DiskReadPool
{
    public static readonly DiskReadPool Shared = new();

    private const int ThreadsMax = 64;
    private const int StackBytes = 1 << 20;

    private readonly Queue<Action> _work = new();
    private readonly object _gate = new();
    private int _threads;
    private int _idle;

    public void Queue(Action work)
    {
        lock (_gate)
        {
            _work.Enqueue(work);
            Monitor.Pulse(_gate);
            if (_work.Count <= _idle || _threads == ThreadsMax)
                return;
            _threads++;
        }
        new Thread(Run, StackBytes) { Name = "disk-read", IsBackground = true }.UnsafeStart();
    }

    private void Run()
    {
        while (true)
            Take()();
    }

    private Action Take()
    {
        lock (_gate)
        {
            _idle++;
            while (_work.Count == 0)
                Monitor.Wait(_gate);
            _idle--;
            return _work.Dequeue();
        }
    }
}
