namespace ShardStore.Balancer;

/// <summary>One round: take the node with the most harm to come, find the action that is worth most, count it as done,
/// and go on until none is worth its cost. Leaderships come first, those of now and then those of later: bytes are only
/// sent against what they leave.</summary>
internal sealed class Recommender(Round round)
{
    /// <summary>Searches of one kind in a round, however many nodes cannot be helped.</summary>
    private const int SearchesMax = 256;

    /// <summary>Points a second from which a node is in danger although its median stays below all limits.</summary>
    private const double HarmMin = 0.05;

    private const double UntrustedShareMax = 0.5;

    private readonly PlanState _state = round.State;
    private readonly List<Recommendation> _rows = [];
    private int _room = round.Policy.Limits.RowsMax;

    /// <summary>Most urgent first; the halves of a swap stand together.</summary>
    public IEnumerable<Recommendation> Ranked() => _rows.OrderByDescending(row => row.Urgency.Score)
        .ThenBy(row => row.SwappedFor is { } other && other < row.Shard ? other : row.Shard).ThenBy(row => row.Shard);

    private bool IsOn => round.Policy.Mode != BalancerMode.Off && round.Policy.Weights.Availability > 0;

    public void Plan()
    {
        for (var node = 0; node < _state.Nodes.Length; node++)
        {
            if (_state.Nodes[node] is { State: NodeState.Draining } or { IsLeaving: true })
                Drain(node);
        }
        Relieve(MoveKind.LeaderTransfer, (0, 0), node => round.Harm.Of(node)[1] > round.Worth.TransferRent);
        Relieve(MoveKind.LeaderTransfer, (1, int.MaxValue), IsEndangered);
        Relieve(MoveKind.ReplicaMove, (0, int.MaxValue), IsEndangered);

        bool IsEndangered(int node) => round.Worth.HarmOf(node) > HarmMin || _state.Resources.Any(
            curves => curves.Peak(node) > curves.Limit);
    }

    /// <summary>Whether what is said of a node is enough to act on. Where most of its load has no forecast, as with a
    /// reactive balancer, it must be over a limit now, and over that of its CPU in all of the last samples.</summary>
    public bool IsBelieved(int node)
    {
        if (!IsOn || _state.Traits.State(node) == NodeState.Down)
            return false;
        double all = 0, untrusted = 0;
        foreach (var shard in _state.ShardsOf(node))
        {
            var cores = _state.Cpu.Amount(shard, _state.HolderRole(shard, node), 0);
            (all, untrusted) = (all + cores, untrusted + (_state.Grid.IsTrusted(shard) ? 0 : cores));
        }
        var (recent, rules) = (_state.Nodes[node].RecentCpu, round.Policy.Triggers);
        return untrusted < UntrustedShareMax * all || _state.Resources.Any(curves =>
            (curves.IsFilled ? curves.Peak(node) : curves.Median(node, 0)) > curves.Limit
            && (curves != _state.Cpu || (recent.Length >= rules.AgreeingSamples
                && recent.TakeLast(rules.AgreeingSamples).All(cpu => cpu > rules.Threshold))));
    }

    /// <summary>A drain is an order: each shard goes where it does least harm, whatever that is.</summary>
    private void Drain(int node)
    {
        foreach (var shard in _state.ShardsOf(node).ToArray().Order().TakeWhile(_ => _room > 0))
        {
            round.Refusals?.BeginSearch();
            var away = new MoveCandidate(shard, node, PlanState.NoNode, MoveKind.ReplicaMove);
            if (round.Rest(away, isOrder: true) is not RejectionReason.None and var reason)
            {
                round.Refusals?.Add(away, reason);
                continue;
            }
            var actions = new ActionSearch(round, node, (0, 0)).Targets(away, isOrder: true)
                .Select(move => new PlannedAction(move)).ToList();
            if (actions.Count > 0)
                Take(actions.MaxBy(action => round.Worth.GainOf(action.AtTarget(_state))), isOrder: true);
        }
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
            round.Refusals?.BeginSearch();
            var maySwap = _room > 1 && round.Parts.Has(PredictivePart.Swaps);
            var single = new ActionSearch(round, node, starts).Find(kind, maySwap);
            var chain = starts.Last == 0 ? ChainSearch.Find(round, node, single?.Worth ?? 0, _room) : [];
            foreach (var action in chain.Count == 0 && single is { } found ? [found] : chain)
            {
                Take(action, isOrder: false);
                Offer(action.Away.From);
                Offer(action.Away.To);
            }
        }

        (double, int) Place(int node) => (-round.Worth.HarmOf(node), node);

        void Offer(int node)
        {
            if (isSource(node))
                sources.Enqueue(node, Place(node));
        }
    }

    private void Take(PlannedAction action, bool isOrder)
    {
        if (!round.Parts.Has(PredictivePart.Trough))
            action = action with { Start = 0 };
        var rows = action.Start == 0 || round.Refusals is not null ? RowBuilder.Build(round, action, isOrder) : [];
        _rows.AddRange(rows);
        _room -= action.Moves;
        round.Take(action, startsNow: rows.Length > 0 && rows[0].ExecuteAtMs <= round.NowMs);
    }
}
