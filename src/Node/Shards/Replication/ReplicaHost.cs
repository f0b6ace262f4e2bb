using System.Runtime.ExceptionServices;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Network.Transport;
using ShardStore.Node.Shards.Channels;
using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Shards.Tenants;
using ShardStore.Raft;
using ShardStore.Storage;
using ShardStore.Storage.Files;
using ShardStore.Storage.Log;

namespace ShardStore.Node.Shards.Replication;

/// <summary>What a host needs from the world; each has a simulated twin.</summary>
public sealed record HostSeams(
    Mailbox Mailbox, IClock Clock, IPeerTransport Transport, AppendLog Log, ILogCommitter Committer,
    IStoreEngine Stores, IBackground Background)
{
    public IDiskSpace Space { get; init; } = AmpleSpace.Instance;

    /// <summary>Shared by all loops of the node.</summary>
    public ReadBoard Reads { get; init; } = new(loops: 1, Clock);

    /// <summary>Hears of what the shards led here do to keys.</summary>
    public KeyEvents Events { get; init; } = new();

    /// <summary>How much all shards of the node together may hold.</summary>
    public MemoryLimit Memory { get; init; } = new();

    public CommandFailures Failures { get; init; } = new();

    /// <summary>How work gets onto this host's loop from another one of the node.</summary>
    public Action<Action> Post { get; init; } = Mailbox.Post;
}

/// <summary>Replicas of one node that share a loop. Input arrives in the mailbox; <see cref="Turn"/> takes everything
/// that is there, steps the groups, and hands one log batch and one frame per peer out. It has no thread or lock of its
/// own: whoever owns the host calls Turn, a thread in the node, the event queue in the simulator.</summary>
public sealed class ReplicaHost : IShardLoop
{
    private const int MessagesPerTurnMax = 20_000;

    /// <summary>While the loop is in a turn it reads no socket and sends no heartbeat: the rest is for the next one.
    /// </summary>
    private const long TurnMicrosMax = 10_000;

    private readonly List<ReplicaGroup> _groups = [];
    private readonly Dictionary<ulong, ReplicaGroup> _groupsById = [];
    private readonly HashSet<ulong> _leaving = [];
    private readonly List<ReplicaGroup> _dirty = [];
    private readonly HostSeams _seams;
    private readonly StorageMaintenance _maintenance;
    private readonly FollowerLag _followerLag;
    private readonly TickSchedule _schedule;
    private readonly Dictionary<int, bool> _reachable = [];
    private Ready? _ready;
    private bool _hasLeadershipChanged;
    private ulong _seed;
    private long _turnEndsMicros = long.MaxValue;
    private List<ReplicaGroup> _behind = [];

    public ReplicaHost(ReplicaHostOptions options, HostSeams seams, CheckpointSlots checkpoints, ReplayBudget replay)
    {
        Options = options;
        CheckpointSlots = checkpoints;
        Replay = replay;
        _maintenance = new StorageMaintenance(this);
        _followerLag = new FollowerLag(seams.Memory, options.Loop);
        _schedule = new TickSchedule(this);
        Hibernation = new Hibernation(this);
        _seams = seams;
        _seed = options.Seed;
        Pump = new LogPump(seams.Committer, seams.Mailbox.Post);
        Snapshots = new SnapshotTraffic(this);
        Lagging = new LaggingFollowers(this);
        Admission = new WriteAdmission(seams.Space, seams.Memory, seams.Clock, options.Heap);
        Watch = new TurnWatch(seams.Clock);
        // Nobody is to read on: see ReplicaGroup.PublishLease.
        Damage.Found += (group, _) => MarkDirty(group);
    }

    public ReplicaHostOptions Options { get; }
    public Mailbox Mailbox => _seams.Mailbox;
    public LogPump Pump { get; }
    public SnapshotTraffic Snapshots { get; }
    internal LaggingFollowers Lagging { get; }

