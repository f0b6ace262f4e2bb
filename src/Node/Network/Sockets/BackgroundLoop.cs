using Microsoft.Extensions.Logging;

namespace ShardStore.Node.Network.Sockets;

/// <summary>The two ways to supervise a background loop. An unobserved task would fail silently and leave a node that
/// passes its probes without doing its work.</summary>
internal static partial class BackgroundLoop
{
    private static readonly TimeSpan s_firstPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_pauseMax = TimeSpan.FromSeconds(10);

    /// <summary>Runs a loop until it returns or is stopped, and restarts it after an exception. For loops whose state
    /// is still valid after a failed round.</summary>
    public static async Task RestartOnFailureAsync(string name, Func<Task> run, ILogger logger, CancellationToken stop)
    {
        for (var pause = s_firstPause; !stop.IsCancellationRequested; pause = Min(pause * 2, s_pauseMax))
        {
            try
            {
                await run();
                return;
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                return;
            }
            catch (Exception failure)
            {
                Restarting(logger, name, pause.TotalSeconds, failure);
            }
            await Task.Delay(pause, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Waits for a loop that the node cannot work without, and stops the node if it fails.</summary>
    public static async Task StopNodeOnFailureAsync(Task loop, Action<Exception> onFatal, CancellationToken stop)
    {
        try
        {
            await loop;
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return;
        }
        catch (Exception failure)
        {
            onFatal(failure);
        }
    }

    private static TimeSpan Min(TimeSpan first, TimeSpan second) => first < second ? first : second;

    [LoggerMessage(110, LogLevel.Error, "The background task for {Name} failed and restarts in {Seconds} s")]
    private static partial void Restarting(ILogger logger, string name, double seconds, Exception error);
}
