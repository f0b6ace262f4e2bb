using System.Runtime.ExceptionServices;
using ShardStore.Node.Requests;
using ShardStore.Storage;

namespace ShardStore.Node.Replication;

/// <summary>Answers reads from a replica's store. The leader's are served under its lease, checked again after the
/// value is read; what would take long is read in the background, one after the other.</summary>
internal sealed class ShardReads(
    ReplicaHost host, ReplicaGroup group, ShardReplica shard, SlowLanes slow, Action activate)
{
    private const string Damaged = "SHARDSTORE.DAMAGED the value of this key is corrupt on the disk "
        + "of the shard's only replica; see the alerts";

    private readonly List<ClientRequest> _waiting = [];
    private long _leaseDueMicros;

    // A read was moved to Timed while others were waiting. Those of its connection must follow it into the log.
    private bool _mayFollowTimed;

    /// <summary>Reads that rest on this node's clock. They go through the log, ahead of writes that came after them on
    /// their connection.</summary>
    public List<ClientRequest> Timed { get; } = [];

    public bool IsLeased => group.IsReadyLeader && group.IsServing && group.Raft.HoldsLease(host.NowMicros);

    public bool AnyWaits => _waiting.Count > 0;

    /// <summary>Some could be served now, but the turn's time did not do.</summary>
    public bool CanGoOn => AnyWaits && !MustWait;

    // What is committed but not applied here, another replica may have shown already.
    private bool IsBehind => group.Raft.AppliedIndex < group.Raft.Commit;

    private bool HasLease => IsLeased && !IsBehind;

    /// <summary>Reads under the lease wait for what is being applied: in the log they would wait for all that is on its
    /// way to the disks.</summary>
    private bool MustWait => group.Applier.IsBusy || (IsBehind && IsLeased) || AwaitsLease;

    private bool AwaitsLease =>
        _leaseDueMicros != 0 && host.NowMicros < _leaseDueMicros && group.IsReadyLeader && !IsLeased;

    public void Add(ClientRequest request) => _waiting.Add(request);

    /// <summary>Wakes a leader that is asleep, and returns whether reads should wait for its lease. That takes one
    /// round trip, whereas a read through the log would also wait for two disks.</summary>
    public bool WakeForLease()
    {
        if (!group.Raft.IsAsleep || !group.IsReadyLeader)
            return AwaitsLease;
        var now = host.NowMicros;
        group.Raft.Wake(now, now);
        host.MarkDirty(group);
        _leaseDueMicros = now + (2_000L * host.Options.Raft.HeartbeatMs);
        return true;
    }

    public void ServeUnderLease()
    {
        if (AnyWaits)
            group.Leased?.NoteRead();
        if (!AwaitsLease)
            _leaseDueMicros = 0;
        var served = 0;
        for (; served < _waiting.Count && !MustWait && !host.IsOutOfTime; served++)
            Serve(_waiting[served]);
        _waiting.RemoveRange(0, served);
        _mayFollowTimed &= AnyWaits;
    }

    public bool TryServeFollower(ClientRequest request)
    {
        if (!group.IsServing || !host.Damage.IsSound(group) || TryRead(request) != true)
            return false;
        Complete(request);
        return true;
    }

    /// <summary>All that wait, in their order.</summary>
    public ClientRequest[] TakeAll()
    {
        ClientRequest[] taken = [.. Timed, .. _waiting];
        Timed.Clear();
        _waiting.Clear();
        return taken;
    }

    private void Serve(ClientRequest request)
    {
        if (host.Requests.TryHoldBehind(request) || slow.TryAddBehind(request))
            return;
        if (_mayFollowTimed && request.FollowsLoggedRead)
        {
            AddTimed(request);
            return;
        }
        var outcome = TryReadQuickly(request);
        if (outcome == LeasedRead.Answered)
            request.Complete();
        else if (outcome == LeasedRead.Refused)
            End(request, TryRead(request), HasLease);
        else if (request.IsAbandoned)
            request.Complete();
        else if (slow.Reads.IsUnderWay)
            slow.Reads.Add(request);
        else if (!HasLease)
            host.Requests.Hold(request);
        else
            ServeInBackground(request);
    }

    /// <summary>Finding out whether a read is slow costs as much as the read, so its reply is used if possible.
    /// Otherwise, a node that falls behind would need twice the time for each read.</summary>
    private LeasedRead TryReadQuickly(ClientRequest request)
    {
        if (!request.Spec.ReadsKeysOnly)
            return LeasedRead.Slow;
        if (group.Leased is not { } leased)
            return LeasedRead.Refused;
        var outcome = HasLease ? leased.TryRead(host.Options.Loop, request) : LeasedRead.Refused;
        return outcome == LeasedRead.Refused ? leased.Probe(host.Options.Loop, request) : outcome;
    }

    /// <summary>Under a lease that holds as it begins: what it finds was the newest then, or came later.</summary>
    private void ServeInBackground(ClientRequest request)
    {
        slow.Reads.Begin(request);
        if (!request.Spec.ReadsKeysOnly || !request.Spec.HasSingleKey || group.Leased is not { } leased)
        {
            ServeAlone(request);
            return;
        }
        var isAnswered = false;
        host.Background.RunLargeRead(() => isAnswered = leased.TryReadSlow(request), failure =>
        {
            if (failure is not null)
                ExceptionDispatchInfo.Throw(failure);
            if (!isAnswered)
            {
                group.Applier.WhenFree(() => ServeAlone(request));
                return;
            }
            slow.Reads.End();
            request.Complete();
            activate();
        });
    }

    /// <summary>While nothing else touches the store: for many keys, and where a record changed as it was read.
    /// </summary>
    private void ServeAlone(ClientRequest request)
    {
        if (group.Stopped || !HasLease)
        {
            slow.Reads.End();
            host.Requests.Hold(request);
            activate();
            return;
        }
        var stands = false;
        group.Applier.RunInBackground(() => stands = shard.TryRead(request, host.Clock.WallMs), failure =>
        {
            if (failure is not (null or StorageCorruptException))
                ExceptionDispatchInfo.Throw(failure);
            slow.Reads.End();
            var found = failure is StorageCorruptException damage ? Report(request, damage) : stands;
            End(request, found, !group.Stopped);
            activate();
        }, host.Background.RunLargeRead);
    }

    /// <summary>A read that was made, whether it stands, and whether this was the place to make it.</summary>
    private void End(ClientRequest request, bool? stands, bool isLeader)
    {
        if (stands is null && group.Raft.Configuration.Voters.Length == 1)
            request.Fail(Damaged);
        else if (stands is null || !isLeader)
            host.Requests.Hold(request);
        else if (stands.Value)
            Complete(request);
        else
            AddTimed(request);
    }

    private void AddTimed(ClientRequest request)
    {
        request.MarkLogged();
        Timed.Add(request);
        _mayFollowTimed = true;
    }

    /// <summary>As <see cref="ShardReplica.TryRead"/>; null when the record is damaged: another replica has it whole,
    /// and will lead as soon as it can.</summary>
    private bool? TryRead(ClientRequest request)
    {
        try
        {
            return shard.TryRead(request, host.Clock.WallMs, isOnLoop: true);
        }
        catch (StorageCorruptException damage)
        {
            return Report(request, damage);
        }
    }

    private bool? Report(ClientRequest request, StorageCorruptException damage)
    {
        request.Reply.Clear();
        host.Damage.Report(group, damage);
        return null;
    }

    private void Complete(ClientRequest request)
    {
        shard.Meter.Latency.Record(host.NowMicros - request.SubmittedMicros);
        request.Complete();
    }
}