    /// <summary>Must be set before the first shard is added.</summary>
    public IRequestServer Requests { get; set; } = null!;
    public WriteAdmission Admission { get; }
    public Hibernation Hibernation { get; }
    public CorruptionRegistry Damage { get; } = new();
    public TurnWatch Watch { get; }
    public AppendLog Log => _seams.Log;
    public IStoreEngine Stores => _seams.Stores;
    public IPeerTransport Transport => _seams.Transport;
    public IBackground Background => _seams.Background;
    public IDiskSpace Space => _seams.Space;
    public IClock Clock => _seams.Clock;
    public ReadBoard Reads => _seams.Reads;
    public KeyEvents Events => _seams.Events;
    public MemoryLimit Memory => _seams.Memory;
    public CommandFailures Failures => _seams.Failures;
    public long NowMicros => _seams.Clock.MonotonicMicros;
    public CheckpointSlots CheckpointSlots { get; }
    public ReplayBudget Replay { get; }

    public required ArchiveHold Archive { get; init; }
    public required TenantRegistry Tenants { get; init; }

    /// <summary>Of all loops. They are not among the <see cref="Groups"/> yet.</summary>
    public required UnopenedReplicas Unopened { get; init; }

    /// <summary>All groups, by id.</summary>
    public IReadOnlyList<ReplicaGroup> Groups => _groups;

    /// <summary>The groups that are being ticked: those that are awake, and now and then each of the others. Read it by
    /// index, because marking a group dirty may add to it.</summary>
    public IReadOnlyList<ReplicaGroup> TickedGroups => _schedule.Ticked;

    /// <summary>
    /// The ticked groups whose less urgent checks are due. Each check of a group costs several cache misses, so most
    /// ticks leave out the groups that are awake.
    /// </summary>
    public IReadOnlyList<ReplicaGroup> InspectedGroups => _schedule.Inspected;

    /// <summary>On the loop: a group's role, leader or term changed.</summary>
    public event Action<ReplicaGroup>? LeadershipChanged;

    public event Action<ReplicaGroup>? GroupAdded;

    public event Action<ReplicaGroup>? GroupRemoved;

    /// <summary>A group has stopped <see cref="IsLeaving">leaving</see>.</summary>
    public event Action? RemovalDurable;

    /// <summary>On the loop, once after any number of such changes, and before more requests are routed.</summary>
    public event Action? LeadershipsChanged;

    /// <summary>Entries that groups of this host were given to apply, and have applied, since the start.</summary>
    public long EntriesCommitted { get; set; }
    public long EntriesApplied { get; set; }

    /// <summary>On the loop, each tick, after the groups.</summary>
    public event Action<long>? Ticked;

    /// <summary>On the loop: trace events of the consensus core.</summary>
    public event Action<ReplicaGroup, RaftEvent>? RaftEvents;

    public ReplicaGroup? Group(ulong id) => _groupsById.GetValueOrDefault(id);

    /// <summary>Whether a group belongs on this loop.</summary>
    public bool IsFor(ulong group) => Spread.LoopOf(group) == Options.Loop;

    /// <summary>The loop of this node that a shard belongs on.</summary>
    public ReplicaHost HostOf(int shard) => Siblings[Spread.LoopOf((ulong)shard)];

    public required LoopSpread Spread { get; init; }

    /// <summary>All loops of the node, this one included.</summary>
    internal IReadOnlyList<ReplicaHost> Siblings { private get; set; } = [];

    /// <summary>On this loop: runs something on another one of the node, in the order of the calls. What is for this
    /// one itself is done at once.</summary>
    public void Tell(ReplicaHost other, Action work)
    {
        if (other == this)
            work();
        else
            other._seams.Post(work);
    }

    /// <summary>Work for this loop, from any thread.</summary>
    public void Post(Action work) => _seams.Post(work);

    /// <summary>Evaluates a function on this loop, from any thread.</summary>
    public Task<T> AskAsync<T>(Func<T> question) => CallAsync<T>(done => done(question()));

    /// <summary>Starts an operation on this loop, from any thread, and completes when it calls back.</summary>
    public Task<T> CallAsync<T>(Action<Action<T>> start)
    {
        var answer = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        Post(() => start(result => answer.TrySetResult(result)));
        return answer.Task;
    }

    /// <summary>A seed of its own for each group and incarnation.</summary>
    public ulong NextSeed() => _seed = (_seed * 6364136223846793005UL) + 1442695040888963407UL;

    public void Add(ReplicaGroup group)
    {
        Invariant.Check(!IsLeaving(group.Id), "a replica was added before the removal of its predecessor was durable");
        _groupsById.Add(group.Id, group);
        _groups.Insert(_groups.FindLastIndex(other => other.Id < group.Id) + 1, group);
        if (group.Shard is not null)
            Requests.OnGroupAdded(group);
        Snapshots.Directories.OnAdded(group);
        Unopened.OnOpened(group.Id);
        GroupAdded?.Invoke(group);
        MarkDirty(group);
    }

