using System.Collections.Concurrent;
using ShardStore.Node.Sockets;

namespace ShardStore.Node.Server;

/// <summary>The open connections. One leaves only after it is torn down, so "none left" means "all over".</summary>
internal sealed class ConnectionRegistry
{
    /// <summary>Follow-up requests cannot complete if the whole cluster is stopping.</summary>
    private static readonly TimeSpan s_followUpPatience = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<long, RespConnection> _open = new();
    private readonly AsyncSignal _left = new();
    private int _followUps;

    public int Count => _open.Count;
    public bool HasFollowUps => Volatile.Read(ref _followUps) > 0;
    public IEnumerable<RespConnection> Open => _open.Values.OrderBy(connection => connection.Session.Id);

    /// <summary>On a loop, each second: closes those of its clients that take nothing of what they are owed.</summary>
    public void CheckProgress(IEventLoop loop)
    {
        foreach (var (_, connection) in _open)
        {
            if (connection.Loop == loop)
                connection.CheckProgress();
        }
    }

    public RespConnection? Find(long id) => _open.GetValueOrDefault(id);

    public void Add(RespConnection connection) => _open[connection.Session.Id] = connection;

    public void Remove(RespConnection connection)
    {
        _open.TryRemove(connection.Session.Id, out _);
        _left.Set();
    }

    /// <summary>Counts a request that the node makes for a connection, and that may outlive it.</summary>
    public void BeginFollowUp() => Interlocked.Increment(ref _followUps);

    public void EndFollowUp()
    {
        if (Interlocked.Decrement(ref _followUps) == 0)
            _left.Set();
    }

    /// <summary>Asks all to finish, waits, aborts the rest, and waits for those.</summary>
    public async Task CloseAsync(TimeSpan drainTime)
    {
        foreach (var connection in _open.Values)
            connection.Stop();
        using var deadline = new CancellationTokenSource(drainTime);
        using var abort = deadline.Token.Register(AbortAll);
        while (!_open.IsEmpty)
            await _left.WaitAsync().ConfigureAwait(false);
        using var patience = new CancellationTokenSource(s_followUpPatience);
        using var wake = patience.Token.Register(_left.Set);
        while (HasFollowUps && !patience.IsCancellationRequested)
            await _left.WaitAsync().ConfigureAwait(false);
    }

    public async Task AbortAsync()
    {
        AbortAll();
        while (!_open.IsEmpty)
            await _left.WaitAsync().ConfigureAwait(false);
    }

    private void AbortAll()
    {
        foreach (var connection in _open.Values)
            connection.Abort();
    }
}
