using ShardStore.Balancer.Simulation;

namespace ShardStore.Balancer;

/// <summary>What one call of the planner works with: the imagined cluster, the rules, and what this round has already
/// decided. Lives for one call on one thread.</summary>
internal sealed class Round
{
    private readonly ulong _seed;
    private readonly bool _isQuiet;
    private readonly HashSet<int> _moving = [];
    private readonly HashSet<int> _pinned;
    private readonly HashSet<ShardId> _vetoed;
    private readonly int[] _replicaMovesOf;
    private readonly Dictionary<(MoveCandidate Away, int Back), bool> _kept = [];
    private readonly HashSet<int> _keptShards = [];
    private readonly List<(int Node, RoleChange Change)> _leaving = [];
    private int _leaderTransfers;
    private int _replicaMoves;
    private int[]? _emptiest;

    public Round(ClusterSnapshot snapshot, long nowMs, ulong seed, PredictiveParts parts, bool isExplained)
    {
        SnapshotChecks.Check(snapshot);
        (Snapshot, State, NowMs, _seed, Parts) = (snapshot, new PlanState(snapshot, nowMs), nowMs, seed, parts);
        (_pinned, _vetoed) = ([.. Policy.PinnedShards], [.. snapshot.VetoedShards]);
        _isQuiet = Policy.IsQuiet(nowMs);
        _replicaMovesOf = new int[State.Nodes.Length];
        History = new MoveHistory(snapshot, State, nowMs);
        Room = new DiskRoom(State.Nodes, Policy.Limits.TargetFillMax);
        Outlooks = new OutlookReport(State, Policy.Triggers, nowMs);
        Refusals = isExplained ? new RefusalLog(State) : null;
        foreach (var kept in snapshot.Kept)
            Keep(kept);
        foreach (var running in snapshot.InFlight.Sort((a, b) => a.Shard.CompareTo(b.Shard)))
            AddInFlight(running);
        State.Evenness?.UpdateCredits();
        foreach (var id in snapshot.Resharding)
        {
            if (State.TryShard(id, out var shard))
                _moving.Add(shard);
        }
        Harm = new NodeHarm(State, Policy);
        Worth = new ActionWorth(this);
    }

    public ClusterSnapshot Snapshot { get; }
    public BalancingPolicy Policy => Snapshot.Policy;
    public PredictiveParts Parts { get; }
    public long NowMs { get; }
    public PlanState State { get; }
    public NodeHarm Harm { get; }
    public ActionWorth Worth { get; }
    public OutlookReport Outlooks { get; }
    public MoveHistory History { get; }
    public DiskRoom Room { get; }

    /// <summary>Is called between the steps of the round, and may block.</summary>
    public Action? Pause { get; init; }

    /// <summary>The share of its CPU beyond which no action may take its target, however full the source is.
    /// </summary>
    public double TargetCpuMax { get; init; } = double.PositiveInfinity;

    /// <summary>Null where nobody will ask.</summary>
    public RefusalLog? Refusals { get; set; }

    /// <summary>All nodes, by the harm that they are expected to cost.</summary>
    public int[] Emptiest => _emptiest ??= ByHarm([.. Enumerable.Range(0, State.Nodes.Length)]);

    /// <summary>Those of one shard, in the same order.</summary>
    public int[] Holders(int shard) => ByHarm(Array.ConvertAll(State.Replicas(shard).ToArray(), held => held.Node));

    /// <summary>Whether replicas are being repaired, added, removed, spread or drained. Evening them out waits for the
    /// end of that, since it changes what is even.</summary>
    public bool IsRearranging { get; private set; }

    /// <summary>A round at the same time for another snapshot, without explanations.</summary>
    public Round With(ClusterSnapshot snapshot) =>
        new(snapshot, NowMs, _seed, Parts, isExplained: false) { Pause = Pause };

    public bool HasKept(int shard) => _keptShards.Contains(shard);

