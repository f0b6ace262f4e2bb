using ShardStore.Node.Requests;
using ShardStore.Raft;

namespace ShardStore.Node.Replication;

/// <summary>Reads at a replica that does not lead: served once all is applied that was committed when the leader was
/// asked. Requests of a turn share a question. Owned by the loop.</summary>
internal sealed class FollowerReads(ReplicaHost host, ReplicaGroup group, Func<ClientRequest, bool> tryServe)
{
    private readonly Dictionary<ulong, List<ClientRequest>> _asked = [];
    private readonly List<(LogIndex Index, List<ClientRequest> Requests)> _answered = [];
    private List<ClientRequest> _new = [];
    private ulong _nextId;

    public bool AnyWaits => _new.Count + _asked.Count + _answered.Count > 0;

    public IEnumerable<ClientRequest> Waiting =>
        _new.Concat(_asked.Values.SelectMany(list => list)).Concat(_answered.SelectMany(item => item.Requests));

    public void Add(ClientRequest request) => _new.Add(request);

    public void Ask()
    {
        if (_new.Count == 0)
            return;
        var id = ++_nextId;
        _asked[id] = _new;
        _new = [];
        group.Raft.ReadIndex(id, host.NowMicros);
        host.MarkDirty(group);
    }

    public void OnReadState(ReadState state)
    {
        if (!_asked.Remove(state.ReadId, out var requests))
            return;
        if (state.Served)
        {
            _answered.Add((state.Index, requests));
            return;
        }
        foreach (var request in requests)
            host.Requests.Hold(request);
    }

    public void AfterApply()
    {
        for (var i = _answered.Count - 1; i >= 0; i--)
        {
            if (_answered[i].Index > group.Raft.AppliedIndex)
                continue;
            foreach (var request in _answered[i].Requests)
            {
                if (!tryServe(request))
                    host.Requests.SendToLeader(request);
            }
            _answered.RemoveAt(i);
        }
    }

    public void Clear()
    {
        _new.Clear();
        _asked.Clear();
        _answered.Clear();
    }
}
