namespace ShardStore.Balancer;

/// <summary>Finds the moves that even out leaders, replicas and bytes: from the node that is farthest above its share,
/// the cheapest move that lowers <see cref="Evenness"/> by more than its tolerance and adds less harm from load than
/// that is worth. Replica moves do not look at leaders, and transfers do not change replicas, so neither undoes the
/// other for ever. Each sequence is lazy, and expects an action to count as done before the next is asked for.
/// </summary>
internal sealed class EvennessSearch(Round round, AffinitySearch affinity)
{
    /// <summary>Moves that a round looks at for each kind, whatever the size of the cluster.</summary>
    private const int SeenMax = 200_000;

    /// <summary>For one source, the load is weighed for this many of its best moves.</summary>
    private const int WeighedMax = 16;

    /// <summary>The most transfers that are made to even out one leadership.</summary>
    private const int ChainStepsMax = 3;

    /// <summary>Replicas are offered to this many of the nodes that are farthest below their share, and to as many in
    /// the source's own zone.</summary>
    private const int TargetsMax = 4;

    /// <summary>A copy that takes longer than this waits while its shard has this many times its mean traffic.
    /// </summary>
    private const double LongCopySeconds = 30;
    private const double BusyFactor = 1.25;

    /// <summary>What a copy costs beyond joining and leaving a group, for a shard of the mean size and for one that
    /// takes a whole node's CPU.</summary>
    private const double SizeCost = 0.25;
    private const double TrafficCost = 10;

    private readonly PlanState _state = round.State;
    private readonly Evenness _evenness = round.State.Evenness!;
    private readonly int[] _nodes =
    [
        .. Enumerable.Range(0, round.State.Nodes.Length)
            .Where(node => round.State.Traits.IsUsable(node) && round.State.Traits.IsResponsive(node)),
    ];

    private int _seen;

    public IEnumerable<PlannedAction> LeaderTransfers() => Search(
        () => round.MayTransfer(1), (node, sign) => _evenness.Leaders.Gain(node, sign), _evenness.LeaderGainMin,
        (source, _) => Choose(Transfers(source)) is { } transfer ? [transfer] : TransferChain(source));

    /// <summary>None while replicas are being rearranged for a better reason, or while a node that may come back is
    /// away: both change what is even.</summary>
    public IEnumerable<PlannedAction> ReplicaMoves()
    {
        var isWaiting = round.IsRearranging || Enumerable.Range(0, _state.Nodes.Length).Except(_nodes)
            .Any(node => _state.Rules.Stays(node) && _state.ShardsOf(node).Length > 0);
        return isWaiting ? [] : Search(
            () => round.MayMoveReplica, (node, sign) => _evenness.BestReplicaGain(node, sign), _evenness.ReplicaGainMin,
            (source, targets) => Choose(Copies(source, targets)) is { } copy ? [copy] : []);
    }

    /// <param name="hasRoom">Whether the limits allow one more move.</param>
    /// <param name="gainOf">The most that a node gains by giving (−1) or receiving (+1).</param>
    /// <param name="gainMin">What a move must gain.</param>
    /// <param name="find">The moves that relieve a source, given all targets from the best down.</param>
    private IEnumerable<PlannedAction> Search(
        Func<bool> hasRoom, Func<int, int, double> gainOf, double gainMin,
        Func<int, int[], List<PlannedAction>> find)
    {
        _seen = 0;
        var sources = _nodes.ToList();
        while (sources.Count > 0 && hasRoom() && _seen < SeenMax)
        {
            var source = sources.MaxBy(node => gainOf(node, -1));
            _seen += _nodes.Length;
            if (gainOf(source, -1) + _nodes.Max(node => gainOf(node, 1)) < gainMin)
                yield break;
            round.Refusals?.BeginSearch();
            var targets = _nodes.OrderByDescending(node => gainOf(node, 1)).ToArray();
            var actions = find(source, targets);
            if (actions.Count == 0)
                sources.Remove(source);
            foreach (var action in actions)
                yield return action;
        }
    }

    /// <summary>A proposal that people have seen comes first, so that it can be approved.</summary>
    private PlannedAction? Choose(List<(PlannedAction Action, double Rank)> offers)
    {
        var ranked = offers.OrderByDescending(offer => (
            round.IsKept(offer.Action, out var isApproved), isApproved, offer.Rank, -offer.Action.Away.Shard,
            -offer.Action.Away.To));
        foreach (var (action, _) in ranked.Take(WeighedMax))
        {
            if (IsHarmless(action))
                return action;
        }
        return null;
    }

    private bool IsHarmless(PlannedAction action) => Allows(
        action.Away,
        round.Worth.WorstLossOf(action) > Evenness.Points ? RejectionReason.TargetWouldBreach
        : IsBusy(action.Away) || LacksCpu(action.Away) ? RejectionReason.BusierThanUsual
        : RejectionReason.None);

    /// <summary>With few shards, the node that lacks a leadership may hold no replica of those that the source leads.
    /// This finds the shortest path to it, on which every node passes one leadership to the next.</summary>
    private List<PlannedAction> TransferChain(int source)
    {
        var refusals = round.Refusals;
        // The reasons against a direct transfer are the ones that explain why the source keeps its leaderships.
        round.Refusals = null;
        var chain = SearchChain(source);
        round.Refusals = refusals;
        return chain;
    }

