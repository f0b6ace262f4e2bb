using System.Net.Sockets;
using ShardStore.Node.Network.Sockets;

namespace ShardStore.Cli.Tools.Bench;

/// <summary>The poller for Linux, whose cost does not depend on the number of sockets.</summary>
internal sealed class EpollPoller : ISocketPoller
{
    private readonly Epoll _epoll = new();

    public void Add(Socket socket, int tag) => _epoll.WatchLevel((int)socket.Handle, tag, isNew: true);

    public void WatchRoom(Socket socket, int tag, bool wanted) =>
        _epoll.WatchLevel((int)socket.Handle, tag, isNew: false, wanted);

    public void Remove(int tag)
    {
        // The kernel forgets a socket when it is closed.
    }

    public int Wait(long nanos) => _epoll.WaitNanos(nanos);

    public int At(int place, out bool hasRoom)
    {
        var tag = _epoll.At(place, out var events);
        hasRoom = events.HasFlag(SocketEvents.Writable);
        return tag;
    }

    public void Dispose() => _epoll.Dispose();
}
