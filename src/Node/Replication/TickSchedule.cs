using ShardStore.Raft;

namespace ShardStore.Node.Replication;

/// <summary>Chooses the groups that a loop ticks. A group that is asleep and has no storage work to do rests: it is
/// ticked only once in a while, until a message or a request arrives for it. Owned by the loop.</summary>
internal sealed class TickSchedule(ReplicaHost host)
{
    /// <summary>Groups that fell asleep together are visited over several ticks.</summary>
    private const int VisitsPerTickMax = 256;

    private readonly List<ReplicaGroup> _ticked = [];
    private readonly Queue<(ReplicaGroup Group, long DueMicros)> _resting = new();

    /// <summary>Groups may be added while this is read, so read it by index.</summary>
    public IReadOnlyList<ReplicaGroup> Ticked => _ticked;

    public void Activate(ReplicaGroup group)
    {
        if (group.IsTicked || group.Stopped)
            return;
        group.IsTicked = true;
        _ticked.Add(group);
    }

    public void Remove(ReplicaGroup group) => _ticked.Remove(group);

    public void BeginTick(long nowMicros)
    {
        for (var visits = 0; visits < VisitsPerTickMax && _resting.TryPeek(out var next)
            && next.DueMicros <= nowMicros; visits++)
        {
            _resting.Dequeue().Group.IsVisitQueued = false;
            Activate(next.Group);
        }
    }

    public void EndTick(long nowMicros)
    {
        var kept = 0;
        for (var i = 0; i < _ticked.Count; i++)
        {
            var group = _ticked[i];
            if (CanRest(group))
                Rest(group, nowMicros);
            else
                _ticked[kept++] = group;
        }
        _ticked.RemoveRange(kept, _ticked.Count - kept);
    }

    private void Rest(ReplicaGroup group, long nowMicros)
    {
        group.IsTicked = false;
        if (group.IsVisitQueued)
            return;
        group.IsVisitQueued = true;
        _resting.Enqueue((group, nowMicros + (host.Options.RestMs * 1000L)));
    }

    private bool CanRest(ReplicaGroup group) =>
        group.Raft.IsAsleep && !group.Applier.IsBehind && !group.Checkpoints.HasWork && !HasStoreWork(group)
        && !(group.Raft.Role == RaftRole.Leader && HasExpirySoon(group.Machine));

    private static bool HasStoreWork(ReplicaGroup group) =>
        group.Machine.Store.Maintenance is { } store && (store.IsEvicting || store.HasWork(group.Checkpoints.IsIdle));

    private bool HasExpirySoon(IGroupMachine machine) => machine.Store.ExpiringCount > 0
        && machine.Store.EarliestExpiryMs - (2L * host.Options.RestMs)
        <= Math.Max(machine.ClockMs, host.Clock.WallMs + machine.AheadMs);
}
