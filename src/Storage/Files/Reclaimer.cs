using System.Collections.Concurrent;
using System.Diagnostics;

namespace ShardStore.Storage.Files;

/// <summary>Returns disk blocks and memory to the operating system on a thread of its own. Freeing a file can occupy
/// the disk for milliseconds, so the thread rests after each one and lets the syncs of the Raft log through.</summary>
internal static class Reclaimer
{
    /// <summary>Most items hold a file descriptor. Beyond this many, the caller does the work itself.</summary>
    private const int QueuedMax = 512;
    private const int RestMsMax = 20;
    private static readonly BlockingCollection<Action[]> s_queue = Start();

    /// <summary>Nothing waits for its turn, although one item may be in progress.</summary>
    public static bool IsIdle => s_queue.Count == 0;

    /// <summary>The steps take one place in the queue together, and must not throw.</summary>
    public static void Queue(params Action[] steps)
    {
        if (!s_queue.TryAdd(steps))
            Array.ForEach(steps, static step => step());
    }

    private static BlockingCollection<Action[]> Start()
    {
        BlockingCollection<Action[]> queue = new(QueuedMax);
        new Thread(() => Run(queue)) { Name = "reclaimer", IsBackground = true }.UnsafeStart();
        return queue;
    }

    private static void Run(BlockingCollection<Action[]> queue)
    {
        ThreadPriorities.MakePreemptible();
        while (true)
            RunNext(queue);
    }

    /// <summary>A method of its own, so that the waiting thread does not keep the last item's memory alive.</summary>
    private static void RunNext(BlockingCollection<Action[]> queue)
    {
        foreach (var step in queue.Take())
        {
            var started = Stopwatch.GetTimestamp();
            step();
            if (queue.Count < QueuedMax / 2)
                Thread.Sleep(Math.Min((int)Stopwatch.GetElapsedTime(started).TotalMilliseconds, RestMsMax));
        }
    }
}