    /// <summary>Whether a move of the shard off this node was proposed before.</summary>
    public bool HasKept(int shard, int from) =>
        HasKept(shard) && _kept.Keys.Any(kept => kept.Away.Shard == shard && kept.Away.From == from);

    /// <summary>Whether the action was proposed before, and then whether it was approved.</summary>
    public bool IsKept(PlannedAction action, out bool isApproved) => _kept.TryGetValue(action.Key, out isApproved);

    /// <summary>Whether the node is over its CPU limit now. What can wait then does not involve it.</summary>
    public bool IsShortOfCpu(int node) => State.Nodes[node].UnservedShare > 0
        || (State.Nodes[node].IsSteady && State.Cpu.Median(node, 0) > State.Cpu.Limit);

    public bool IsMoving(int shard) => _moving.Contains(shard);

    /// <summary>Whether people want the shard to stay.</summary>
    public bool IsHeld(int shard) => _pinned.Contains(State.IdOf(shard).Value) || _vetoed.Contains(State.IdOf(shard));

    /// <summary>Whether a move for load breaks no rule if it starts now.</summary>
    public bool MayStart(MoveCandidate move) =>
        Rest(move) == RejectionReason.None && new PlacementCheck(this, move).Of(move.To) == RejectionReason.None;

    /// <summary>A running copy counts as done, but its source has the load until it ends. This is true if the action
    /// would meanwhile raise its target above both the limit and the load of the node that it relieves.</summary>
    public bool AwaitsRoom(ResourceCurves curves, in PlannedAction action, int relieved)
    {
        var leaving = LeavingShare(curves, action.Away.To);
        if (leaving <= 0)
            return false;
        Span<(double Median, double Spread)> loads = stackalloc (double, double)[2];
        curves.Read(action.AtTarget(State), loads);
        return loads[1].Median > curves.Median(action.Away.To, 1) && loads[1].Median + leaving
            > Math.Max(curves.Limit, curves.Median(relieved, 1) + LeavingShare(curves, relieved)) + 1e-9;
    }

    public bool MayTransfer(int leaderships) => _leaderTransfers + leaderships <= Policy.Limits.LeaderTransfersMax;

    public bool MayMoveReplica => _replicaMoves < Policy.Limits.ReplicaMovesMax;

    /// <summary>Whether the limits leave room for one more move of a kind to or from a node.</summary>
    public RejectionReason Limit(int node, MoveKind kind) => kind switch
    {
        MoveKind.LeaderTransfer => MayTransfer(1) ? RejectionReason.None : RejectionReason.ClusterMovesAtLimit,
        _ when _replicaMovesOf[node] >= Policy.Limits.ReplicaMovesPerNodeMax => RejectionReason.NodeMovesAtLimit,
        _ when !MayMoveReplica => RejectionReason.ClusterMovesAtLimit,
        _ => RejectionReason.None,
    };

    /// <summary>What keeps a shard from relieving its node of load, whatever the target.</summary>
    public RejectionReason Rest(MoveCandidate move) =>
        IsMoving(move.Shard) ? RejectionReason.AlreadyMoving
        : _pinned.Contains(State.IdOf(move.Shard).Value) ? RejectionReason.ShardPinned
        : History.IsCoolingDown(move.Shard, NewLeaderOf(move)) ? RejectionReason.CoolingDown
        : History.IsSettling(move.From) ? RejectionReason.SourceSettling
        : _vetoed.Contains(State.IdOf(move.Shard)) ? RejectionReason.Vetoed
        : Limit(move.From, move.Kind);

    /// <summary>The same for a move with another cause. It waits for no cool-down, which guards against doubtful
    /// loads. An operator's order ignores vetoes too, and a repair cannot wait for the end of quiet hours.</summary>
    public RejectionReason Rest(MoveCandidate move, MoveCause cause) =>
        IsMoving(move.Shard) ? RejectionReason.AlreadyMoving
        : _pinned.Contains(State.IdOf(move.Shard).Value) ? RejectionReason.ShardPinned
        : !cause.IsOrder() && _vetoed.Contains(State.IdOf(move.Shard)) ? RejectionReason.Vetoed
        : _isQuiet && move.Kind.CopiesData() && cause != MoveCause.Repair ? RejectionReason.QuietHours
        : History.IsBackingOff(move.Shard) ? RejectionReason.RetryingLater
        : Limit(move.From, move.Kind);

