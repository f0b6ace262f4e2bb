namespace ShardStore.Balancer;

/// <summary>What a <see cref="ChainSearch"/> works on: the median loads of all nodes at the time of the source's worst
/// overload, and the steps that may leave each node. It is far cheaper to change than the plan itself.</summary>
internal sealed class ChainModel
{
    /// <summary>A node counts as too full this far below its limit, because loads are not known more exactly.</summary>
    private const double Margin = 0.01;

    /// <summary>The square of an excess counts too. Spreading an overload over two nodes is then a step forward.
    /// </summary>
    private const double SquareFactor = 5;

    /// <summary>The costs of steps, in the unit of an excess. A copy costs up to twice as much for its size.</summary>
    private const double TransferCost = 0.0003;
    private const double CopyCost = 0.001;

    /// <summary>For a step that has to wait, and as a factor for one that people have already been shown.</summary>
    private const double WaitCost = 0.001;
    private const double KeptFactor = 0.25;

    /// <summary>A node's largest shards are offered, each to this many of the emptiest nodes that may take it.
    /// </summary>
    private const int ShardsMax = 24;
    private const int TargetsMax = 6;
    private const int TargetsSeenMax = 256;

    /// <summary>An overload that is this far away counts 1/e.</summary>
    private const double SightSeconds = 1200;

    private readonly Round _round;
    private readonly PlanState _state;
    private readonly ResourceCurves[] _resources;
    private readonly int _source;
    private readonly bool _isImmediate;
    private readonly int _span;

    // These have a place for each resource of each node.
    private readonly double[] _loads;
    private readonly double[] _limits;
    private readonly double[] _excesses;
    private readonly double[] _initial;

    private readonly double[] _initialExcess;
    private readonly ChainStep[]?[] _steps;
    private readonly int[] _emptiest;
    private readonly int[] _larger;

    /// <param name="round">With the actions so far counted as done.</param>
    /// <param name="source">The node to relieve.</param>
    /// <param name="isImmediate">Only the time until the next decision counts, so no replica is moved.</param>
    public ChainModel(Round round, int source, bool isImmediate)
    {
        (_round, _state, _source, _isImmediate) = (round, round.State, source, isImmediate);
        var (times, nodes) = (_state.Grid.Times, Enumerable.Range(0, _state.Nodes.Length).ToArray());
        _span = Enumerable.Range(1, isImmediate ? 1 : times.Count - 1).MaxBy(span =>
            Math.Exp(-times.End(span) / SightSeconds)
            * _state.Resources.Sum(curves => Math.Max(0, curves.Median(source, span) - curves.Limit)));
        _resources = Array.FindAll(
            _state.Resources, curves => Array.Exists(nodes, node => double.IsFinite(curves.Capacity(node))));
        _initial = [.. nodes.SelectMany(node => _resources.Select(curves => curves.Median(node, _span)))];
        (_loads, _steps) = ([.. _initial], new ChainStep[]?[nodes.Length]);
        _limits = [.. nodes.SelectMany(_ => _resources.Select(curves => curves.Limit))];
        _excesses = [.. _loads.Select((load, place) => ExcessOf(place, load))];
        _initialExcess = Array.ConvertAll(nodes, Excess);
        _emptiest = [.. round.Emptiest.Where(_state.Traits.IsUsable).OrderBy(Fullness)];
        _larger = Array.FindAll(_emptiest, node => Array.Exists(_resources, curves =>
            curves.Median(source, _span) > curves.Limit && curves.Capacity(node) > curves.Capacity(source)));
        HasRoom = Array.Exists(_resources, curves => curves.Median(source, _span) > curves.Limit && Array.Exists(
            _emptiest, node => curves.Median(node, _span) < curves.Limit - (2 * Margin)));
    }

    public int Source => _source;

    public int ShardCount => _state.Shards.Length;

    /// <inheritdoc cref="Round.Pause"/>
    public Action? Pause => _round.Pause;

    /// <summary>False if no node has any room for what the source is short of.</summary>
    public bool HasRoom { get; }

