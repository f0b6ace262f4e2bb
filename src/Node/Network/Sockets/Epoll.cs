using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace ShardStore.Node.Network.Sockets;

/// <summary>Waits for many sockets at once and for a call from other threads: epoll(7) and eventfd(2). Edge-triggered,
/// so a socket is watched with one system call for its whole life. .NET offers sockets only behind a thread pool, which
/// costs a request more than all that is done for it.</summary>
internal sealed unsafe partial class Epoll : IDisposable
{
    private const int EventsMax = 256;
    private const int CloseOnExec = 0x80000;
    private const int NonBlocking = 0x800;
    private const int ControlAdd = 1;
    private const int ControlRemove = 2;
    private const int ControlModify = 3;
    private const int WakeUp = -1;
    private const uint Readable = 0x1;
    private const uint Writable = 0x4;
    private const uint PeerClosed = 0x2000;
    private const uint EdgeTriggered = 1u << 31;
    private const uint IoOnly = Readable | Writable;

    // struct epoll_event of sys/epoll.h: a mask of 4 bytes and data of 8, packed on x86-64 only.
    private static readonly int DataAt = RuntimeInformation.ProcessArchitecture == Architecture.X64 ? 4 : 8;
    private static readonly int EventBytes = DataAt + sizeof(long);

    private readonly byte* _events = (byte*)NativeMemory.Alloc(EventsMax, (nuint)EventBytes);
    private readonly int _epoll;
    private readonly int _wake;
    private int _count;

    public Epoll()
    {
        _epoll = Checked(Create(CloseOnExec), "epoll_create1");
        _wake = Checked(EventFd(0, CloseOnExec | NonBlocking), "eventfd");
        Add(_wake, Readable, WakeUp);
    }

    /// <summary>Descriptors of the last <see cref="Wait"/> are told by <see cref="At"/>. Unit: milliseconds.</summary>
    public int Wait(int timeoutMs)
    {
        // Interrupted by a signal: the caller looks around and waits again.
        _count = Math.Max(0, WaitFor(_epoll, _events, EventsMax, timeoutMs));
        return _count;
    }

    /// <summary>As <see cref="Wait"/>, but also for less than a millisecond, which epoll_wait cannot express.</summary>
    public int WaitNanos(long nanos)
    {
        // struct pollfd is the descriptor, the wanted events and the returned events. struct timespec is two longs.
        var self = stackalloc int[] { _epoll, (int)Readable };
        var time = stackalloc long[] { 0, nanos };
        return nanos is > 0 and < 1_000_000 && Poll(self, 1, time, 0) == 0
            ? 0 : Wait((int)Math.Min(nanos / 1_000_000, int.MaxValue));
    }

    /// <summary>The descriptor an event is about, or -1 for a wake-up.</summary>
    public int At(int place, out SocketEvents events)
    {
        var at = _events + (place * EventBytes);
        var mask = *(uint*)at;
        events = ((mask & ~Writable) != 0 ? SocketEvents.Readable : 0)
            | ((mask & Writable) != 0 ? SocketEvents.Writable : 0)
            | ((mask & ~IoOnly) != 0 ? SocketEvents.HungUp : 0);
        return *(int*)(at + DataAt);
    }

    public void Watch(int descriptor) => Add(descriptor, Readable | Writable | PeerClosed, descriptor);

    /// <summary>Watches level-triggered, and reports <paramref name="tag"/> instead of the descriptor.</summary>
    public void WatchLevel(int descriptor, int tag, bool isNew, bool wantsRoom = false) =>
        Set(isNew ? ControlAdd : ControlModify, descriptor, wantsRoom ? IoOnly : Readable, tag);

    public void Forget(int descriptor) => _ = Control(_epoll, ControlRemove, descriptor, null);

    /// <summary>Ends a <see cref="Wait"/> of now or the next one. Any thread.</summary>
    public void Wake()
    {
        ulong one = 1;
        _ = Write(_wake, &one, sizeof(ulong));
    }

    public void Dispose()
    {
        _ = Close(_wake);
        _ = Close(_epoll);
        NativeMemory.Free(_events);
    }

    private void Add(int descriptor, uint mask, int data) => Set(ControlAdd, descriptor, mask | EdgeTriggered, data);

    private void Set(int change, int descriptor, uint mask, int data)
    {
        var interest = stackalloc byte[EventBytes];
        *(uint*)interest = mask;
        *(long*)(interest + DataAt) = data;
        Checked(Control(_epoll, change, descriptor, interest), "epoll_ctl");
    }

    private static int Checked(int result, string call) => result >= 0
        ? result
        : throw new SocketException(Marshal.GetLastSystemError(), $"{call} failed");

    [LibraryImport("libc", EntryPoint = "epoll_create1")]
    private static partial int Create(int flags);

    [LibraryImport("libc", EntryPoint = "epoll_ctl")]
    private static partial int Control(int epoll, int what, int descriptor, byte* interest);

    [LibraryImport("libc", EntryPoint = "epoll_wait")]
    private static partial int WaitFor(int epoll, byte* events, int eventsMax, int timeoutMs);

    [LibraryImport("libc", EntryPoint = "ppoll")]
    private static partial int Poll(int* descriptors, nuint count, long* time, nint signals);

    [LibraryImport("libc", EntryPoint = "eventfd")]
    private static partial int EventFd(uint value, int flags);

    [LibraryImport("libc", EntryPoint = "write")]
    private static partial nint Write(int descriptor, void* from, nint count);

    [LibraryImport("libc", EntryPoint = "close")]
    private static partial int Close(int descriptor);
}

/// <summary>What happened to a socket.</summary>
[Flags]
internal enum SocketEvents
{
    None = 0,
    /// <summary>There may be something to read, or the end.</summary>
    Readable = 1,
    /// <summary>There is room to write again.</summary>
    Writable = 2,
    /// <summary>The other side has closed, or the connection broke: read to the end.</summary>
    HungUp = 4,
}

/// <summary>A socket that an <see cref="EventLoop"/> watches. Called on the loop only, once for what has happened since
/// the last call: who does not read to the end, or writes until there is no room, is not called again for it.</summary>
internal interface ISocketHandler
{
    void OnEvents(SocketEvents events);
}