    /// <summary>Takes a replica away for good: its log stream and its directory are deleted.</summary>
    public void Remove(ReplicaGroup group)
    {
        _groups.Remove(group);
        _groupsById.Remove(group.Id);
        Requests.OnGroupRemoved(group);
        Damage.OnRemoved(group);
        group.Stop();
        GroupRemoved?.Invoke(group);
        _schedule.Remove(group);
        _maintenance.OnRemoved(group);
        Pump.Batch.DropStream(group.Id);
        _leaving.Add(group.Id);
        Pump.WhenDurable(() =>
        {
            _leaving.Remove(group.Id);
            group.Applier.WhenFree(() => Discard(group, group.Machine.Store, group.Identity.Directory));
            RemovalDurable?.Invoke();
        });
    }

    /// <summary>True until the removal of the group's last replica is durable. A new replica has the same stream in the
    /// log, and would find the entries of the old one in it.</summary>
    public bool IsLeaving(ulong group) => _leaving.Contains(group);

    /// <summary>Closes and deletes a store that nothing refers to any more. In the background: it may have to wait for
    /// a checkpoint, and hundreds of files take their time.</summary>
    public void Discard(ReplicaGroup group, IKeyValueStore store, string directory) => Background.Run(
        () =>
        {
            store.Dispose();
            Stores.Delete(directory);
        },
        failure => NoteBackground(group, "deleting " + directory, failure));

    public void MarkDirty(ReplicaGroup group)
    {
        if (!group.IsDirty)
            _dirty.Add(group);
        group.IsDirty = true;
        _schedule.Activate(group);
    }

    /// <summary>The groups share one Ready. Applying an entry may process another group, which then gets a new one.
    /// </summary>
    internal Ready RentReady()
    {
        var ready = _ready ?? new Ready();
        _ready = null;
        return ready;
    }

    internal void ReturnReady(Ready ready)
    {
        ready.Clear();
        _ready = ready;
    }

    public void Send(ReplicaGroup group, in Message message)
    {
        if (!Lagging.TryPace(group, message))
            Transport.Send(NodeOf(message.To), group.Id, message);
    }

    public static int NodeOf(ReplicaId replica) => (int)(replica.Value & 0xFFFF);

    public void OnRaftEvent(ReplicaGroup group, RaftEvent raftEvent) => RaftEvents?.Invoke(group, raftEvent);

    /// <summary>On the loop: disk work of a replica failed; it is tried again by whoever wanted it.</summary>
    public event Action<ReplicaGroup, string, Exception>? BackgroundFailed;

    /// <summary>A failed sync is the one failure after which nothing may be tried again: it ends the loop.</summary>
    public void OnBackgroundFailure(ReplicaGroup group, string doing, Exception failure)
    {
        if (failure is FatalStorageException)
            ExceptionDispatchInfo.Throw(failure);
        BackgroundFailed?.Invoke(group, doing, failure);
    }

    /// <summary>The end of background work that nobody waits for.</summary>
    public void NoteBackground(ReplicaGroup group, string doing, Exception? failure)
    {
        if (failure is not null)
            OnBackgroundFailure(group, doing, failure);
    }

    public void OnLeadershipChanged(ReplicaGroup group)
    {
        _hasLeadershipChanged = true;
        LeadershipChanged?.Invoke(group);
    }

    /// <summary>The last turn left something for the next one.</summary>
    public bool HasWorkLeft => _dirty.Count > 0 || Requests.HasWorkLeft || Pump.IsGathering;

    /// <summary>True when this turn has taken long enough.</summary>
    public bool IsOutOfTime => NowMicros > _turnEndsMicros;

    /// <summary>When <see cref="Turn"/> should be called next even if nothing arrives.</summary>
    public long NextTickMicros => _schedule.NextTickMicros;

