namespace ShardStore.Balancer;

/// <summary>Looks for a chain of steps that relieves a node for which no single action has room: one step overloads
/// another node, the next relieves that one, and so on (an ejection chain). The steps are then put into an order in
/// which none raises a node above the load that the chain relieves. No plan is stored, because the next round finds
/// the rest of a chain that has begun.</summary>
internal sealed class ChainSearch
{
    /// <summary>The part of the source's excess that a chain must remove from the cluster.</summary>
    private const double GainShareMin = 0.3;

    /// <summary>How many of the best steps are followed at each place in a chain.</summary>
    private static readonly int[] s_widths = [48, 6, 4, 3, 2, 2];

    private readonly ChainModel _model;
    private readonly int _source;
    private readonly List<ChainStep> _chain = [];
    private readonly List<int> _touched = [];
    private readonly bool[] _isInChain;
    private ChainStep[] _best = [];
    private double _bestGain;
    private double _gainMax;

    /// <param name="model">Of a node whose median exceeds a limit.</param>
    /// <param name="budget">How many steps may be weighed.</param>
    public ChainSearch(ChainModel model, int budget) =>
        (_model, _source, Budget, _isInChain) = (model, model.Source, budget, new bool[model.ShardCount]);

    /// <summary>What is left of it.</summary>
    public int Budget { get; private set; }

    /// <summary>The moves in the order in which they have to be made, or none.</summary>
    public MoveCandidate[] Find()
    {
        _gainMax = _model.Excess(_source);
        _bestGain = GainShareMin * _gainMax;
        _touched.Add(_source);
        // Short chains are the likely ones, so they get the budget first.
        for (var length = 1; length <= s_widths.Length && _model.HasRoom; length++)
            Extend(gain: 0, cost: 0, length);
        return [.. _best.SelectMany(step => step.Moves)];
    }

    private void Extend(double gain, double cost, int length)
    {
        if (Budget <= 0 || FullestUnsolved() is not { } fullest)
            return;
        var (steps, isLast) = (_model.StepsOff(fullest), _chain.Count + 1 == length);
        Span<(double Gain, int Place)> best = stackalloc (double, int)[s_widths[_chain.Count]];
        var count = 0;
        for (var place = 0; place < steps.Length; place++)
        {
            var step = steps[place];
            if (_gainMax - cost - step.Cost <= _bestGain || _isInChain[step.Shard])
                continue;
            var stepGain = _model.GainOf(step) - step.Cost;
            if (!isLast || gain + stepGain > _bestGain)
                count = Rank(best, count, (stepGain, place));
        }
        Budget -= steps.Length;
        _model.Pause?.Invoke();
        foreach (var (stepGain, place) in best[..count])
        {
            _chain.Add(steps[place]);
            if (!isLast)
                Follow(steps[place], gain + stepGain, cost, length);
            else if (gain + stepGain > _bestGain)
                Consider(gain + stepGain);
            _chain.RemoveAt(_chain.Count - 1);
        }
    }

    /// <summary>Keeps the best steps in their order, the earlier of equal ones first, and returns how many there are.
    /// </summary>
    private static int Rank(Span<(double Gain, int Place)> best, int count, (double Gain, int Place) step)
    {
        if (count == best.Length && step.Gain <= best[^1].Gain)
            return count;
        var at = Math.Min(count, best.Length - 1);
        for (; at > 0 && best[at - 1].Gain < step.Gain; at--)
            best[at] = best[at - 1];
        best[at] = step;
        return Math.Min(count + 1, best.Length);
    }

    private void Follow(ChainStep step, double gain, double cost, int length)
    {
        _touched.Add(step.Moves[^1].To);
        _isInChain[step.Shard] = true;
        _model.Apply(step, 1);
        Extend(gain, cost + step.Cost, length);
        _model.Apply(step, -1);
        _isInChain[step.Shard] = false;
        _touched.RemoveAt(_touched.Count - 1);
    }

    private int? FullestUnsolved()
    {
        (int? fullest, var most) = (null, 0.0);
        foreach (var node in _touched)
        {
            if (_model.Unsolved(node) is var unsolved && unsolved > most)
                (fullest, most) = (node, unsolved);
        }
        return fullest;
    }

    /// <summary>All steps of the chain but the last have been applied.</summary>
    private void Consider(double gain)
    {
        var applied = _chain.GetRange(0, _chain.Count - 1);
        applied.ForEach(step => _model.Apply(step, -1));
        var order = new List<ChainStep>();
        if (TryOrder(order))
            (_best, _bestGain) = ([.. order], gain);
        applied.ForEach(step => _model.Apply(step, 1));
    }

    /// <summary>Each step was found to make room for the one before it, so the last is tried first.</summary>
    private bool TryOrder(List<ChainStep> order)
    {
        for (var i = _chain.Count - 1; i >= 0; i--)
        {
            if (order.Contains(_chain[i]) || !_model.IsSafe(_chain[i]))
                continue;
            order.Add(_chain[i]);
            Budget--;
            _model.Apply(_chain[i], 1);
            var isOrdered = TryOrder(order);
            _model.Apply(_chain[i], -1);
            if (isOrdered)
                return true;
            order.RemoveAt(order.Count - 1);
        }
        return order.Count == _chain.Count;
    }
}
