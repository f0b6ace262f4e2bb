using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace ShardStore.Node.Network.Sockets;

/// <summary>Keeps clients from using up the file descriptors of the process. A node that cannot open its next log
/// segment has to stop, and one that cannot dial its peers is isolated.</summary>
internal static partial class DescriptorLimit
{
    private const int OpenFilesResource = 7; // Linux: RLIMIT_NOFILE
    private const ulong ReserveMax = 256;

    /// <summary>The kernel assigns the lowest free number, so a high number means that all below it are in use.
    /// </summary>
    public static bool IsInReserve(Socket socket) => GetLimit(OpenFilesResource, out var limit) == 0
        && (ulong)socket.SafeHandle.DangerousGetHandle() >= limit.Soft - Math.Min(ReserveMax, limit.Soft / 8);

    [LibraryImport("libc", EntryPoint = "getrlimit")]
    private static partial int GetLimit(int resource, out Limit limit);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Limit(ulong Soft, ulong Hard);
}
