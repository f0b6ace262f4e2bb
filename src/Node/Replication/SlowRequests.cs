using ShardStore.Node.Requests;
using ShardStore.Raft;

namespace ShardStore.Node.Replication;

/// <summary>Requests of a shard that take long by themselves, because a large value is read or written. One is under
/// way at a time, so that others get their turn between two of them. What came behind a slow one on its connection
/// waits with it, and nothing else does. Owned by the loop.</summary>
internal sealed class SlowRequests(ReplicaGroup group)
{
    private readonly List<ClientRequest> _waiting = [];

    // Of the one under way, until its place in the order is sure, and of those that wait.
    private readonly HashSet<object> _owners = [];
    private bool _isAtWork;
    private LogIndex _written;
    private Term _term;

    /// <summary>A read is being made, or a write is not applied yet.</summary>
    public bool IsUnderWay => _isAtWork || (group.Raft.Role == RaftRole.Leader && group.Raft.Term == _term
        && group.Raft.AppliedIndex < _written);

    public bool AnyWaits => _waiting.Count > 0;

    /// <summary>Some wait, and the next one may go.</summary>
    public bool CanGoOn => _waiting.Count > 0 && !IsUnderWay;

    public void Add(ClientRequest request)
    {
        _owners.Add(request.Origin);
        _waiting.Add(request);
    }

    /// <summary>Takes a request if earlier ones of its connection are here.</summary>
    public bool TryAddBehind(ClientRequest request)
    {
        if (_owners.Count == 0 || !_owners.Contains(request.Origin))
            return false;
        _waiting.Add(request);
        return true;
    }

    public void Begin(ClientRequest request)
    {
        _isAtWork = true;
        _owners.Add(request.Origin);
    }

    /// <summary>The one under way is answered, went elsewhere, or is in the log at <paramref name="written"/>.
    /// </summary>
    public void End(LogIndex written = default)
    {
        (_isAtWork, _written, _term) = (false, written, group.Raft.Term);
        _owners.Clear();
        foreach (var request in _waiting)
            _owners.Add(request.Origin);
    }

    /// <summary>Keeps a request until the log is applied up to <paramref name="index"/>.</summary>
    public void AddAfter(LogIndex index, ClientRequest request)
    {
        End(index);
        Add(request);
    }

    /// <summary>All that wait, in their order.</summary>
    public ClientRequest[] TakeAll()
    {
        if (_waiting.Count == 0)
            return [];
        ClientRequest[] taken = [.. _waiting];
        _waiting.Clear();
        _owners.Clear();
        return taken;
    }
}

/// <summary>The slow reads and the slow writes of a shard. Apart, since a read is over soon, and a write when it has
/// been to a majority's disks.</summary>
internal sealed class SlowLanes(ReplicaGroup group)
{
    public SlowRequests Reads { get; } = new(group);

    public SlowRequests Writes { get; } = new(group);

    public bool AnyWaits => Reads.AnyWaits || Writes.AnyWaits;

    public bool CanGoOn => Reads.CanGoOn || Writes.CanGoOn;

    /// <summary>Takes a request if earlier ones of its connection are here.</summary>
    public bool TryAddBehind(ClientRequest request) => Reads.TryAddBehind(request) || Writes.TryAddBehind(request);

    /// <summary>All that wait.</summary>
    public ClientRequest[] TakeAll() => [.. Reads.TakeAll(), .. Writes.TakeAll()];
}
