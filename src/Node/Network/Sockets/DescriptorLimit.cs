using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Extensions.Logging;

namespace ShardStore.Node.Network.Sockets;

/// <summary>The kinds of listeners, by how many quarters of the reserve each must leave free. Clients thus cannot lock
/// out the operator, and neither of them can isolate the node.</summary>
internal enum ListenerKind
{
    Peer = 2,
    Admin = 3,
    Client = 4,
}

/// <summary>Keeps connections from using up the file descriptors of the process. A node that cannot open its next log
/// segment has to stop, and one that cannot dial its peers is isolated.</summary>
internal static partial class DescriptorLimit
{
    private const int OpenFilesResource = 7; // Linux: RLIMIT_NOFILE
    private const ulong ReserveMax = 512;
    private const long WarningPauseMs = 60_000;

    private static readonly long[] s_nextWarningMs = new long[(int)ListenerKind.Client + 1];

    /// <summary>Whether a listener may keep a connection that it has just accepted. The kernel assigns the lowest free
    /// number, so a high number means that all below it are in use.</summary>
    public static bool Admits(Socket socket, ListenerKind listener, ILogger logger)
    {
        if (GetLimit(OpenFilesResource, out var limit) != 0)
            return true;
        var reserved = Math.Min(ReserveMax, limit.Soft / 8) * (ulong)listener / 4;
        if ((ulong)socket.SafeHandle.DangerousGetHandle() < limit.Soft - reserved)
            return true;
        if (Environment.TickCount64 >= s_nextWarningMs[(int)listener])
        {
            s_nextWarningMs[(int)listener] = Environment.TickCount64 + WarningPauseMs;
            Rejecting(logger, listener, limit.Soft);
        }
        return false;
    }

    [LoggerMessage(4, LogLevel.Warning, "{Listener} connections are rejected because the process is close to its limit "
        + "of {Limit} open files; raise it with ulimit -n")]
    private static partial void Rejecting(ILogger logger, ListenerKind listener, ulong limit);

    [LibraryImport("libc", EntryPoint = "getrlimit")]
    private static partial int GetLimit(int resource, out Limit limit);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Limit(ulong Soft, ulong Hard);
}
