using Microsoft.Extensions.Logging;
using ShardStore.Node.Network.Clocks;

namespace ShardStore.Node.Interfaces.Admin.Overloads;

/// <summary>Lets the recorder look at each round of the controller, as long as the node runs.</summary>
internal sealed class OverloadWatch : IAsyncDisposable
{
    private static readonly TimeSpan s_lookAgain = TimeSpan.FromSeconds(1);

    private readonly OverloadRecorder _recorder;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _work;

    /// <summary>Begins at once.</summary>
    public OverloadWatch(OverloadRecorder recorder, ILogger logger)
    {
        (_recorder, _logger) = (recorder, logger);
        _work = Task.Run(RunAsync);
    }

    /// <summary>Again does no harm: who ends a node's servers may dispose the node, too.</summary>
    public async ValueTask DisposeAsync()
    {
        if (!_stop.IsCancellationRequested)
            await _stop.CancelAsync();
        await _work;
        _stop.Dispose();
    }

    private async Task RunAsync()
    {
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                await _recorder.LookAsync(_stop.Token);
            }
            catch (TimeoutException late)
            {
                // The loop is stuck, or the cluster has no majority, which others tell.
                AdminLog.OverloadsLater(_logger, late.Message);
            }
            catch (OperationCanceledException) when (_stop.IsCancellationRequested)
            {
                return;
            }
            catch (Exception failure)
            {
                AdminLog.OverloadsFailed(_logger, failure);
            }
            await Polling.NextAsync(s_lookAgain, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
