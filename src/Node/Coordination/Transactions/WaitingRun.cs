using System.Diagnostics.CodeAnalysis;
using System.Runtime.ExceptionServices;
using ShardStore.Engine;

namespace ShardStore.Node.Coordination.Transactions;

/// <summary>A run of a batch that stops when it lacks records, and continues after they have been fetched. Its thread
/// only keeps the stack: it works only during a call of <see cref="Continue"/>, so the limits on background work apply
/// to it, and a simulation stays deterministic.</summary>
/// <param name="run">Is called once.</param>
/// <param name="waitsMax">After this many fetches, the run continues without the records that it lacks.</param>
/// <param name="clock">Unit: microseconds.</param>
[SuppressMessage("Design", "CA1001", Justification = "The semaphores never create a wait handle.")]
internal sealed class WaitingRun(Func<WaitingRun, RunStatus> run, int waitsMax, Func<long> clock)
{
    /// <summary>Every fetch ends much sooner, unless the node has stopped and will never continue the run.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromMinutes(2);

    private readonly SemaphoreSlim _continued = new(0);
    private readonly SemaphoreSlim _stopped = new(0);
    private ExceptionDispatchInfo? _failure;
    private RunStatus? _status;
    private long _waitedMicros;
    private int _waits;
    private bool _isStarted;

    /// <summary>Makes the next <see cref="Continue"/> end the run, whose result is then meaningless.</summary>
    public bool IsCancelled { get; set; }

    /// <summary>The time for the run's budget, which stands still while it waits.</summary>
    public long NowMicros => clock() - _waitedMicros;

    /// <summary>Blocks until the run has ended, or returns null when it waits for a fetch.</summary>
    public RunStatus? Continue()
    {
        if (_isStarted)
            _continued.Release();
        else
            new Thread(Run) { Name = "transaction", IsBackground = true }.Start();
        _isStarted = true;
        _stopped.Wait();
        _failure?.Throw();
        return _status;
    }

    /// <inheritdoc cref="TransactionRun.TryFetch"/>
    public bool TryFetch()
    {
        if (_waits == waitsMax)
            return false;
        _waits++;
        var startMicros = clock();
        _stopped.Release();
        if (!_continued.Wait(WaitMax) || IsCancelled)
            throw new BudgetExceededException();
        _waitedMicros += clock() - startMicros;
        return true;
    }

    [SuppressMessage("Design", "CA1031", Justification = "Continue throws the exception again.")]
    private void Run()
    {
        try
        {
            _status = run(this);
        }
        catch (Exception failure)
        {
            _failure = ExceptionDispatchInfo.Capture(failure);
        }
        _stopped.Release();
    }
}
