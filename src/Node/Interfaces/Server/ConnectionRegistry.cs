using System.Collections.Concurrent;
using System.Diagnostics;
using ShardStore.Node.Network.Sockets;

namespace ShardStore.Node.Interfaces.Server;

/// <summary>The open connections. One leaves only after it is torn down, so "none left" means "all over".</summary>
internal sealed class ConnectionRegistry
{
    /// <summary>Follow-up requests cannot complete if the whole cluster is stopping.</summary>
    private static readonly TimeSpan s_followUpPatience = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(2);

    private readonly ConcurrentDictionary<long, RespConnection> _open = new();
    private readonly ConcurrentQueue<Task> _lingering = new();
    private int _followUps;

    public int Count => _open.Count;
    public bool HasFollowUps => Volatile.Read(ref _followUps) > 0;
    public IEnumerable<RespConnection> Open => _open.Values.OrderBy(connection => connection.Session.Id);

    public IEnumerable<ConnectionSession> Sessions => _open.Select(static each => each.Value.Session);

    public bool HasStandalone => _open.Any(each => each.Value.IsStandalone);

    /// <summary>While this is true, the listeners close new connections without reading from them.</summary>
    public Func<bool> IsRefusing { get; set; } = () => false;

    /// <summary>On a loop, each second: closes those of its clients that take nothing of what they are owed.</summary>
    public void CheckProgress(IEventLoop loop)
    {
        foreach (var (_, connection) in _open)
        {
            if (connection.Loop == loop)
                connection.CheckProgress();
        }
    }

    /// <summary>On that loop: its connections that may be waiting for the node's CPU.</summary>
    public IEnumerable<RespConnection> ActiveOn(int loop) => _open.Select(static each => each.Value)
        .Where(connection => connection.Loop.Index == loop && connection.IsActive);

    public RespConnection? Find(long id) => _open.GetValueOrDefault(id);

    public void Add(RespConnection connection) => _open[connection.Session.Id] = connection;

    public void Remove(RespConnection connection) => _open.TryRemove(connection.Session.Id, out _);

    /// <summary>Counts a request that the node makes for a connection, and that may outlive it.</summary>
    public void BeginFollowUp() => Interlocked.Increment(ref _followUps);

    public void EndFollowUp() => Interlocked.Decrement(ref _followUps);

    /// <summary>Makes <see cref="CloseAsync"/> wait for the socket of a connection that is about to leave.</summary>
    public void Linger(Task closing)
    {
        if (!closing.IsCompleted)
            _lingering.Enqueue(closing);
    }

    /// <summary>Answers what the clients have sent, and closes their connections. Those that keep sending are read for
    /// a fifth of the drain time, and those that are left at its end are aborted.</summary>
    public async Task CloseAsync(TimeSpan drainTime)
    {
        if (!await EndEachAsync(connection => connection.Stop(), drainTime * 0.2).ConfigureAwait(false)
            && !await EndEachAsync(connection => connection.CutInput(), drainTime * 0.8).ConfigureAwait(false))
            await AbortAsync().ConfigureAwait(false);
        await WaitAsync(() => !HasFollowUps, s_followUpPatience).ConfigureAwait(false);
        while (_lingering.TryDequeue(out var closing))
            await closing.ConfigureAwait(false);
    }

    public async Task AbortAsync()
    {
        while (!_open.IsEmpty)
            await EndEachAsync(connection => connection.Abort(), s_pause).ConfigureAwait(false);
    }

    private Task<bool> EndEachAsync(Action<RespConnection> end, TimeSpan limit)
    {
        foreach (var connection in _open.Values)
            end(connection);
        return WaitAsync(() => _open.IsEmpty, limit);
    }

    /// <summary>Polls, because a removal and a shutdown may wait at the same time.</summary>
    private static async Task<bool> WaitAsync(Func<bool> isDone, TimeSpan limit)
    {
        var began = Stopwatch.GetTimestamp();
        while (!isDone())
        {
            if (Stopwatch.GetElapsedTime(began) >= limit)
                return false;
            await Task.Delay(s_pause).ConfigureAwait(false);
        }
        return true;
    }
}
