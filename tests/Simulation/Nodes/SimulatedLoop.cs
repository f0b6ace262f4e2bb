using ShardStore.Node.Network.Sockets;
using ShardStore.Node.Shards.Replication;
using ShardStore.Simulation.World;
using ShardStore.Storage.Log;

namespace ShardStore.Simulation.Nodes;

/// <summary>One loop of a simulated process: when it turns, and how long what others tell it is on the way.</summary>
internal sealed class SimulatedLoop(SimulatedWorld world, SimulatedNode node, ILogCommitter log, int index)
    : ILogCommitter, IEventLoop
{
    /// <summary>Its thread waits for a core now and then, while others run.</summary>
    private const double LateChance = 0.02;

    private readonly Queue<Action> _told = new();
    private readonly Queue<ILoopItem> _posted = new();
    private readonly Queue<ILoopItem> _atEnd = new();

    // The times of this loop's events in the queue, with the earliest on top.
    private readonly Stack<long> _eventMicros = new();
    private long _nextSecondMicros;
    private long _lastToldMicros;
    private long _heldUntilMicros;
    private long _turnAtMicros = long.MaxValue;
    private Action? _onEvent;

    public Mailbox Mailbox => field ??= new Mailbox(OnPosted);
    public int Index => index;
    public bool IsCurrent => EventLoop.CurrentIndex == index;
    public byte[] Buffer { get; } = new byte[4096];
    public long RoundStartMicros { get; private set; }

    /// <summary>Null unless the process is running.</summary>
    public ReplicaHost? Host { get; set; }

    /// <summary>Work from another loop of the node: it arrives in order, some time later.</summary>
    public void Tell(Action work)
    {
        _told.Enqueue(work);
        var delay = node.Clock.StallMicros + world.Between(1, world.Chance(LateChance) ? 50_000 : 300);
        _lastToldMicros = Math.Max(_lastToldMicros, world.NowMicros + delay);
        node.Later(_lastToldMicros - world.NowMicros, () =>
        {
            Mailbox.Post(_told.Dequeue());
            Wake();
        });
    }

    /// <summary>Its thread stands still for a while; the other ones of the process go on.</summary>
    public void Hold(long micros) => _heldUntilMicros = Math.Max(_heldUntilMicros, world.NowMicros + micros);

    /// <summary>Something was put into the mailbox.</summary>
    public void Wake() => ScheduleTurn(world.Between(5, world.Chance(LateChance) ? 20_000 : 80));

    public void Begin(LogBatch batch, Action done) => log.Begin(batch, () =>
    {
        done();
        Wake();
    });

    public void Post(ILoopItem item)
    {
        _posted.Enqueue(item);
        Wake();
    }

    public void AtEnd(ILoopItem item) => _atEnd.Enqueue(item);

    /// <summary>One iteration, in the same order as in <see cref="EventLoop"/>.</summary>
    public void RunRound()
    {
        (EventLoop.CurrentIndex, RoundStartMicros) = (index, node.Clock.Reading);
        try
        {
            Run(_posted);
            if (HasHostWork || node.Clock.Reading >= Host!.NextTickMicros)
                Host!.Turn();
            Run(_atEnd);
            if (RoundStartMicros >= _nextSecondMicros)
                CheckConnections();
        }
        finally
        {
            EventLoop.CurrentIndex = -1;
        }
    }

    private long MicrosUntilTick => Math.Max(1, node.Clock.Until(Host!.NextTickMicros));

    private bool HasHostWork => !Mailbox.IsEmpty || Host!.HasWorkLeft;

    private static void Run(Queue<ILoopItem> items)
    {
        for (var left = items.Count; left > 0; left--)
            items.Dequeue().Run();
    }

    private void CheckConnections()
    {
        _nextSecondMicros = RoundStartMicros + 1_000_000;
        foreach (var connection in node.Server!.Connections.Open.Where(connection => connection.Loop == this))
            connection.CheckProgress();
    }

    /// <summary>Posts from other loops wake this one. Raft messages wait for its next iteration.</summary>
    private void OnPosted()
    {
        if (EventLoop.CurrentIndex >= 0 && !IsCurrent)
            Wake();
    }

    /// <summary>Iterations are the most frequent events, so they share one delegate and avoid duplicates.</summary>
    private void ScheduleTurn(long delayMicros)
    {
        var at = world.NowMicros + delayMicros;
        if (at >= _turnAtMicros)
            return;
        _turnAtMicros = at;
        if (_eventMicros.TryPeek(out var soonest) && soonest <= at)
            return;
        _eventMicros.Push(at);
        world.Events.After(delayMicros, _onEvent ??= OnEvent);
    }

    private void OnEvent()
    {
        _eventMicros.Pop();
        if (Host is null)
            return;
        var dueMicros = Math.Max(_turnAtMicros, Math.Max(_heldUntilMicros, node.Clock.StoppedUntilMicros));
        _turnAtMicros = long.MaxValue;
        if (dueMicros > world.NowMicros)
            ScheduleTurn(dueMicros - world.NowMicros);
        else if (node.TryTurn(this) && Host is not null)
            ScheduleTurn(_atEnd.Count > 0 || HasHostWork ? world.Between(5, 80) : MicrosUntilTick);
    }
}
