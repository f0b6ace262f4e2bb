namespace ShardStore.Balancer;

/// <summary>One round: take the node with the most harm to come, find the action that is worth most, count it as done,
/// and go on until none is worth its cost. Leaderships come first, those of now and then those of later: bytes are only
/// sent against what they leave, and chains are searched for what remains. The objective's terms are taken in the
/// order of their weight, so that the heavier ones get the moves that the limits allow: live replicas, zones, drains,
/// overload, distance, affinity, evenness.</summary>
internal sealed class Recommender(Round round)
{
    /// <summary>Searches of one kind in a round, however many nodes cannot be helped.</summary>
    private const int SearchesMax = 256;

    /// <summary>The nodes for which a round searches chains, and the steps that it weighs for all of them.</summary>
    private const int ChainSourcesMax = 8;
    private const int ChainStepsMax = 200_000;

    /// <summary>Points a second from which a node is in danger although its median stays below all limits.</summary>
    private const double HarmMin = 0.05;

    private const double UntrustedShareMax = 0.5;

    private readonly PlanState _state = round.State;
    private readonly List<Recommendation> _rows = [];
    private readonly HashSet<int> _chained = [];
    private readonly Dictionary<ShardId, (ShardId First, int Place)> _places = [];
    private int _room = round.Policy.Limits.RowsMax;

    /// <summary>Plans what moves can reach over several decisions, so a chain counts as done as a whole.</summary>
    public bool IsTrial { get; init; }

    /// <summary>Most urgent first; the halves of a swap and the steps of a chain stand together.</summary>
    public IEnumerable<Recommendation> Ranked() => _rows.OrderByDescending(row => row.Urgency.Score).ThenBy(PlaceOf);

    /// <summary>Whether further moves will relieve the node, beyond those of this round.</summary>
    public bool HasChain(int node) => _chained.Contains(node);

    /// <summary>Every move that was planned, whether it starts now or later.</summary>
    public List<MoveCandidate> Moves { get; } = [];

    public bool IsOn => round.Policy.Mode != BalancerMode.Off && round.Policy.Weights.Availability > 0;

    private bool MaySwap => _room > 1 && round.Parts.Has(PredictivePart.Swaps);

    private bool IsAutomatic => round.Policy.Execution == ExecutionMode.Automatic;

    public void Plan()
    {
        var (replicas, maintains) = (new ReplicaSearch(round), IsOn && round.Snapshot.MaintainsPlacement);
        TakeAll(replicas.HandOvers());
        var (repairs, drains) = (maintains ? replicas.Repairs() : [], replicas.Drains());
        // A proposal that waits for a person must not hold up an order.
        TakeAll(IsAutomatic ? repairs : drains);
        TakeAll(IsAutomatic ? drains : repairs);
        TakeAll(maintains ? replicas.OffSlowDisks() : []);
        // A single transfer that helps a little would put a shard that the chain needs into its cooldown.
        RelieveByChains(isImmediate: true);
        Relieve(MoveKind.LeaderTransfer, (0, 0), node => round.Harm.Of(node)[1] > round.Worth.TransferRent);
        Relieve(MoveKind.LeaderTransfer, (1, int.MaxValue), IsEndangered);
        Relieve(MoveKind.ReplicaMove, (0, int.MaxValue), IsEndangered);
        RelieveByChains(isImmediate: false);
        if (maintains)
        {
            TakeAll(new DistanceSearch(round).LeaderTransfers());
            var affinity = new AffinitySearch(round);
            TakeAll(affinity.LeaderTransfers());
            var evening = new EvennessSearch(round, affinity);
            TakeAll(evening.LeaderTransfers());
            // Each further split changes what is even, and would make some of the copies useless.
            TakeAll(GrowthSplits.AreInProgress(round) ? [] : evening.ReplicaMoves());
        }

        bool IsEndangered(int node) => round.Worth.HarmOf(node) > HarmMin || _state.Resources.Any(
            curves => curves.Peak(node) > curves.Limit);
    }

    public void PlanTransfersFromSaturated() =>
        Relieve(MoveKind.LeaderTransfer, (0, 0), node => _state.Nodes[node].UnservedShare > 0);

    /// <summary>Whether what is said of a node is enough to act on. Where most of its load has no forecast, as with a
    /// reactive balancer, it must be over a limit now, and over that of its CPU in all of the last samples, unless
    /// a profile announces a rise.</summary>
    public bool IsBelieved(int node)
    {
        if (!IsOn || _state.Traits.State(node) == NodeState.Down)
            return false;
        if (_state.Grid.FirstRise(_state.ShardsOf(node), 1, _state.Grid.Times.Count - 1) is not null)
            return true;
        var all = _state.Entries.IsTrusted(node) ? _state.Cpu.EntryAmount(node, 0) : 0;
        var untrusted = 0.0;
        foreach (var shard in _state.ShardsOf(node))
        {
            var cores = _state.Cpu.Amount(shard, _state.HolderRole(shard, node), 0);
            (all, untrusted) = (all + cores, untrusted + (_state.Grid.IsTrusted(shard) ? 0 : cores));
        }
        var (recent, rules) = (_state.Nodes[node].RecentCpu, round.Policy.Triggers);
        return untrusted < UntrustedShareMax * all || _state.Resources.Any(curves =>
            (curves.IsFilled ? curves.Peak(node) : curves.Median(node, 0)) > curves.Limit
            && (curves != _state.Cpu || (recent.Length >= rules.AgreeingSamples
                && recent.TakeLast(rules.AgreeingSamples).All(cpu => cpu > curves.Limit))));
    }

