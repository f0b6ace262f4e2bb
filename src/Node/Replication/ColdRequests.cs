using ShardStore.Node.Requests;
using ShardStore.Raft;

namespace ShardStore.Node.Replication;

/// <summary>Keeps a shard's requests aside while their keys are read from disk, and then dispatches them again. Later
/// requests of the same connection wait behind them, but their keys are read at the same time. Requests of other
/// connections do not wait. Owned by the loop.</summary>
internal sealed class ColdRequests(ReplicaHost host, ReplicaGroup group)
{
    // A list, so that the order in which connections are resumed does not depend on hash codes.
    private readonly LinkedList<Queue<Waiter>> _connections = [];
    private readonly Dictionary<object, LinkedListNode<Queue<Waiter>>> _byOrigin = [];
    private bool _isResuming;

    /// <summary>Takes a request if any of its keys is on disk, or if earlier requests of its connection are here.
    /// </summary>
    public bool TryAdd(ClientRequest request)
    {
        if (_isResuming)
            return false;
        if (TryAddBehind(request))
            return true;
        if (!IsCold(request))
            return false;
        Add(request, isCold: true);
        return true;
    }

    public bool TryAddBehind(ClientRequest request)
    {
        if (_byOrigin.Count == 0 || !_byOrigin.ContainsKey(request.Origin))
            return false;
        Add(request, IsCold(request));
        return true;
    }

    /// <summary>A disk that hangs must not keep clients from being redirected to the next leader.</summary>
    public bool IsOverdue(long submittedBefore) => _connections.First is { } first
        && group.Raft.Role != RaftRole.Leader && first.Value.Peek().Request.SubmittedMicros < submittedBefore;

    /// <summary>Removes all requests, in order for each connection.</summary>
    public ClientRequest[] TakeAll()
    {
        if (_connections.Count == 0)
            return [];
        ClientRequest[] taken = [.. _connections.SelectMany(waiters => waiters).Select(waiter => waiter.Request)];
        foreach (var waiters in _connections)
            waiters.Clear();
        _connections.Clear();
        _byOrigin.Clear();
        host.Requests.ColdNow -= taken.Length;
        return taken;
    }

    private bool IsCold(ClientRequest request)
    {
        if (host.Requests.ColdNow >= host.Options.HeldMax || !group.Prefetch.IsNeeded)
            return false;
        group.Prefetch.Examine(request);
        return group.Prefetch.FoundAny();
    }

    private void Add(ClientRequest request, bool isCold)
    {
        var origin = request.Origin;
        if (!_byOrigin.TryGetValue(origin, out var connection))
            _byOrigin[origin] = connection = _connections.AddLast(new Queue<Waiter>());
        var waiter = new Waiter(request) { IsReady = !isCold };
        connection.Value.Enqueue(waiter);
        host.Requests.ColdNow++;
        if (!isCold)
            return;
        group.Prefetch.Fetch(() =>
        {
            waiter.IsReady = true;
            Resume(origin, connection);
        });
    }

    private void Resume(object origin, LinkedListNode<Queue<Waiter>> connection)
    {
        var waiters = connection.Value;
        if (waiters.Count == 0)
            return;
        _isResuming = true;
        while (waiters.TryPeek(out var waiter) && waiter.IsReady)
        {
            waiters.Dequeue();
            host.Requests.ColdNow--;
            host.Requests.Route(waiter.Request);
        }
        _isResuming = false;
        if (waiters.Count > 0)
            return;
        _byOrigin.Remove(origin);
        _connections.Remove(connection);
    }

    private sealed class Waiter(ClientRequest request)
    {
        public ClientRequest Request { get; } = request;
        public bool IsReady { get; set; }
    }
}