    public double Excess(int node)
    {
        var sum = 0.0;
        for (var at = 0; at < _resources.Length; at++)
            sum += _excesses[(node * _resources.Length) + at];
        return sum;
    }

    /// <summary>The excess of the source, or what the chain has added to that of another node.</summary>
    public double Unsolved(int node) => Excess(node) - (node == _source ? 0 : _initialExcess[node]) - 1e-9;

    public double GainOf(ChainStep step)
    {
        var gain = 0.0;
        foreach (var (place, change) in step.Changes)
            gain += _excesses[place] - ExcessOf(place, _loads[place] + change);
        return gain;
    }

    /// <summary>Whether the step leaves every node within its limit, its own first load or that of the source.
    /// Nothing is stored beyond a limit.</summary>
    public bool IsSafe(ChainStep step) => Array.TrueForAll(step.Changes, each =>
    {
        var resource = each.Place % _resources.Length;
        var ofSource = _resources[resource].IsFilled ? 0 : _initial[(_source * _resources.Length) + resource];
        var peak = Math.Max(_resources[resource].Limit, ofSource);
        return _loads[each.Place] + each.Change <= Math.Max(peak, _initial[each.Place]) + 1e-9;
    });

    /// <param name="step">One of <see cref="StepsOff"/>.</param>
    /// <param name="sign">−1 takes it back.</param>
    public void Apply(ChainStep step, int sign)
    {
        foreach (var (place, change) in step.Changes)
            _excesses[place] = ExcessOf(place, _loads[place] += sign * change);
    }

    /// <summary>Includes steps that only have to wait, so that a chain which has begun is not given up for another.
    /// </summary>
    public ChainStep[] StepsOff(int node) => _steps[node] ??=
    [
        .. _state.ShardsOf(node).ToArray().Where(shard => !_round.IsHeld(shard))
            .Where(shard => !_isImmediate || _state.Leader(shard) == node)
            .OrderByDescending(shard => _resources.Max(curves => Share(curves, node, shard, RoleOf(node, shard))))
            .ThenBy(shard => shard)
            .Take(ShardsMax).SelectMany(shard => MovesOf(shard, node))
            .Where(moves => !_isImmediate || _round.MayStart(moves[0])).Select(StepOf)
            .Where(step => Array.Exists(step.Changes, each => IsVisibleRelief(node, each.Place, each.Change))),
    ];

    private IEnumerable<MoveCandidate[]> MovesOf(int shard, int node)
    {
        foreach (var copy in Copies(shard, node))
            yield return [copy];
        if (_state.Leader(shard) != node)
            yield break;
        var transfer = new MoveCandidate(shard, node, PlanState.NoNode, MoveKind.LeaderTransfer);
        var followers = Array.FindAll(_round.Holders(shard), holder => holder != node);
        foreach (var direct in Allowed(transfer, followers))
            yield return [direct];
        foreach (var follower in followers.Where(_state.Traits.IsUsable))
        {
            foreach (var copy in Copies(shard, follower))
            {
                if (!_state.LeavesLeaderZones(transfer with { To = copy.To })
                    || _round.Policy.Topology.OverloadOverridesLeaderZones)
                    yield return [copy, transfer with { To = copy.To }];
            }
        }
    }

    /// <summary>A shard may fit on a large node alone, however full that is now.</summary>
    private IEnumerable<MoveCandidate> Copies(int shard, int from)
    {
        var away = new MoveCandidate(shard, from, PlanState.NoNode, MoveKind.ReplicaMove);
        return _isImmediate ? [] : Allowed(away, _emptiest).Union(Allowed(away, _larger));
    }

    private IEnumerable<MoveCandidate> Allowed(MoveCandidate away, int[] targets)
    {
        var check = new PlacementCheck(_round, away);
        return targets.Take(TargetsSeenMax).Where(IsPossible).Select(target => away with { To = target })
            .Where(move => double.IsFinite(TransferCosts.Of(_round, move).Seconds)).Take(TargetsMax);

        // A full target counts only if this model knows that it is full, and so makes room on it first.
        bool IsPossible(int target) => check.CheckSafety(target) switch
        {
            RejectionReason.TargetDiskFull => Array.Exists(_resources, curves => curves.IsFilled && curves.Limit
                < curves.Median(target, _span) + Share(curves, target, away.Shard, ReplicaRole.Follower)),
            var reason => reason == RejectionReason.None,
        };
    }

