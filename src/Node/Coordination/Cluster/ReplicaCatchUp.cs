using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Shards.Replication;
using ShardStore.Raft;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>Finds out when the replicas that a loop started with have caught up with their leaders. A follower cannot
/// see this in its own state, because a leader never reports a commit index beyond what the follower holds. So it asks
/// the leader how far that has applied, and asks again if it took long to get there.</summary>
public sealed class ReplicaCatchUp(ReplicaHost host, MetaLink meta)
{
    private const long LookMicros = 50_000;

    /// <summary>A replica that reaches the leader's position within this time is no further behind than that.</summary>
    private const long NearMicros = 1_000_000;

    private const int QuestionsMax = 64;

    private readonly SortedDictionary<ulong, Target?> _behind =
        new(host.Unopened.Found.Where(identity => host.IsFor(identity.Group))
            .ToDictionary(identity => identity.Group, _ => (Target?)null));

    private readonly HashSet<ulong> _asking = [];
    private long _nextLookMicros;

    /// <summary>How many replicas have not caught up yet. It never grows.</summary>
    public int Behind => _behind.Count;

    public void Tick(long nowMicros)
    {
        if (_behind.Count == 0 || nowMicros < _nextLookMicros)
            return;
        _nextLookMicros = nowMicros + LookMicros;
        foreach (var (id, target) in _behind.ToArray())
        {
            if (host.Unopened.Contains(id))
                continue;
            if (host.Group(id) is not { IsReadyLeader: false } group)
                _behind.Remove(id);
            else if (target is null)
                Ask(group);
            else if (group.Raft.AppliedIndex >= target.Index && nowMicros - target.AtMicros <= NearMicros)
                _behind.Remove(id);
            else if (group.Raft.AppliedIndex >= target.Index)
                _behind[id] = null;
        }
    }

    private void Ask(ReplicaGroup group)
    {
        if (group.Raft.Leader.IsNone || _asking.Count >= QuestionsMax || !_asking.Add(group.Id))
            return;
        meta.Ask(ReplicaHost.NodeOf(group.Raft.Leader), ShardQuestions.Status, (int)group.Id, reply =>
        {
            _asking.Remove(group.Id);
            if (reply.Value is { } status && _behind.ContainsKey(group.Id))
                _behind[group.Id] = new Target(new LogIndex(status.Applied), host.NowMicros);
        });
    }

    private sealed record Target(LogIndex Index, long AtMicros);
}
