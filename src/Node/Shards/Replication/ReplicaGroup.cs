using System.Runtime.InteropServices;
using ShardStore.Node.Shards.Requests;
using ShardStore.Raft;
using ShardStore.Storage;

namespace ShardStore.Node.Shards.Replication;

/// <summary>One replica of one group on this node: takes the core's Ready, in one place and one order, through
/// sending, persisting and applying. Owned by the host's loop; never awaits.</summary>
public sealed class ReplicaGroup
{
    private readonly ReplicaHost _host;
    private readonly RaftLogAdapter _log;
    private HardState _hardState;
    private int _readiesInLog;

    public ReplicaGroup(
        ReplicaHost host, ReplicaIdentity identity, IGroupMachine machine, RaftStart start, Term appliedTerm)
    {
        _host = host;
        Identity = identity;
        Machine = machine;
        Shard = machine as ShardReplica;
        _hardState = start.HardState;
        _log = new RaftLogAdapter(host.Log, identity.Group);
        Raft = new RaftNode(host.Options.Raft, start, _log, host.NextSeed(), host.NowMicros);
        _log.Applied = () => Raft.AppliedIndex;
        Applier = new GroupApplier(host, this);
        Sealer = new ShardSealer(this);
        Prefetch = new KeyPrefetch(host, this);
        Checkpoints = new GroupCheckpoints(host, this, start.Applied, appliedTerm);
        CopyIn = IsClosed ? new CopyTarget(host, this) : null;
    }

    public ReplicaIdentity Identity { get; private set; }

    public ulong Id => Identity.Group;

    public IGroupMachine Machine { get; }

    /// <summary>The same machine, unless this is the metadata group.</summary>
    public ShardReplica? Shard { get; }

    /// <summary>A split or merge has created the shard, and this replica has not opened it yet.</summary>
    public bool IsClosed => Shard is { Commands.Lifecycle.IsClosed: true };

    /// <summary>Neither closed nor sealed.</summary>
    public bool IsServing => Shard is not { Commands.Lifecycle.IsServing: false };

    /// <summary>Set while this replica is filled from its parents.</summary>
    internal CopyTarget? CopyIn { get; set; }

    /// <summary>Set while this replica is copied to its children.</summary>
    internal CopySource? CopyOut { get; set; }

    /// <summary>Set while this leader slows its writers down for a copy.</summary>
    internal WriteThrottle? Throttle { get; set; }

    public RaftNode Raft { get; }

    public GroupCheckpoints Checkpoints { get; }

    public ProposalTracker Proposals { get; } = new();

    /// <summary>Set while the group is being taken away: nothing more is sent or applied.</summary>
    public bool Stopped { get; private set; }

    /// <summary>True when a leader may answer from its store: it has applied an entry of its own term.</summary>
    public bool IsReadyLeader => Raft.Role == RaftRole.Leader && Raft.Term == _termStart.Term
        && Raft.AppliedIndex >= _termStart.Index && !IsBroken;

    /// <summary>An entry could not be applied, since the store is damaged where it had to be read: what the store holds
    /// is the state of no index any more. Entries pass it by; the copy that takes its place gets them from the log. Not
    /// checkpointed, not read from, and no leader for longer than it takes to hand over.</summary>
    public bool IsBroken { get; private set; }

    /// <summary>Other nodes have the same state, though they are no members: whoever made the group replaces a damaged
    /// store.</summary>
    public bool HasCopiesElsewhere { get; init; }

    public GroupApplier Applier { get; }

    internal KeyPrefetch Prefetch { get; }

    internal ShardSealer Sealer { get; }

    /// <summary>The node that leads the group as far as this replica knows, or 0.</summary>
    public int LeaderNode => ReplicaHost.NodeOf(Raft.Leader);

    /// <summary>This replica leads its shard, and is not about to hand it to another replica or shard.</summary>
    public bool AcceptsWrites => Raft.Role == RaftRole.Leader && !Raft.IsTransferring && !Stopped && !IsBroken
        && IsServing && !Sealer.IsSealing;

    /// <summary>The host has listed this group for its next round of work.</summary>
    internal bool IsDirty { get; set; }

    /// <summary>Both belong to the <see cref="TickSchedule"/>.</summary>
    internal bool IsTicked { get; set; }
    internal bool IsVisitQueued { get; set; }

    /// <summary>What <see cref="StorageMaintenance"/> has counted for this group in the totals of its loop.</summary>
    internal (long LiveBytes, long PendingBytes) Counted { get; set; }

    /// <summary>On the loop, after a round of the group's work.</summary>
    public Action Processed { get; set; } = () => { };

    /// <summary>Called for each answer to <c>Raft.ReadIndex</c>.</summary>
    public Action<ReadState>? OnReadState { get; set; }

