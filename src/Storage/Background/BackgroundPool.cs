using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace ShardStore.Storage.Background;

/// <summary>Runs all long work of a process in steps of a few milliseconds, each when the <see cref="CpuBudget"/>
/// admits it. The threads live as long as the process, and the callers bound the queues. Steps must not throw.
/// </summary>
public sealed class BackgroundPool
{
    /// <summary>A split scans one store and fills up to four, and each of them may wait for the disk.</summary>
    private const int UrgentThreads = 4;

    private const int SleepMs = 10;

    private readonly object _gate = new();
    private readonly CpuBudget _budget = new(Environment.ProcessorCount);
    private readonly Lane[] _lanes =
    [
        new(WorkPriority.Copy, runningMax: Environment.ProcessorCount),
        new(WorkPriority.Upkeep, runningMax: Math.Max(1, Environment.ProcessorCount / 4)),
    ];

    private readonly WorkerThreads _urgent = new("urgent", UrgentThreads, ThreadPriorities.MakePreemptible);
    private bool _isDiskShort;
    private bool _isPolled;

    private BackgroundPool()
    {
        for (int i = 0; i < _lanes.Sum(lane => lane.RunningMax); i++)
            new Thread(Run) { Name = $"background-{i}", IsBackground = true }.UnsafeStart();
    }

    public static BackgroundPool Shared { get; } = new();

    /// <summary>How much CPU the process may use.</summary>
    public double Cores
    {
        get
        {
            lock (_gate)
                return _budget.Cores;
        }
        set
        {
            lock (_gate)
                _budget.Cores = value;
        }
    }

    private static long NowMicros => (long)Stopwatch.GetElapsedTime(0).TotalMicroseconds;

    private static long ProcessCpuMicros => (long)Environment.CpuUsage.TotalTime.TotalMicroseconds;

    /// <summary>While the disk is nearly full, upkeep frees space, and does not wait for spare CPU.</summary>
    public void SetDiskShort(bool isShort)
    {
        lock (_gate)
            _isDiskShort = isShort;
    }

    /// <summary>Calls <paramref name="step"/> until it returns false, on threads of low priority. A job that has begun
    /// precedes those that have not, so only a few hold their buffers and files at a time.</summary>
    public void Queue(WorkPriority priority, Func<bool> step)
    {
        lock (_gate)
        {
            _lanes[(int)priority].Jobs.AddLast(step);
            Monitor.Pulse(_gate);
        }
    }

    /// <summary>Runs a single step, which may throw.</summary>
    public Task RunAsync(WorkPriority priority, Action step)
    {
        Task task = new(step, TaskCreationOptions.RunContinuationsAsynchronously);
        Queue(priority, () =>
        {
            task.RunSynchronously(TaskScheduler.Default);
            return false;
        });
        return task;
    }

    /// <summary>For a step that keeps requests from a store, and so must not wait once it has taken the store. If the
    /// answer is true, the caller passes the step to <see cref="RunNow"/>.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public bool TryAdmit(WorkPriority priority)
    {
        lock (_gate)
        {
            return (priority == WorkPriority.Upkeep && _isDiskShort)
                || _budget.TryAdmit(priority, NowMicros, ProcessCpuMicros);
        }
    }

    /// <summary>Whether the process has used less CPU lately than it may.</summary>
    public bool HasSpare()
    {
        lock (_gate)
            return _budget.HasSpare(WorkPriority.Copy, NowMicros, ProcessCpuMicros);
    }

    /// <summary>For work that keeps a thread of its own: blocks after a step until the process has CPU to spare, but
    /// only for so long that the work gets <paramref name="shareMin"/> of the CPU, which may change meanwhile.
    /// </summary>
    public void WaitForTurn(long stepCpuMicros, Func<double> shareMin)
    {
        long startMicros = NowMicros - stepCpuMicros;
        while (!HasSpare() && LeftMicros() / 1000 is > 0 and var leftMs)
        {
            // No thread signals spare CPU, because it accrues with time. Waking up any earlier would only cost more.
            long owedMs;
            lock (_gate)
                owedMs = _budget.OwedMicros / 1000;
            Thread.Sleep((int)Math.Min(Math.Max(SleepMs, owedMs), leftMs));
        }

        long LeftMicros() => startMicros + (long)(stepCpuMicros / (shareMin() * Cores)) - NowMicros;
    }

    /// <summary>Runs a step that has been admitted, or that protects data or disk space.</summary>
    public void RunNow(WorkPriority priority, Action step) => _urgent.Queue(() =>
    {
        long before = ThreadCpu.Micros();
        step();
        long spent = ThreadCpu.Micros() - before;
        lock (_gate)
            _budget.Charge(priority, NowMicros, spent);
    });

    private void Run()
    {
        ThreadPriorities.Lower();
        while (true)
            RunNext();
    }

    /// <summary>A method of its own, so that a waiting thread does not keep the last job's memory alive.</summary>
    private void RunNext()
    {
        var (lane, step) = Take();
        long before = ThreadCpu.Micros();
        bool hasMore = step();
        long spent = ThreadCpu.Micros() - before;
        lock (_gate)
        {
            _budget.Charge(lane.Priority, NowMicros, spent);
            lane.Running--;
            if (hasMore)
                lane.Jobs.AddFirst(step);
        }
    }

    private (Lane Lane, Func<bool> Step) Take()
    {
        lock (_gate)
        {
            while (true)
            {
                long waitMicros = long.MaxValue;
                foreach (Lane lane in _lanes)
                {
                    if (!lane.IsReady)
                        continue;
                    if (TryAdmit(lane.Priority))
                        return (lane, Start(lane));
                    waitMicros = Math.Min(waitMicros, _budget.WaitMicros(lane.Priority, NowMicros));
                }
                Wait(waitMicros);
            }
        }
    }

    private Func<bool> Start(Lane lane)
    {
        Func<bool> step = lane.Jobs.First!.Value;
        lane.Jobs.RemoveFirst();
        lane.Running++;
        if (Array.Exists(_lanes, static other => other.IsReady))
            Monitor.Pulse(_gate);
        return step;
    }

    /// <summary>Only one thread waits for the budget, because waking up costs CPU too. With this and
    /// <see cref="TryAdmit"/> inlined, optimizing <see cref="Take"/> delays a small container's requests.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private void Wait(long waitMicros)
    {
        if (waitMicros == long.MaxValue || _isPolled)
        {
            Monitor.Wait(_gate);
            return;
        }
        _isPolled = true;
        Monitor.Wait(_gate, (int)Math.Max(0, waitMicros / 1000) + 2);
        _isPolled = false;
    }

    private sealed class Lane(WorkPriority priority, int runningMax)
    {
        public WorkPriority Priority => priority;
        public int RunningMax => runningMax;
        public LinkedList<Func<bool>> Jobs { get; } = [];
        public int Running { get; set; }
        public bool IsReady => Jobs.Count > 0 && Running < runningMax;
    }
}