    private List<PlannedAction> SearchChain(int source)
    {
        var reached = new HashSet<int> { source };
        var paths = new Queue<(int Node, List<PlannedAction> Steps)>([(source, [])]);
        while (_seen < SeenMax && paths.TryDequeue(out var path) && round.MayTransfer(path.Steps.Count + 1))
        {
            foreach (var move in TransfersOff(path.Node))
            {
                var step = new PlannedAction(move) { Cause = MoveCause.EvenLeaders };
                if (reached.Contains(move.To) || !MayMake(move, MoveCause.EvenLeaders) || !IsHarmless(step))
                    continue;
                if (LeaderGain(source, move.To) >= _evenness.LeaderGainMin)
                    return [.. path.Steps, step];
                reached.Add(move.To);
                if (path.Steps.Count + 1 < ChainStepsMax)
                    paths.Enqueue((move.To, [.. path.Steps, step]));
            }
        }
        return [];
    }

    private double LeaderGain(int from, int to) => _evenness.Leaders.Gain(from, -1) + _evenness.Leaders.Gain(to, 1);

    private IEnumerable<MoveCandidate> TransfersOff(int node)
    {
        foreach (var shard in _state.ShardsOf(node).ToArray())
        {
            _seen++;
            if (_state.Leader(shard) != node)
                continue;
            foreach (var (to, _) in _state.Replicas(shard).ToArray())
            {
                if (to != node)
                    yield return new MoveCandidate(shard, node, to, MoveKind.LeaderTransfer);
            }
        }
    }

    private List<(PlannedAction, double)> Transfers(int source)
    {
        var offers = new List<(PlannedAction, double)>();
        foreach (var move in TransfersOff(source))
        {
            var gain = LeaderGain(source, move.To);
            if (gain < _evenness.LeaderGainMin || !MayMake(move, MoveCause.EvenLeaders))
                continue;
            // Among transfers that gain the same, the one that brings the two nodes' CPU closest together.
            var shift = Traffic(move.Shard, source);
            var closer = shift * (_state.Cpu.Median(source, 0) - _state.Cpu.Median(move.To, 0) - shift);
            offers.Add((new PlannedAction(move) { Cause = MoveCause.EvenLeaders }, Math.Round(gain, 3) + closer));
        }
        return offers;
    }

    private List<(PlannedAction, double)> Copies(int source, int[] all)
    {
        var offers = new List<(PlannedAction, double)>();
        var others = all.Where(node => node != source && round.Limit(node, MoveKind.ReplicaMove) == default);
        var neighbors = others.Where(node => _state.Traits.Zone(node) == _state.Traits.Zone(source));
        foreach (var to in others.Take(TargetsMax).Union(neighbors.Take(TargetsMax)))
        {
            var byCount = _evenness.Replicas.Gain(source, -1) + _evenness.Replicas.Gain(to, 1);
            var cause = byCount >= _evenness.ReplicaGainMin ? MoveCause.EvenReplicas : MoveCause.EvenBytes;
            foreach (var shard in _state.ShardsOf(source))
            {
                _seen++;
                var move = new MoveCandidate(shard, source, to, MoveKind.ReplicaMove);
                var bytes = _evenness.BytesOf(shard);
                var gain = _evenness.ReplicaGain(source, -1, bytes) + _evenness.ReplicaGain(to, 1, bytes);
                if (gain < _evenness.ReplicaGainMin || _state.Holds(to, shard) || !MayMake(move, cause))
                    continue;
                // A leader's replica takes the leadership along, which the clients of the shard notice.
                var cost = 1 + (SizeCost * SizeOf(shard) / _evenness.MeanShardBytes)
                    + (TrafficCost * Traffic(shard, source)) + (_state.Leader(shard) == source ? SizeCost : 0)
                    + (Math.Max(0, -round.Worth.DistanceGainOf(move)) / Evenness.Points);
                offers.Add((new PlannedAction(move) { Cause = cause }, gain / cost));
            }
        }
        return offers;
    }

    private bool MayMake(MoveCandidate move, MoveCause cause)
    {
        var isCopy = move.Kind == MoveKind.ReplicaMove;
        return !round.IsMoving(move.Shard) && !affinity.WouldSeparate(move) && Allows(move, round.Rest(move, cause))
            && Allows(move, _evenness.WouldUndo(move) || (isCopy && _evenness.WasRelievedOf(move.To, move.Shard))
                ? RejectionReason.WouldReverse
                : !_state.Traits.IsResponsive(move.To) ? RejectionReason.TargetNotActive
                : round.History.HasJustFailed(move.To) || (isCopy && round.History.HasFailed(move.Shard))
                    ? RejectionReason.RetryingLater
                    : new PlacementCheck(round, move, cause).Of(move.To));
    }

    private bool IsBusy(MoveCandidate move) => TransferCosts.Of(round, move) is { Seconds: > LongCopySeconds } cost
        && RowBuilder.ImpactOf(round, move, cost, round.NowMs).RelativeTraffic > BusyFactor;

    private bool LacksCpu(MoveCandidate move) => round.IsShortOfCpu(move.From) || round.IsShortOfCpu(move.To)
        || round.IsShortOfCpu(TransferCosts.Sender(_state, move));

    private double SizeOf(int shard) => _state.Shards[shard].SizeBytes;

    /// <summary>The part of the node's CPU that leading the shard takes.</summary>
    private double Traffic(int shard, int node) =>
        _state.Cpu.Amount(shard, ReplicaRole.Leader, 0) / _state.Cpu.Capacity(node);

    private bool Allows(MoveCandidate move, RejectionReason reason)
    {
        if (reason != RejectionReason.None)
            round.Refusals?.Add(move, reason);
        return reason == RejectionReason.None;
    }
}
