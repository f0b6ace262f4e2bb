namespace ShardStore.Storage.Checkpoints;

/// <summary>The threads that sync checkpoints. That can block for seconds, and the thread pool of a small node has no
/// thread to spare. Each store runs one checkpoint at a time, which bounds the queue.</summary>
internal sealed class SyncThreads : TaskScheduler
{
    /// <summary>A node runs this many checkpoints at a time.</summary>
    private const int Threads = 2;

    private static readonly WorkerThreads s_threads = new("checkpoint", Threads, ThreadPriorities.MakePreemptible);
    private static readonly TaskFactory s_factory = new(new SyncThreads());

    public static Task<T> RunAsync<T>(Func<T> work) => s_factory.StartNew(work);

    protected override void QueueTask(Task task) => s_threads.Queue(() => TryExecuteTask(task));

    protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => false;

    protected override IEnumerable<Task>? GetScheduledTasks() => null;
}