    /// <summary>Counts an action as done from its start on. One that starts later holds no place among the running
    /// ones yet.</summary>
    public void Take(PlannedAction action, bool startsNow)
    {
        Take(action.Away);
        if (action.Back is { } back)
            Take(back);

        void Take(MoveCandidate move)
        {
            if (startsNow)
                NoteLeaving(move);
            Apply(move, action.Start == 0 ? 0 : action.Start + 1, action.Cause);
            _moving.Add(move.Shard);
            if (startsNow)
                Occupy(move);
        }
    }

    private NodeId NewLeaderOf(MoveCandidate move) =>
        move is { Kind: MoveKind.LeaderTransfer, To: not PlanState.NoNode } ? State.Nodes[move.To].Id : NodeId.None;

    private void NoteLeaving(MoveCandidate move)
    {
        if (move.Kind == MoveKind.ReplicaMove && State.Holds(move.From, move.Shard))
            _leaving.Add((move.From, State.AtSource(move)));
    }

    private double LeavingShare(ResourceCurves curves, int node)
    {
        var amount = 0.0;
        foreach (var (from, change) in _leaving)
            amount += from == node ? curves.AmountOn(node, change.Shard, change.Before, 1) : 0;
        return amount / curves.Capacity(node);
    }

    private void Apply(MoveCandidate move, int span, MoveCause? cause)
    {
        Place(move, span, cause);
        Harm.Weigh(move.From);
        Harm.Weigh(move.To);
        _emptiest = null;
    }

    /// <summary>A deliberate move leaves the evenness terms as they are.</summary>
    private void Place(MoveCandidate move, int span, MoveCause? cause)
    {
        var isCounted = cause?.IsDeliberate() == false;
        var evenness = isCounted ? State.Evenness : null;
        evenness?.Count(move.Shard, -1);
        State.Apply(move, span);
        evenness?.Count(move.Shard, 1);
        IsRearranging |= isCounted && move.Kind != MoveKind.LeaderTransfer && !cause!.Value.IsForEvenness();
    }

    /// <summary>As done, so that a round neither repeats it nor sends more to a node that is about to receive some.
    /// </summary>
    private void AddInFlight(MoveInFlight running)
    {
        // Even a move whose source or target has left the cluster keeps its shard until it has ended.
        if (State.TryShard(running.Shard, out var shard))
            _moving.Add(shard);
        if (State.Find(running.Shard, running.From, running.To, running.Kind) is not { } move)
            return;
        if (Parts.Has(PredictivePart.InFlight))
        {
            NoteLeaving(move);
            Place(move, 0, running.Cause);
        }
        Occupy(move);
    }

    private void Occupy(MoveCandidate move)
    {
        if (move.Kind == MoveKind.LeaderTransfer)
        {
            _leaderTransfers++;
            return;
        }
        _replicaMoves++;
        _replicaMovesOf[move.From]++;
        _replicaMovesOf[move.To]++;
    }

    private void Keep(KeptProposal kept)
    {
        var back = -1;
        if (State.Find(kept.Shard, kept.From, kept.To, kept.Kind) is { } move
            && (kept.SwappedFor is not { } other || State.TryShard(other, out back)))
        {
            _kept[(move, back)] = kept.IsApproved;
            _keptShards.Add(move.Shard);
        }
    }

    /// <summary>The seed decides between nodes that are exactly alike.</summary>
    private int[] ByHarm(int[] nodes)
    {
        Array.Sort(Array.ConvertAll(nodes, node => (Worth.HarmOf(node), SeededDraw.Mix(_seed, node))), nodes);
        return nodes;
    }
}