    private bool IsFollowing => Raft.Role == RaftRole.Follower && !Raft.Leader.IsNone;

    private bool IsCaughtUp => Raft.AppliedIndex == Raft.LastIndex && Shard!.Store.IsInMemory;

    private (RaftRole Role, ReplicaId Leader, Term Term) _lastSeen;

    /// <summary>The start of this replica's latest term as leader. It is outdated between an election and the next
    /// <see cref="ProcessReady"/>.</summary>
    private (Term Term, LogIndex Index) _termStart;

    /// <summary>Proposes an entry; <paramref name="proposal"/> hears of its fate, unless the result is not Ok.
    /// </summary>
    public ProposeResult Propose(ReadOnlyMemory<byte> payload, IProposal proposal, out LogIndex index)
    {
        var result = Raft.Propose(payload, out index);
        if (result == ProposeResult.Ok)
        {
            Proposals.Add(index, Raft.Term, proposal, _host.NowMicros);
            _host.MarkDirty(this);
        }
        return result;
    }

    /// <summary>Whether a follower has not answered this leader for an election timeout.</summary>
    public bool IsSilent(in PeerProgress peer) => !Raft.IsAsleep && ReplicaHost.NodeOf(peer.Peer) != _host.Options.Node
        && _host.NowMicros - peer.LastReplyMicros > _host.Options.Raft.ElectionTimeoutMs * 1000L;

    /// <summary>Where other loops may read this replica; null for the meta group.</summary>
    public LeasedReads? Leased { get; init; }

    /// <summary>Whether this leader may answer a read now without asking another replica.</summary>
    public bool ReadsAlone => _host.NowMicros is var now && now < ReadsAloneUntil(now);

    /// <summary>Publishes to other loops which term this replica is in, and whether they may read it.</summary>
    public void PublishLease()
    {
        if (Leased is null)
            return;
        if (Stopped || Leased.View is not { } view || (view.Term, view.Leader) != (Raft.Term, Raft.Leader)
            || !ReferenceEquals(view.Members, Raft.Configuration))
            Leased.PublishView(Stopped ? null : new ReplicaView(Raft.Self, Raft.Term, Raft.Leader, Raft.Configuration));
        Leased.PublishCommit(Raft.Commit.Value);
        var isReadable = !Stopped && IsServing && _host.Clock.IsSettled && _host.Damage.IsSound(this);
        // What is committed but not applied here, because the own disk is slow, another replica may have shown already.
        if (isReadable && IsReadyLeader && !Applier.IsBehind && Raft.AppliedIndex >= Raft.Commit)
            Leased.Allow(Shard!, Raft.AppliedIndex.Value, ReadsAloneUntil(_host.NowMicros));
        else if (isReadable && Leased.IsFollowerWanted && IsFollowing && !Applier.IsBehind)
            Leased.Allow(Shard!, Raft.AppliedIndex.Value, untilMicros: 0, IsCaughtUp);
        else
            Leased.Forbid(Shard!);
    }

    /// <summary>Works off all that the core has ready. True when there was something.</summary>
    public bool ProcessReady()
    {
        if (Stopped || !Raft.HasReady)
            return false;
        var ready = Raft.TakeReady(_host.RentReady());
        foreach (ref readonly var message in CollectionsMarshal.AsSpan(ready.SendNow))
            _host.Send(this, message);
        foreach (var follower in ready.SnapshotsWanted)
            _host.Snapshots.StartSending(this, follower);
        foreach (var raftEvent in ready.Events)
            _host.OnRaftEvent(this, raftEvent);
        Persist(ready);
        NoticeLeadership();
        foreach (var read in ready.Reads)
            OnReadState?.Invoke(read);
        Applier.Add(ready.Committed);
        _host.ReturnReady(ready);
        return true;
    }

    /// <summary>The log holds what a Ready promised, so its acknowledgements may leave.</summary>
    public void OnPersisted(ulong readyNumber, ReadOnlySpan<Message> acknowledgements)
    {
        _readiesInLog--;
        if (Stopped)
            return;
        foreach (ref readonly var message in acknowledgements)
            _host.Send(this, message);
        Raft.Persisted(readyNumber);
        _host.MarkDirty(this);
    }

    /// <summary>Puts a received checkpoint, already open and durable, in the place of the old store. False when it is
    /// of no use here; then the store stays the caller's.</summary>
    public bool InstallSnapshot(SnapshotPoint point, IKeyValueStore store, uint generation, long clockMs)
    {
        if (Stopped || !Raft.InstallSnapshot(point, _host.NowMicros))
            return false;
        // What waits for an entry below the checkpoint may be in it, done: nobody here can tell.
        Applier.Clear();
        Proposals.AbandonUpTo(point.Index);
        Checkpoints.OnSnapshotInstalled(point.Index, point.Term);
        SwapStore(store, generation, clockMs);
        _host.Damage.OnReplaced(this, hasEqualContent: null);
        Raft.Applied(point.Index);
        _host.MarkDirty(this);
        return true;
    }

