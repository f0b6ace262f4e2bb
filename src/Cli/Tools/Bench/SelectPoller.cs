using System.Net.Sockets;

namespace ShardStore.Cli.Tools.Bench;

/// <summary>The poller for systems without epoll. Each wait visits all sockets.</summary>
internal sealed class SelectPoller : ISocketPoller
{
    private static readonly TimeSpan s_connectWaitMax = TimeSpan.FromSeconds(1);

    private readonly Dictionary<int, (Socket Socket, bool WantsRoom)> _watched = [];
    private readonly List<(int Tag, bool HasRoom)> _ready = [];

    public void Add(Socket socket, int tag)
    {
        // Windows and macOS fail a send on a socket that is still connecting, where Linux asks to try again.
        socket.Poll(s_connectWaitMax, SelectMode.SelectWrite);
        _watched[tag] = (socket, false);
    }

    public void WatchRoom(Socket socket, int tag, bool wanted) => _watched[tag] = (socket, wanted);

    public void Remove(int tag) => _watched.Remove(tag);

    public int Wait(long nanos)
    {
        _ready.Clear();
        var time = TimeSpan.FromTicks(nanos / TimeSpan.NanosecondsPerTick);
        if (_watched.Count == 0)
        {
            Thread.Sleep(time);
            return 0;
        }
        List<Socket> readable = [.. _watched.Values.Select(each => each.Socket)];
        List<Socket> writable = [.. _watched.Values.Where(each => each.WantsRoom).Select(each => each.Socket)];
        Socket.Select(readable, writable, null, time);
        foreach (var (tag, (socket, _)) in _watched)
        {
            if (writable.Contains(socket) is var hasRoom && (hasRoom || readable.Contains(socket)))
                _ready.Add((tag, hasRoom));
        }
        return _ready.Count;
    }

    public int At(int place, out bool hasRoom)
    {
        (var tag, hasRoom) = _ready[place];
        return tag;
    }

    public void Dispose() => _watched.Clear();
}
