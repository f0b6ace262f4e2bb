using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;
using ShardStore.Storage;
using ShardStore.Storage.Background;

namespace ShardStore.Node.Hosting;

/// <summary>Background work on the thread pool, or on threads of their own, its end brought back to the loop.
/// </summary>
public sealed class PoolBackground(Mailbox mailbox) : IBackground, IAsyncDisposable
{
    // A long script has a client waiting for it, so it does not wait for spare CPU.
    private static readonly Lazy<WorkerThreads> s_longWork = new(() => new("long-work", Environment.ProcessorCount));

    private static readonly TaskFactory s_largeWrites = NewLimitedFactory();
    private static readonly TaskFactory s_largeReads = NewLimitedFactory();

    private readonly CancellationTokenSource _stopping = new();
    private readonly ConcurrentDictionary<Task, bool> _tasks = [];

    public CancellationToken Stopping => _stopping.Token;

    public void Run(Action work, Action<Exception?> done) =>
        ThreadPool.UnsafeQueueUserWorkItem(_ => RunAndTell(work, done), null);

    public void RunTask(Func<Task> work, Action<Exception?> done)
    {
        var start = new Task<Task>(work);
        var task = start.Unwrap();
        // A task that is not yet listed when the node stops must find that it is cancelled.
        _tasks[task] = true;
        start.Start(TaskScheduler.Default);
        _ = task.ContinueWith(
            ended =>
            {
                _tasks.TryRemove(ended, out _);
                if (!Stopping.IsCancellationRequested)
                    RunAndTell(ended.GetAwaiter().GetResult, done);
            },
            TaskScheduler.Default);
    }

    /// <summary>Cancels the tasks and waits for them. Other work can still be run.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await Task.WhenAll(_tasks.Keys).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public void RunWhenSpare(WorkPriority priority, Action work, Action<Exception?> done) =>
        BackgroundPool.Shared.Queue(priority, () =>
        {
            RunAndTell(work, done);
            return false;
        });

    public Task RunWhenSpareAsync(WorkPriority priority, Action work) => BackgroundPool.Shared.RunAsync(priority, work);

    public bool TryAdmit(WorkPriority priority) => BackgroundPool.Shared.TryAdmit(priority);

    public void RunNow(WorkPriority priority, Action work, Action<Exception?> done) =>
        BackgroundPool.Shared.RunNow(priority, () => RunAndTell(work, done));

    public void RunLong(Action work, Action<Exception?> done) =>
        s_longWork.Value.Queue(() => RunAndTell(work, done));

    public void RunDiskRead(Action work, Action<Exception?> done) =>
        DiskReadPool.Shared.Queue(() => RunAndTell(work, done));

    public void RunLargeWrite(Action work, Action<Exception?> done) =>
        _ = s_largeWrites.StartNew(() => RunAndTell(work, done));

    public void RunLargeRead(Action work, Action<Exception?> done) =>
        _ = s_largeReads.StartNew(() => RunAndTell(work, done));

    private static TaskFactory NewLimitedFactory() => new(
        CancellationToken.None, TaskCreationOptions.HideScheduler, TaskContinuationOptions.None,
        new ConcurrentExclusiveSchedulerPair(TaskScheduler.Default, HeapLimits.OfThisProcess.LargeTasksMax)
            .ConcurrentScheduler);

    [SuppressMessage("Design", "CA1031", Justification = "Whatever ended the work is handed to its owner.")]
    private void RunAndTell(Action work, Action<Exception?> done)
    {
        Exception? failure = null;
        try
        {
            work();
        }
        catch (Exception caught)
        {
            failure = caught;
        }
        mailbox.Post(() => done(failure));
    }
}