    private void Relieve(MoveKind kind, (int First, int Last) starts, Func<int, bool> isSource)
    {
        if (starts.First >= _state.Grid.Times.Count - 1)
            return;
        var sources = new PriorityQueue<int, (double, int)>();
        for (var node = 0; node < _state.Nodes.Length; node++)
            Offer(node);
        for (var left = SearchesMax; left > 0 && _room > 0 && sources.TryDequeue(out var node, out var place); left--)
        {
            // It has changed, and was offered anew.
            if (place != Place(node) || !IsBelieved(node))
                continue;
            round.Pause?.Invoke();
            round.Refusals?.BeginSearch();
            if (new ActionSearch(round, node, starts).Find(kind, MaySwap) is not { } action)
                continue;
            Take(action);
            Offer(action.Away.From);
            Offer(action.Away.To);
        }

        (double, int) Place(int node) => (-round.Worth.HarmOf(node), node);

        void Offer(int node)
        {
            if (isSource(node))
                sources.Enqueue(node, Place(node));
        }
    }

    private void RelieveByChains(bool isImmediate)
    {
        var budget = ChainStepsMax;
        var sources = Enumerable.Range(0, _state.Nodes.Length).Where(IsOver).OrderByDescending(round.Worth.HarmOf);
        foreach (var node in sources.Take(ChainSourcesMax).ToArray())
        {
            if (_room <= 0 || !IsOver(node) || (isImmediate && HasGoodTransfer(node)))
                continue;
            round.Pause?.Invoke();
            // A node that nothing can help must leave some of the budget to the others.
            var search = new ChainSearch(new ChainModel(round, node, isImmediate), budget / 2);
            var moves = search.Find();
            budget += search.Budget - (budget / 2);
            if (moves.Length > 0 && ReliefChain.Weigh(round, node, moves) is { } chain
                && (!isImmediate || (chain.Start == 0 && Array.Exists(moves, move => move.From != node))))
                Begin(chain);
        }

        bool IsOver(int node) => Array.Exists(_state.Resources, curves =>
            (isImmediate ? curves.Median(node, 1) : curves.Peak(node)) - curves.Limit
            > VisibleGain.ChainExcessMin(_state, curves, node))
            && IsBelieved(node);
    }

    /// <summary>Whether one transfer or swap removes most of the node's harm, or has already been proposed.</summary>
    private bool HasGoodTransfer(int node)
    {
        // The search is repeated, and explains itself then.
        var refusals = round.Refusals;
        round.Refusals = null;
        var found = new ActionSearch(round, node, (0, 0)).Find(MoveKind.LeaderTransfer, MaySwap);
        round.Refusals = refusals;
        return found is { } action && (action.Worth > 0.5 * round.Worth.HarmOf(node) || round.IsKept(action, out _));
    }

    private void Begin(ReliefChain chain)
    {
        _chained.Add(chain.Node);
        round.Refusals?.BeginSearch();
        PlannedAction[] stage = [.. (IsTrial ? chain.Moves : chain.FirstStage())
            .Select(move => new PlannedAction(move) { Start = chain.Start, Chain = chain })];
        if (IsTrial)
            Array.ForEach(stage, Count);
        else if (stage.Length <= _room && (stage.Length == 1 || round.MayTransfer(stage.Length))
            && Array.TrueForAll(stage, MayStart))
            TakeInOrder(stage);

        bool MayStart(PlannedAction action) => round.MayStart(action.Away) && (chain.Start > 0
            || !Array.Exists(_state.Resources, curves => round.AwaitsRoom(curves, action, chain.Node)));

        void Count(PlannedAction action)
        {
            Moves.Add(action.Away);
            round.Take(action, startsNow: false);
        }
    }

    /// <summary>The steps share the urgency of the first, so that the list keeps their order.</summary>
    private void TakeInOrder(PlannedAction[] stage)
    {
        var first = _rows.Count;
        Array.ForEach(stage, action => Take(action));
        for (var at = first; at < _rows.Count; at++)
        {
            _rows[at] = _rows[at] with { Urgency = _rows[first].Urgency };
            _places[_rows[at].Shard] = (_rows[first].Shard, at);
        }
    }

    private (ShardId First, int Place) PlaceOf(Recommendation row) => _places.TryGetValue(row.Shard, out var place)
        ? place
        : (row.SwappedFor is { } other && other < row.Shard ? other : row.Shard, row.Shard.Value);

    /// <summary>The search is lazy: it looks for its next action after the last one counts as done. Actions that wait
    /// for a person hold no place among the running moves, and may fill half of the list.</summary>
    private void TakeAll(IEnumerable<PlannedAction> actions)
    {
        round.Pause?.Invoke();
        using var search = actions.GetEnumerator();
        var waitingMax = (_room + 1) / 2;
        while (_room > 0 && waitingMax > 0 && search.MoveNext())
        {
            var action = search.Current;
            var mayStart = IsAutomatic || action.Cause!.Value.IsOrder()
                || (round.IsKept(action, out var isApproved) && isApproved);
            waitingMax -= mayStart ? 0 : 1;
            Take(action, mayStart);
        }
    }

    private void Take(PlannedAction action, bool mayStart = true)
    {
        if (!round.Parts.Has(PredictivePart.Trough))
            action = action with { Start = 0 };
        var rows = action.Start == 0 || round.Refusals is not null ? RowBuilder.Build(round, action) : [];
        _rows.AddRange(rows);
        Moves.Add(action.Away);
        if (action.Back is { } back)
            Moves.Add(back);
        _room -= action.Moves;
        round.Take(action, startsNow: mayStart && rows.Length > 0 && rows[0].ExecuteAtMs <= round.NowMs);
    }
}
