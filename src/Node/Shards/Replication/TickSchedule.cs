using ShardStore.Raft;

namespace ShardStore.Node.Shards.Replication;

/// <summary>Chooses when a loop ticks, and which groups. A group that is asleep and has no storage work to do rests: it
/// is ticked only once in a while, until a message or a request arrives for it. When all groups rest, the loop itself
/// ticks less often. Owned by the loop.</summary>
internal sealed class TickSchedule(ReplicaHost host)
{
    /// <summary>Groups that fell asleep together are visited over several ticks.</summary>
    private const int VisitsPerTickMax = 256;
    private const int QuietTickMsMax = 125;
    private const long QuietAfterMicros = 1_000_000;

    private readonly List<ReplicaGroup> _ticked = [];
    private readonly List<ReplicaGroup> _inspected = [];
    private readonly Queue<(ReplicaGroup Group, long DueMicros)> _resting = new();
    private long _tickedMicros;
    private long _soonestMicros;
    private long _busyMicros;
    private long _nextInspectionMicros;

    public long NextTickMicros { get; private set; }

    /// <summary>Groups may be added while this is read, so read it by index.</summary>
    public IReadOnlyList<ReplicaGroup> Ticked => _ticked;

    public IReadOnlyList<ReplicaGroup> Inspected => _inspected;

    public void Activate(ReplicaGroup group)
    {
        if (group.IsTicked || group.Stopped)
            return;
        group.IsTicked = true;
        _ticked.Add(group);
    }

    /// <summary>Something has happened, and what follows from it may wait for a tick.</summary>
    public void TickSoon() => NextTickMicros = Math.Min(NextTickMicros, _soonestMicros);

    /// <summary>A group that is awake has had something to do.</summary>
    public void NoteBusy()
    {
        _busyMicros = _tickedMicros;
        TickSoon();
    }

    public void Remove(ReplicaGroup group)
    {
        _ticked.Remove(group);
        _inspected.Remove(group);
    }

    public void BeginTick(long nowMicros)
    {
        _tickedMicros = nowMicros;
        for (var visits = 0; visits < VisitsPerTickMax && IsVisitDue(nowMicros); visits++)
        {
            var group = _resting.Dequeue().Group;
            group.IsVisitQueued = false;
            Activate(group);
        }
    }

    /// <summary>A sleeping group is always inspected, because it may rest again after this tick.</summary>
    public void ChooseInspected(long nowMicros)
    {
        var isDue = nowMicros >= _nextInspectionMicros;
        if (isDue)
            _nextInspectionMicros = nowMicros + host.Options.InspectionMicros;
        foreach (var group in _ticked)
        {
            if (isDue || group.Raft.IsAsleep)
                _inspected.Add(group);
        }
    }

    public void EndTick(long nowMicros)
    {
        _inspected.Clear();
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
        ScheduleNext(nowMicros);
    }

    private void ScheduleNext(long nowMicros)
    {
        // With thousands of groups awake, ticks take at most an eighth of the time, if the heartbeats allow.
        var pacedMicros = Math.Min(8 * (host.NowMicros - nowMicros), host.Options.Raft.HeartbeatMs * 1000L);
        _soonestMicros = nowMicros + Math.Max(host.Options.TickMs * 1000L, pacedMicros);
        // Sleeping groups check on each other four times per election timeout.
        var quietMicros = Math.Min(host.Options.Raft.ElectionTimeoutMs / 8, QuietTickMsMax) * 1000L;
        NextTickMicros = Math.Max(_soonestMicros, IsQuiet(nowMicros) ? nowMicros + quietMicros : 0);
    }

    /// <summary>A leader that is awake keeps the loop busy with its heartbeats, unless it has no followers.</summary>
    private bool IsQuiet(long nowMicros) =>
        nowMicros - _busyMicros > QuietAfterMicros && host.Requests.HeldNow == 0 && !IsVisitDue(nowMicros)
        && _ticked.TrueForAll(static group => group.Raft is { IsAsleep: false, Role: RaftRole.Leader });

    private bool IsVisitDue(long nowMicros) => _resting.TryPeek(out var next) && next.DueMicros <= nowMicros;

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
        && group is { CopyIn: null, CopyOut: null } && !host.Requests.HasDeadlines(group)
        && !(group.Raft.Role == RaftRole.Leader && group.IsServing && HasExpirySoon(group.Machine));

    private static bool HasStoreWork(ReplicaGroup group) =>
        group.Machine.Store.Maintenance is { } store && (store.IsEvicting || store.HasWork(group.Checkpoints.IsIdle));

    private bool HasExpirySoon(IGroupMachine machine) => machine.Store.ExpiringCount > 0
        && machine.Store.EarliestExpiryMs - (2L * host.Options.RestMs)
        <= Math.Max(machine.ClockMs, host.Clock.WallMs + machine.AheadMs);
}
