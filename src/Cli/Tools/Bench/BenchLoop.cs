using System.Diagnostics;
using System.Net.Sockets;

namespace ShardStore.Cli.Tools.Bench;

/// <summary>One thread with its part of a load's connections. A request costs it two system calls, and no thread waits
/// for another: it shares the machine with what it measures.</summary>
internal sealed class BenchLoop : IDisposable
{
    private const int ThreadsMax = 16;

    /// <summary>A load needs a fraction of what it asks of the nodes.</summary>
    private const int CoresAThread = 4;

    private const int NanosATick = 1_000_000_000;

    /// <summary>How often waits are checked, and whether to stop.</summary>
    private static readonly long s_checkTicks = Stopwatch.Frequency / 20;

    private readonly ISocketPoller _poller;
    private readonly List<BenchConnection?> _connections = [];
    private readonly Stack<int> _freeTags = new();
    private readonly PriorityQueue<BenchExchange, long> _sleeping = new();
    private readonly BenchExchange[] _exchanges;
    private int _ended;

    private BenchLoop(IEnumerable<IBenchCommands> workers, BenchTarget target)
    {
        _poller = target.UsesEpoll ? new EpollPoller() : new SelectPoller();
        _exchanges = [.. workers.Select(worker => new BenchExchange(worker, target, this))];
    }

    /// <summary>Ticks of Stopwatch.</summary>
    internal static long Now => Stopwatch.GetTimestamp();

    /// <summary>Runs workers until nothing will be due for any of them.</summary>
    internal static async Task RunAsync(
        IReadOnlyCollection<IBenchCommands> workers, BenchTarget target, CancellationToken cancellationToken)
    {
        var threads = Math.Clamp(Environment.ProcessorCount / CoresAThread, 1, ThreadsMax);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var loops = workers.Chunk((workers.Count + threads - 1) / threads).Select(part => Task.Factory.StartNew(
            () => Run(part, target, stop), CancellationToken.None, TaskCreationOptions.LongRunning,
            TaskScheduler.Default));
        await Task.WhenAll([.. loops]).ConfigureAwait(false);
        cancellationToken.ThrowIfCancellationRequested();
    }

    internal void WakeAt(BenchExchange exchange, long time)
    {
        if (time == IBenchCommands.Never)
            _ended++;
        else
            _sleeping.Enqueue(exchange, time);
    }

    /// <summary>Tells a connection when it is ready; returns how it is called here.</summary>
    internal int Watch(BenchConnection connection, Socket socket)
    {
        if (!_freeTags.TryPop(out var tag))
        {
            tag = _connections.Count;
            _connections.Add(null);
        }
        _connections[tag] = connection;
        _poller.Add(socket, tag);
        return tag;
    }

    internal void WatchRoom(Socket socket, int tag, bool wanted) => _poller.WatchRoom(socket, tag, wanted);

    internal void Forget(int tag)
    {
        _poller.Remove(tag);
        _connections[tag] = null;
        _freeTags.Push(tag);
    }

    public void Dispose()
    {
        foreach (var exchange in _exchanges)
            exchange.Dispose();
        _poller.Dispose();
    }

    private static void Run(IBenchCommands[] workers, BenchTarget target, CancellationTokenSource stop)
    {
        try
        {
            using var loop = new BenchLoop(workers, target);
            loop.Run(stop.Token);
        }
        catch
        {
            // The others would go on without it.
            stop.Cancel();
            throw;
        }
    }

    private void Run(CancellationToken stop)
    {
        var now = Now;
        var checkAt = now;
        foreach (var exchange in _exchanges)
            _sleeping.Enqueue(exchange, now);
        while (_ended < _exchanges.Length && !stop.IsCancellationRequested)
        {
            now = Now;
            while (_sleeping.TryPeek(out var exchange, out var time) && time <= now)
            {
                _sleeping.Dequeue();
                exchange.Begin(now);
            }
            if (now >= checkAt)
            {
                checkAt = now + s_checkTicks;
                foreach (var exchange in _exchanges)
                    exchange.CheckPatience(now);
            }
            Serve(_sleeping.TryPeek(out _, out var next) ? Math.Min(next, checkAt) : checkAt);
        }
    }

    /// <summary>Waits for connections until then, and serves those that are ready.</summary>
    private void Serve(long until)
    {
        var ticks = Math.Max(0, until - Now);
        var ready = _poller.Wait(ticks * (NanosATick / Stopwatch.Frequency));
        for (var i = 0; i < ready; i++)
        {
            var tag = _poller.At(i, out var hasRoom);
            _connections[tag]?.OnReady(hasRoom);
        }
    }
}
