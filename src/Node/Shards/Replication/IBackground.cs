using ShardStore.Storage.Background;

namespace ShardStore.Node.Shards.Replication;

/// <summary>One of the methods of <see cref="IBackground"/>.</summary>
public delegate void BackgroundRunner(Action work, Action<Exception?> done);

/// <summary>Runs disk and compression work off the loop and brings its result back onto it. The simulator runs both
/// in its one thread, some virtual time apart.</summary>
public interface IBackground
{
    /// <summary>Is cancelled when the node stops.</summary>
    CancellationToken Stopping { get; }

    /// <summary><paramref name="work"/> elsewhere, then <paramref name="done"/> on the loop with null or the
    /// exception that ended it.</summary>
    void Run(Action work, Action<Exception?> done);

    /// <summary>The same for work that waits for another service. It must end soon after <see cref="Stopping"/>,
    /// because the node waits for it before it closes its files. <paramref name="done"/> is not called then.</summary>
    void RunTask(Func<Task> work, Action<Exception?> done);

    /// <summary>The same for work that has a result.</summary>
    void Compute<T>(Func<T> work, Action<T> done, Action<Exception> failed)
    {
        T result = default!;
        Run(() => result = work(), failure =>
        {
            if (failure is null)
                done(result);
            else
                failed(failure);
        });
    }

    /// <summary>The same for a step of a few milliseconds that waits until the node has CPU to spare.</summary>
    void RunWhenSpare(WorkPriority priority, Action work, Action<Exception?> done);

    /// <summary>The same within the work of <see cref="RunTask"/>.</summary>
    Task RunWhenSpareAsync(WorkPriority priority, Action work);

    /// <summary>Whether such a step may run now. A step that keeps requests from a store asks before it takes the
    /// store, and then uses <see cref="RunNow"/>.</summary>
    bool TryAdmit(WorkPriority priority);

    /// <summary>Runs a step that has been admitted, or that protects data or disk space.</summary>
    void RunNow(WorkPriority priority, Action work, Action<Exception?> done);

    /// <summary>The same as <see cref="Run"/> for work that may compute for seconds, and would starve the thread
    /// pool.</summary>
    void RunLong(Action work, Action<Exception?> done) => Run(work, done);

    /// <summary>The same for a write that may hold large values, of which only a few may run at the same time.
    /// </summary>
    void RunLargeWrite(Action work, Action<Exception?> done) => Run(work, done);

    /// <summary>The same for a read. Reads have a limit of their own, so that they cannot hold up the log.</summary>
    void RunLargeRead(Action work, Action<Exception?> done) => Run(work, done);

    /// <summary>The same for work that mostly waits for the disk, much of which may run at the same time.</summary>
    void RunDiskRead(Action work, Action<Exception?> done) => Run(work, done);
}