    /// <summary>Puts a copy of the store, which holds exactly what is applied here, in the place of a damaged one. To
    /// the core nothing changes. Its durable checkpoint is at <paramref name="checkpoint"/>, from where the log holds
    /// all that follows.</summary>
    public void ReplaceStore(IKeyValueStore store, uint generation, long clockMs, LogIndex checkpoint)
    {
        Checkpoints.OnStoreReplaced(checkpoint);
        // Replicas of the metadata may differ in the text that different releases store beside the fields of an event.
        var isSame = !IsBroken && Machine.Store.ContentHash == store.ContentHash;
        bool? isEqual = isSame ? true : IsBroken || Id == 0 ? null : false;
        SwapStore(store, generation, clockMs);
        _host.Damage.OnReplaced(this, isEqual);
    }

    /// <summary>An entry could not be applied: see <see cref="IsBroken"/>.</summary>
    public void Break(StorageCorruptException damage, IProposal? waiting)
    {
        IsBroken = true;
        waiting?.OnAbandoned();
        _host.Damage.Report(this, damage);
    }

    /// <summary>A closed shard has lost its parents. Like a corrupt store, it needs a checkpoint from its leader.
    /// </summary>
    internal void BreakUnfilled()
    {
        IsBroken = true;
        _host.Damage.ReportUnfilled(this);
        _host.MarkDirty(this);
    }

    /// <summary>Discards the partial copy of a closed shard.</summary>
    internal void EmptyStore()
    {
        var generation = _host.Snapshots.Directories.NextGeneration(this);
        var directory = Identity.DirectoryOf(generation);
        _host.Stores.Delete(directory);
        SwapStore(_host.Stores.CreateLazily(directory), generation, clockMs: 0);
    }

    /// <summary>Writes the state that the log has of this replica once more.</summary>
    public void RewriteState() => WriteState(_hardState);

    /// <summary>Leaves the host: waiting callers are told. The store stays open: closing it waits for a checkpoint that
    /// is being written, so its owner does that where it harms nobody.</summary>
    public void Stop()
    {
        Stopped = true;
        CopyIn?.CloseAll();
        CopyOut?.CloseAll();
        Applier.Clear();
        PublishLease();
        Proposals.AbandonAll();
        Checkpoints.OnStopped();
    }

    /// <summary>The only voter is a majority by itself, whatever the time is.</summary>
    private long ReadsAloneUntil(long nowMicros) =>
        Raft.Configuration is { Voters: [var only], IsJoint: false } && only == Raft.Self
            ? long.MaxValue : Raft.LeaseUntil(nowMicros);

    private void SwapStore(IKeyValueStore store, uint generation, long clockMs)
    {
        var old = Machine.Store;
        var oldDirectory = Identity.Directory;
        Identity = Identity with { Generation = generation };
        Leased?.BeginChange();
        Machine.OnStoreReplaced(store, clockMs);
        IsBroken = false;
        PublishLease();
        Leased?.EndChange();
        WriteState(_hardState);
        // Only when the log names the new directory is the old one of no more use.
        _host.Pump.WhenDurable(() => _host.Discard(this, old, oldDirectory));
    }

    private void Persist(Ready ready)
    {
        if (!ready.MustPersist && _readiesInLog == 0)
        {
            foreach (var message in ready.SendAfterPersist)
                _host.Send(this, message);
            Raft.Persisted(ready.Number);
            return;
        }
        var batch = _host.Pump.Batch;
        if (ready.SnapshotBase is { } point)
            batch.SetBase(Id, point.Index.Value, point.Term.Value);
        foreach (var entry in ready.Entries)
            batch.Append(Id, entry.Index.Value, entry.Term.Value, (byte)entry.Kind, entry.Payload);
        if (ready.HardState is { } hardState)
            WriteState(hardState);
        _readiesInLog++;
        _host.Pump.Add(this, ready);
    }

    private void WriteState(HardState hardState)
    {
        _hardState = hardState;
        _host.Pump.Batch.SetState(Id, Identity.ToState(hardState).Encode());
    }

    private void NoticeLeadership()
    {
        var seen = (Raft.Role, Raft.Leader, Raft.Term);
        if (seen == _lastSeen)
            return;
        if (Raft.Role == RaftRole.Leader && _termStart.Term != Raft.Term)
            _termStart = (Raft.Term, Raft.LastIndex);
        _lastSeen = seen;
        _host.OnLeadershipChanged(this);
    }
}
