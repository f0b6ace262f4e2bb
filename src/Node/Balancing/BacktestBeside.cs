using System.Diagnostics;
using ShardStore.Balancer.Learning.Backtesting;
using ShardStore.Storage;

namespace ShardStore.Node.Balancing;

/// <summary>Runs a backtest beside the controller, on a thread of its own that takes at most a fifth of a core: it has
/// a day's time, and clients do not. Owned by one caller at a time.</summary>
internal sealed class BacktestBeside
{
    /// <summary>Time to rest after each step, in times of what the step took.</summary>
    private const int RestFactor = 4;

    private Running? _running;

    public bool IsRunning => _running is not null;

    public void Start(Backtest backtest)
    {
        Stop();
        _running = new Running(backtest);
    }

    /// <summary>The result, once. Throws what the backtest threw.</summary>
    public BacktestResult? TryTake()
    {
        if (_running is not { Result.IsCompleted: true } ended)
            return null;
        _running = null;
        // It has ended: this waits for nothing, and throws the failure itself instead of one around it.
        return ended.Result.GetAwaiter().GetResult();
    }

    /// <summary>Its result is no longer wanted.</summary>
    public void Stop()
    {
        _running?.Stop();
        _running = null;
    }

    private sealed class Running
    {
        private volatile bool _isStopped;

        public Running(Backtest backtest) => Result = Task.Factory.StartNew(
            () => Run(backtest), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

        public Task<BacktestResult> Result { get; }

        public void Stop() => _isStopped = true;

        private BacktestResult Run(Backtest backtest)
        {
            ThreadPriorities.Lower();
            var step = Stopwatch.StartNew();
            return backtest.Run(() =>
            {
                // Not to wait for anything, but to leave the core to others.
                Thread.Sleep(RestFactor * step.Elapsed);
                if (_isStopped)
                    throw new OperationCanceledException("the backtest was canceled");
                step.Restart();
            });
        }
    }
}