    /// <summary>One round: input, ticks, proposals, ready work, output.</summary>
    /// <param name="expectsInput">The caller turns again at once, so the log's next batch may wait for that.</param>
    public void Turn(bool expectsInput = false)
    {
        var now = NowMicros;
        _turnEndsMicros = now + TurnMicrosMax;
        Watch.Begin("peer messages");
        TakeMessages();
        Watch.Enter("work items");
        while (Mailbox.TryTakeWork(out var work))
        {
            work();
            _schedule.TickSoon();
        }
        Watch.Enter("tick");
        if (now >= NextTickMicros)
            Tick(now);
        // What the messages committed is applied before the requests are looked at, so that reads need not wait.
        Watch.Enter("applying");
        ProcessDirty();
        Watch.Enter("requests");
        Requests.Turn();
        Watch.Enter("applying");
        ProcessDirty();
        Watch.Enter("sending");
        Transport.Flush();
        Pump.Submit(NowMicros, expectsInput);
        Watch.End();
    }

    internal void CountFreedRoom(ReplicaGroup group) => _maintenance.OnApplied(group);

    private void TakeMessages()
    {
        for (var taken = 0; taken < MessagesPerTurnMax && Mailbox.TryTake(out PeerMessage item); taken++)
        {
            // A message for a replica this node no longer, or not yet, holds: the sender finds out by itself.
            if (!_groupsById.TryGetValue(item.Group, out var group) || group.Identity.Replica != item.Message.To)
                continue;
            // The clock is read for each message: a follower's promise to its leader counts from it, and this
            // process may have been stopped since the turn began.
            group.Raft.Step(item.Message, NowMicros);
            if (group.Raft.IsAsleep)
                Hibernation.OnHeard(group, item.Message.From);
            EntryMemory.Return(item.Message.Entries);
            MarkDirty(group);
        }
    }

    private void Tick(long now)
    {
        var abandonBefore = now - (Options.ProposalMsMax * 1000L);
        _reachable.Clear();
        _schedule.BeginTick(now);
        Hibernation.Tick(now);
        for (var i = 0; i < TickedGroups.Count; i++)
        {
            var group = TickedGroups[i];
            if (group.Raft.Role == RaftRole.Follower && !group.Raft.IsAsleep && !CanReach(group.Raft.Leader))
                group.Raft.SuspectLeader(now);
            group.Raft.Tick(now);
            Hibernation.Look(group, now);
            group.CopyIn?.Tick(now);
            group.CopyOut?.Tick();
            group.Checkpoints.Poll(now);
            group.Proposals.AbandonOlderThan(abandonBefore);
            if (group.Raft.HasReady)
                MarkDirty(group);
        }
        _schedule.ChooseInspected(now);
        _maintenance.Count();
        _seams.Memory.Report(Options.Loop, _maintenance.LiveBytes);
        Lagging.Tick(now);
        Snapshots.Tick(now);
        Requests.Tick(now, TickedGroups);
        Ticked?.Invoke(now);
        _maintenance.Tick(now);
        _schedule.EndTick(now);
    }

    /// <summary>False when the connection to the replica's node broke and no new one could be made yet.</summary>
    private bool CanReach(ReplicaId replica)
    {
        if (replica.IsNone)
            return true;
        var node = NodeOf(replica);
        if (_reachable.TryGetValue(node, out var canReach))
            return canReach;
        Transport.Watch(node);
        return _reachable[node] = Transport.Link(node) is not { Connected: false };
    }

    private void ProcessDirty()
    {
        // Applying can make a group ready again (a membership entry, a lone voter); rounds are few and bounded by
        // what is committed.
        for (var next = 0; next < _dirty.Count; next++)
        {
            var group = _dirty[next];
            group.IsDirty = false;
            group.Applier.GoOn();
            while (group.ProcessReady())
            {
            }
            // Before anything leaves that could end the lease, or that shows what is not applied here.
            group.PublishLease();
            group.Processed();
            group.CopyIn?.Continue();
            group.CopyOut?.Continue();
            _followerLag.OnProcessed(group, _turnEndsMicros - TurnMicrosMax);
            if (!group.Raft.IsAsleep)
                _schedule.NoteBusy();
            if (group.Applier.CanContinue)
                _behind.Add(group);
        }
        _dirty.Clear();
        _followerLag.Report(_turnEndsMicros - TurnMicrosMax);
        foreach (var group in _behind)
            MarkDirty(group);
        _behind.Clear();
        if (!_hasLeadershipChanged)
            return;
        _hasLeadershipChanged = false;
        LeadershipsChanged?.Invoke();
    }
}
