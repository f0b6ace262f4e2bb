using System.Collections.Immutable;
using ShardStore.Engine;
using ShardStore.Node.Requests;
using ShardStore.Raft;

namespace ShardStore.Node.Replication;

/// <summary>Decides how each client request for one shard is served on this node. The leader serves reads under its
/// lease, and writes through the log. A read also goes through the log if there is no lease, or if an earlier request
/// of its connection is still there: committing the entry proves that no other replica has led meanwhile. Reads on
/// other replicas ask for a read index.</summary>
public sealed class ShardRequests
{
    private readonly ReplicaHost _host;
    private readonly ReplicaGroup _group;
    private readonly FollowerReads _followerReads;
    private readonly SlowLanes _slow;
    private readonly ShardReads _reads;
    private readonly ShardProposals _proposals;
    private readonly ShardExpiry _expiry;
    private readonly ShardSealer _sealer;
    // Those that must not overtake a read that waits, in their order.
    private readonly List<ClientRequest> _following = [];

    // False on a follower that has no requests waiting, which spares it the search for them after each message.
    private bool _mayHaveRequests;

    public ShardRequests(ReplicaHost host, ReplicaGroup group, ShardReplica shard)
    {
        _host = host;
        _group = group;
        Shard = shard;
        _slow = new SlowLanes(group);
        Cold = new ColdRequests(host, group);
        _reads = new ShardReads(host, group, shard, _slow, Activate);
        _proposals = new ShardProposals(host, group, shard, _slow, Activate);
        _expiry = new ShardExpiry(host, group, shard);
        _sealer = new ShardSealer(host, group);
        _followerReads = new FollowerReads(host, group, _reads.TryServeFollower);
        group.OnReadState = _followerReads.OnReadState;
        group.Processed = OnProcessed;
    }

    public ReplicaGroup Group => _group;

    public ShardReplica Shard { get; }

    internal ColdRequests Cold { get; }

    internal ShardOutages Outages => _expiry.Outages;

    /// <summary>For the dispatcher: it will flush this shard.</summary>
    public bool IsActive { get; set; }

    /// <summary>The shard is serving, and no seal is on its way.</summary>
    public bool TakesRequests => _group.IsServing && !_sealer.IsSealing;

    /// <summary>The shard is sealed, and every request that it had accepted has been answered or held again.</summary>
    public bool MayForward => Shard.Commands.Lifecycle.IsSealed && _group.Proposals.Count == 0 && !AnyWaits;

    private bool AnyWaits => _slow.AnyWaits || _slow.Reads.IsUnderWay || _slow.Writes.IsUnderWay || _reads.AnyWaits
        || _reads.Timed.Count + _following.Count > 0 || _proposals.AnyWaits || _followerReads.AnyWaits;

    /// <inheritdoc cref="ShardSealer.Begin"/>
    public void Seal(ImmutableArray<ShardRange> successors) => _group.Applier.WhenFree(() =>
    {
        _sealer.Begin(successors);
        Activate();
    });

    /// <summary>Takes a request that this replica, as it stands, can serve.</summary>
    public void Add(ClientRequest request)
    {
        _mayHaveRequests = true;
        if (Cold.TryAdd(request))
            return;
        if (_group.Raft.Role != RaftRole.Leader)
            _followerReads.Add(request);
        else if (_host.Admission.WaitsForEviction(request) || (request.FollowsAny && _followerReads.AnyWaits))
            _host.Requests.Hold(request);
        else if (_host.Admission.RefusalOf(request, _group) is { } refusal)
            request.Fail(refusal);
        else
            Sort(request);
    }

    /// <summary>End of a turn's input: serves the reads, proposes the rest. True when the turn's time did not do.
    /// </summary>
    public bool Flush()
    {
        SortAgain(_slow.Reads);
        SortAgain(_slow.Writes);
        _reads.ServeUnderLease();
        if (!_reads.AnyWaits)
            _proposals.TakeFrom(_following);
        _proposals.TakeFrom(_reads.Timed);
        _proposals.Propose();
        _followerReads.Ask();
        _expiry.Continue();
        if (_sealer.IsSealing)
            _sealer.Continue(AnyWaits);
        return _reads.CanGoOn || _expiry.CanContinue || _proposals.CanContinue;
    }

    /// <summary>On the leader, now and then: deletes what has expired.</summary>
    public void ProposeExpiry()
    {
        _expiry.Poll();
        if (_expiry.CanContinue || _sealer.IsSealing || _proposals.CanContinue)
            Activate();
    }

    /// <summary>Takes a request that this replica cannot serve, when earlier ones of its connection wait here: it must
    /// not overtake them on the way to the leader.</summary>
    public bool TryWaitBehind(ClientRequest request)
    {
        if (_slow.TryAddBehind(request))
            Activate();
        // Unlike a redirect, a request that is forwarded takes effect before the earlier replies are sent.
        else if (request is { IsToldOfMoves: true, FollowsAny: true } && (AnyWaits || _group.Proposals.Count > 0))
            _host.Requests.Hold(request);
        else
            return false;
        return true;
    }

    /// <summary>The replica leaves: what waits here is tried elsewhere.</summary>
    public void Release()
    {
        ClientRequest[] waiting =
        [
            .. _slow.TakeAll(), .. _reads.TakeAll(), .. _following, .. _proposals.TakeAll(), .. _followerReads.Waiting,
            .. Cold.TakeAll(),
        ];
        _following.Clear();
        _followerReads.Clear();
        foreach (var request in waiting)
            _host.Requests.Hold(request);
    }

    private void Activate()
    {
        _mayHaveRequests = true;
        _host.Requests.Activate(this);
    }

    private void OnProcessed()
    {
        var isLeader = _group.Raft.Role == RaftRole.Leader;
        if (_host.Requests.HeldNow > 0 && MayForward)
            _host.Requests.RetryHeld();
        if (!(_mayHaveRequests || isLeader) || _group.Applier.IsBusy)
            return;
        _followerReads.AfterApply();
        _mayHaveRequests = isLeader || _followerReads.AnyWaits || _reads.AnyWaits || _following.Count > 0
            || _slow.AnyWaits || _proposals.AnyWaits || IsActive;
        if (_reads.AnyWaits || _following.Count > 0 || _slow.CanGoOn || _expiry.CanContinue || _sealer.IsSealing
            || _proposals.CanContinue)
            Activate();
    }

    private void SortAgain(SlowRequests slow)
    {
        if (!slow.CanGoOn)
            return;
        foreach (var request in slow.TakeAll())
            Sort(request);
    }

    private void Sort(ClientRequest request)
    {
        if (_slow.TryAddBehind(request))
            return;
        if (request is { IsWrite: false, FollowsWrite: false, FollowsLoggedRead: false }
            && (_reads.IsLeased || _reads.WakeForLease()))
        {
            _reads.Add(request);
            return;
        }
        request.MarkLogged();
        if (request.FollowsAny && _reads.AnyWaits)
            _following.Add(request);
        else
            _proposals.Add(request);
    }
}
