using System.Net.Sockets;

namespace ShardStore.Cli.Tools.Bench;

/// <summary>Waits until one of a thread's sockets is ready. A socket is reported for as long as it stays ready.
/// </summary>
internal interface ISocketPoller : IDisposable
{
    /// <summary>Adds a socket that has begun to connect, and reports it as <paramref name="tag"/>.</summary>
    void Add(Socket socket, int tag);

    /// <summary>Sets whether the socket is also reported when it has room to send.</summary>
    void WatchRoom(Socket socket, int tag, bool wanted);

    /// <summary>Called just before the socket is closed.</summary>
    void Remove(int tag);

    /// <summary>Returns how many sockets are ready.</summary>
    int Wait(long nanos);

    /// <summary>The tag of one of the sockets that the last <see cref="Wait"/> found.</summary>
    int At(int place, out bool hasRoom);
}
