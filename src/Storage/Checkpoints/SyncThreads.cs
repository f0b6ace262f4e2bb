using System.Collections.Concurrent;

namespace ShardStore.Storage.Checkpoints;

/// <summary>The threads that sync checkpoints. That can block for seconds, and the thread pool of a small node has no
/// thread to spare. Each store runs one checkpoint at a time, which bounds the queue.</summary>
internal sealed class SyncThreads : TaskScheduler
{
    /// <summary>A node runs this many checkpoints at a time.</summary>
    private const int Threads = 2;

    private static readonly BlockingCollection<Task> s_queue = [];
    private static readonly TaskFactory s_factory = new(new SyncThreads());

    private SyncThreads()
    {
        for (int i = 0; i < Threads; i++)
            new Thread(Work) { Name = $"checkpoint-{i}", IsBackground = true }.UnsafeStart();
    }

    public static Task<T> RunAsync<T>(Func<T> work) => s_factory.StartNew(work);

    protected override void QueueTask(Task task) => s_queue.Add(task);

    protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => false;

    protected override IEnumerable<Task> GetScheduledTasks() => s_queue;

    private void Work()
    {
        ThreadPriorities.MakePreemptible();
        while (true)
            TryExecuteTask(s_queue.Take());
    }
}
