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
    private readonly List<(double Gain, int Place)>[] _ranked = [.. s_widths.Select(_ => new List<(double, int)>())];
    private ChainStep[] _best = [];
    private double _bestGain;
    private double _gainMax;

    /// <param name="model">Of a node whose median exceeds a limit.</param>
    /// <param name="budget">How many steps may be weighed.</param>
    public ChainSearch(ChainModel model, int budget) => (_model, _source, Budget) = (model, model.Source, budget);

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
        var (depth, fullest) = (_chain.Count, _touched.MaxBy(_model.Unsolved));
        if (depth == length || Budget <= 0 || _model.Unsolved(fullest) <= 0)
            return;
        var (steps, ranked) = (_model.StepsOff(fullest), _ranked[depth]);
        ranked.Clear();
        for (var place = 0; place < steps.Count; place++)
        {
            if (_gainMax - cost - steps[place].Cost > _bestGain && !IsInChain(steps[place].Shard))
                ranked.Add((_model.GainOf(steps[place]) - steps[place].Cost, place));
        }
        Budget -= steps.Count;
        _model.Pause?.Invoke();
        ranked.Sort(static (a, b) => (b.Gain, a.Place).CompareTo((a.Gain, b.Place)));
        for (var i = 0; i < Math.Min(ranked.Count, s_widths[depth]); i++)
            Follow(steps[ranked[i].Place], gain + ranked[i].Gain, cost, length);
    }

    private void Follow(ChainStep step, double gain, double cost, int length)
    {
        _chain.Add(step);
        _touched.Add(step.Moves[^1].To);
        if (_chain.Count == length && gain > _bestGain)
            Consider(gain);
        _model.Apply(step, 1);
        Extend(gain, cost + step.Cost, length);
        _model.Apply(step, -1);
        _touched.RemoveAt(_touched.Count - 1);
        _chain.RemoveAt(_chain.Count - 1);
    }

    private bool IsInChain(int shard)
    {
        foreach (var step in _chain)
        {
            if (step.Shard == shard)
                return true;
        }
        return false;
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
