using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using ShardStore.Node.Replication;
using ShardStore.Storage;

namespace ShardStore.Node.Hosting;

/// <summary>Background work on the thread pool, or on threads of low priority, its end brought back to the loop.
/// </summary>
public sealed class PoolBackground(Mailbox mailbox) : IBackground
{
    public void Run(Action work, Action<Exception?> done) =>
        ThreadPool.UnsafeQueueUserWorkItem(_ => RunAndTell(work, done), null);

    public void RunAtLeisure(Action work, Action<Exception?> done) =>
        LeisureThreads.Shared.Queue(() => RunAndTell(work, done));

    public void RunDiskRead(Action work, Action<Exception?> done) =>
        DiskReadPool.Shared.Queue(() => RunAndTell(work, done));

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

/// <summary>As many threads as there are cores, for work that must not take them from clients: copies of shards that
/// are sent and received, and what is read again to find damage.</summary>
internal sealed class LeisureThreads
{
    public static readonly LeisureThreads Shared = new();

    private readonly BlockingCollection<Action> _work = [];

    private LeisureThreads()
    {
        for (var i = 0; i < Environment.ProcessorCount; i++)
            new Thread(Run) { Name = $"leisure-{i}", IsBackground = true }.Start();
    }

    public void Queue(Action work) => _work.Add(work);

    private void Run()
    {
        ThreadPriorities.Lower();
        foreach (var work in _work.GetConsumingEnumerable())
            work();
    }
}
