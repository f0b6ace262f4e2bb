using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net.Sockets;
using System.Runtime.ExceptionServices;
using ShardStore.Storage;

namespace ShardStore.Node.Network.Sockets;

/// <summary>What a loop does besides its sockets, once a round.</summary>
internal interface ILoopWork
{
    /// <summary>True when <see cref="Turn"/> has something to do now. Asked before the loop sleeps.</summary>
    bool IsDue { get; }

    /// <summary>How long the loop may sleep when nothing happens. Unit: milliseconds.</summary>
    int SleepMsMax { get; }

    void Turn();
}

/// <summary>Something that is to run on a loop; posted by other threads.</summary>
internal interface ILoopItem
{
    void Run();
}

/// <summary>One thread that serves its sockets and works off what others post to it, round by round: events, posted
/// items, the work of its owner, and then what has gathered for sockets leaves. Whoever posts to a loop that is awake
/// pays nothing for waking it, and a loop wakes others once a round.</summary>
internal sealed class EventLoop : IEventLoop, IDisposable
{
    /// <summary>Room for what one read takes from a socket. Unit: bytes.</summary>
    public const int BufferBytes = 128 * 1024;

    private const int SecondMs = 1000;

    [ThreadStatic]
    private static EventLoop? t_current;

    [ThreadStatic]
    private static int t_indexPlusOne;

    private readonly Action<Exception> _onFatal;
    private readonly Thread _thread;
    private readonly Epoll _epoll = new();
    private readonly ConcurrentQueue<ILoopItem> _posted = new();
    private readonly List<EventLoop> _toWake = [];
    private readonly List<ILoopItem> _atEnd = [];
    private ISocketHandler?[] _sockets = new ISocketHandler?[64];
    private long _nextSecondMs = Environment.TickCount64 + SecondMs;
    private long _awakeSince = Stopwatch.GetTimestamp();
    private long _awakeTicks;
    private ExceptionDispatchInfo? _failure;
    private int _isAsleep;
    private volatile bool _stopping;

    /// <summary>Without <paramref name="onFatal"/>, <see cref="Dispose"/> throws the first failure of the loop.
    /// </summary>
    public EventLoop(string name, Action<Exception>? onFatal = null)
    {
        _onFatal = onFatal ?? (failure => _failure ??= ExceptionDispatchInfo.Capture(failure));
        _thread = new Thread(Run) { Name = name, IsBackground = true };
    }

    /// <summary>The index of the loop that is running on this thread, or -1.</summary>
    public static int CurrentIndex { get => t_indexPlusOne - 1; set => t_indexPlusOne = value + 1; }

    /// <summary>What the loop does besides its sockets; set before it starts.</summary>
    public ILoopWork? Work { get; set; }

    public int Index { get; init; }

    public bool IsCurrent => t_current == this;

    public byte[] Buffer { get; } = GC.AllocateUninitializedArray<byte>(BufferBytes, pinned: true);

    /// <summary>Time in which the loop did not wait so far. Unit: microseconds.</summary>
    public long AwakeMicros => (long)(Volatile.Read(ref _awakeTicks) * (1e6 / Stopwatch.Frequency));

    /// <summary>On the loop, about once a second.</summary>
    public event Action? Second;

    public long RoundStartMicros { get; private set; }

    /// <summary>Something had arrived when this round began.</summary>
    public bool HadEvents { get; private set; }

    public void Start() => _thread.Start();

    public void Post(ILoopItem item)
    {
        _posted.Enqueue(item);
        Wake();
    }

    public void AtEnd(ILoopItem item) => _atEnd.Add(item);

    /// <summary>Sees that the loop looks for work again. Any thread, after the work can be seen.</summary>
    public void Wake()
    {
        // Either the loop, which looks once more after it has said that it sleeps, sees the work, or we see that it
        // sleeps.
        Interlocked.MemoryBarrier();
        if (Volatile.Read(ref _isAsleep) == 0)
            return;
        if (t_current is { } current)
        {
            if (!current._toWake.Contains(this))
                current._toWake.Add(this);
        }
        else
        {
            WakeNow();
        }
    }

    /// <summary>Watches a socket, which must not block, from now on. Loop only.</summary>
    public void Watch(Socket socket, ISocketHandler handler)
    {
        var descriptor = (int)socket.SafeHandle.DangerousGetHandle();
        if (descriptor >= _sockets.Length)
            Array.Resize(ref _sockets, Math.Max(descriptor + 1, _sockets.Length * 2));
        _sockets[descriptor] = handler;
        _epoll.Watch(descriptor);
    }

    /// <summary>Before the socket is closed: its number may be given out again at once. Loop only.</summary>
    public void Forget(Socket socket)
    {
        var descriptor = (int)socket.SafeHandle.DangerousGetHandle();
        _sockets[descriptor] = null;
        _epoll.Forget(descriptor);
    }

    public void Dispose()
    {
        _stopping = true;
        WakeNow();
        if (!IsCurrent && _thread.IsAlive)
            _thread.Join();
        _epoll.Dispose();
        _failure?.Throw();
    }

    private void WakeNow()
    {
        if (Interlocked.Exchange(ref _isAsleep, 0) != 0 || _stopping)
            _epoll.Wake();
    }

    private void Run()
    {
        (t_current, CurrentIndex) = (this, Index);
        if (TryRunRounds())
            return;
        // The owner's state can no longer be trusted, and the node is stopping. Its sockets are still served, because
        // closing a connection needs the connection's loop.
        Work = null;
        TryRunRounds();
    }

    private bool TryRunRounds()
    {
        try
        {
            while (!_stopping)
            {
                TakeEvents();
                // Those that are posted meanwhile wait for the next round, so that sockets have their turn.
                for (var left = _posted.Count; left > 0 && _posted.TryDequeue(out var item); left--)
                    item.Run();
                Work?.Turn();
                EndRound();
            }
            return true;
        }
        catch (Exception failure)
        {
            _onFatal(failure);
            return false;
        }
    }

    private void TakeEvents()
    {
        Interlocked.Exchange(ref _isAsleep, 1);
        var hasWork = _atEnd.Count > 0 || !_posted.IsEmpty || Work is { IsDue: true };
        Volatile.Write(ref _awakeTicks, _awakeTicks + Stopwatch.GetTimestamp() - _awakeSince);
        var count = _epoll.Wait(hasWork ? 0 : Math.Min(SecondMs, Work?.SleepMsMax ?? SecondMs));
        (_awakeSince, HadEvents) = (Stopwatch.GetTimestamp(), count > 0);
        RoundStartMicros = Clocks.SystemClock.NowMicros;
        Interlocked.Exchange(ref _isAsleep, 0);
        for (var place = 0; place < count; place++)
        {
            if (_epoll.At(place, out _) is >= 0 and var descriptor)
                CpuCache.Prefetch(_sockets[descriptor], lines: 3);
        }
        for (var place = 0; place < count; place++)
        {
            var descriptor = _epoll.At(place, out var events);
            if (descriptor >= 0)
                _sockets[descriptor]?.OnEvents(events);
        }
    }

    private void EndRound()
    {
        // What they add is for the next round: sockets have their turn in between.
        var count = _atEnd.Count;
        for (var next = 0; next < count; next++)
            _atEnd[next].Run();
        _atEnd.RemoveRange(0, count);
        foreach (var loop in _toWake)
            loop.WakeNow();
        _toWake.Clear();
        if (Environment.TickCount64 < _nextSecondMs)
            return;
        _nextSecondMs = Environment.TickCount64 + SecondMs;
        Second?.Invoke();
    }
}