    private ChainStep StepOf(MoveCandidate[] moves)
    {
        var (first, shard) = (moves[0], moves[0].Shard);
        var leader = moves.Length > 1 || _state.Leader(shard) == first.From ? first.To : _state.Leader(shard);
        int[] nodes = moves.Length > 1 ? [first.From, first.To, moves[1].From] : [first.From, first.To];
        var changes = new List<(int, double)>();
        foreach (var node in nodes)
        {
            var after = node == leader ? ReplicaRole.Leader
                : node == first.From && first.Kind == MoveKind.ReplicaMove ? ReplicaRole.None
                : ReplicaRole.Follower;
            for (var at = 0; at < _resources.Length; at++)
            {
                var change = Share(_resources[at], node, shard, after)
                    - Share(_resources[at], node, shard, RoleOf(node, shard));
                if (node == leader && _resources[at] == _state.Cpu)
                    change += HiddenShare(shard, node);
                if (change != 0)
                    changes.Add(((node * _resources.Length) + at, change));
            }
        }
        return new ChainStep(moves, [.. changes], CostOf(moves));
    }

    /// <summary>What no shard explains on the leader's node may belong to its shards, and go along with them. A shard
    /// that is nearly all of a node's load would otherwise go from each emptied node to the next.</summary>
    private double HiddenShare(int shard, int leader)
    {
        var (cpu, from) = (_state.Cpu, _state.Leader(shard));
        var hidden = cpu.Background(from) - cpu.Background(leader);
        var explained = (cpu.Median(from, _span) * cpu.Capacity(from)) - cpu.Background(from);
        return hidden <= 0 || explained <= 0 ? 0
            : hidden * Math.Min(1, cpu.Amount(shard, ReplicaRole.Leader, _span) / explained) / cpu.Capacity(leader);
    }

    /// <summary>Smaller steps are left to single actions. Stored bytes are known exactly.</summary>
    private bool IsVisibleRelief(int node, int place, double change) => place / _resources.Length == node
        && change < (_resources[place % _resources.Length].IsFilled ? 0 : -VisibleGain.ReliefMin);

    private double CostOf(MoveCandidate[] moves)
    {
        var points = ActionWorth.PointsOfCopy(_state.Shards[moves[0].Shard].SizeBytes);
        var cost = moves.Sum(move => move.Kind == MoveKind.LeaderTransfer ? TransferCost
            : CopyCost * (2 - (ActionWorth.PointsOfCopy(0) / points)));
        return _round.IsKept(new PlannedAction(moves[0]), out _) ? KeptFactor * cost
            : _round.MayStart(moves[0]) ? cost : cost + WaitCost;
    }

    private ReplicaRole RoleOf(int node, int shard) =>
        _state.Holds(node, shard) ? _state.HolderRole(shard, node) : ReplicaRole.None;

    private double Share(ResourceCurves curves, int node, int shard, ReplicaRole role) =>
        curves.AmountOn(node, shard, role, _span) / curves.Capacity(node);

    private double Fullness(int node) =>
        _resources.Select((curves, at) => _loads[(node * _resources.Length) + at] - curves.Limit).Max();

    private double ExcessOf(int place, double load)
    {
        var excess = double.MaxNative(0, load + Margin - _limits[place]);
        return excess * (1 + (SquareFactor * excess));
    }
}

/// <summary>A leader transfer, a replica move, or the move of a follower and then a transfer to it.</summary>
/// <param name="moves">Of one shard.</param>
/// <param name="changes">What it adds to the loads of a <see cref="ChainModel"/>.</param>
/// <param name="cost">In the unit of an excess.</param>
internal sealed class ChainStep(MoveCandidate[] moves, (int Place, double Change)[] changes, double cost)
{
    public MoveCandidate[] Moves => moves;

    public (int Place, double Change)[] Changes => changes;

    public double Cost => cost;

    public int Shard { get; } = moves[0].Shard;
}
