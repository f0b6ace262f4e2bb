using System.Diagnostics;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace ShardStore.Node.Network.Sockets;

/// <summary>Closes a socket without destroying what was last sent. The kernel answers input for a closed socket with a
/// reset, which drops the output that is still queued, and makes most clients discard the replies that they have not
/// read yet.</summary>
internal static partial class LingeringClose
{
    /// <summary>SIOCOUTQ of linux/sockios.h.</summary>
    private const nuint QueuedOutput = 0x5411;

    /// <summary>A client that has been silent for this long is assumed not to be in the middle of a pipeline.</summary>
    private static readonly TimeSpan s_quiet = TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(10);

    // Nothing reads it, so all sockets can share it.
    private static readonly byte[] s_discarded = new byte[64 * 1024];

    /// <summary>Discards input until the client closes its side, or is silent and has acknowledged all output. That
    /// takes no time for an idle client.</summary>
    /// <param name="socket">It must not block, and no loop may watch it.</param>
    /// <param name="idle">For how long the client has been silent.</param>
    public static async Task RunAsync(Socket socket, TimeSpan idle)
    {
        using var owned = socket;
        var (began, quietAt) = (Stopwatch.GetTimestamp(), s_quiet - idle);
        if (!TryEndOutput(socket))
            return;
        for (var now = TimeSpan.Zero; now < s_limit; now = Stopwatch.GetElapsedTime(began))
        {
            if (socket.Receive(s_discarded, SocketFlags.None, out var error) > 0)
            {
                quietAt = now + s_quiet;
                await Task.Yield();
            }
            else if (error != SocketError.WouldBlock || (now >= quietAt && IsAcknowledged(socket)))
            {
                return;
            }
            else
            {
                await Task.Delay(s_pause).ConfigureAwait(false);
            }
        }
    }

    private static bool TryEndOutput(Socket socket)
    {
        try
        {
            socket.Shutdown(SocketShutdown.Send);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    /// <summary>The end of the stream counts as one byte, whose acknowledgment the client may delay.</summary>
    private static bool IsAcknowledged(Socket socket) =>
        Control((int)socket.SafeHandle.DangerousGetHandle(), QueuedOutput, out var bytes) != 0 || bytes <= 1;

    [LibraryImport("libc", EntryPoint = "ioctl")]
    private static partial int Control(int descriptor, nuint request, out int value);
}
