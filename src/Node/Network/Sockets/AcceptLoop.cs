using System.Net.Sockets;

namespace ShardStore.Node.Network.Sockets;

/// <summary>Accepts connections until it is stopped. Socket errors such as EMFILE are temporary, so the loop retries.
/// Any other exception fails its task, and the owner must then stop the node.</summary>
internal static class AcceptLoop
{
    private const long WarningPauseMs = 10_000;
    private static readonly TimeSpan s_retryDelay = TimeSpan.FromMilliseconds(100);

    /// <param name="listener">A listening socket.</param>
    /// <param name="serve">Takes ownership of a connection, unless it throws.</param>
    /// <param name="warn">Receives the reason for a failure, at most once in ten seconds.</param>
    /// <param name="stop">Must be cancelled before the listener is closed.</param>
    public static async Task RunAsync(
        Socket listener, Action<Socket> serve, Action<string> warn, CancellationToken stop)
    {
        var nextWarningMs = 0L;
        while (!stop.IsCancellationRequested)
        {
            Socket? accepted = null;
            try
            {
                accepted = await listener.AcceptAsync(stop).ConfigureAwait(false);
                serve(accepted);
            }
            catch (Exception) when (stop.IsCancellationRequested)
            {
                accepted?.Dispose();
            }
            catch (SocketException error) when (accepted is not null || IsReset(error))
            {
                // The other side has already gone, and the next connection may be waiting.
                accepted?.Dispose();
            }
            catch (SocketException error)
            {
                if (Environment.TickCount64 >= nextWarningMs)
                {
                    nextWarningMs = Environment.TickCount64 + WarningPauseMs;
                    warn(error.Message);
                }
                await Task.Delay(s_retryDelay, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private static bool IsReset(SocketException error) =>
        error.SocketErrorCode is SocketError.ConnectionAborted or SocketError.ConnectionReset;
}
