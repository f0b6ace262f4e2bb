using System.Numerics.Tensors;
using ShardStore.Balancer.Learning;

namespace ShardStore.Balancer;

/// <summary>
/// What an action is worth, and when it is best begun. It saves harm at its source and adds some at its target. Its own
/// cost counts as a rent from its start on: that is the price of acting before one must, since waiting may show it to
/// be needless. The farther a second is away the less it counts, since later decisions will know more of it. So an
/// action starts when it saves more than its rent, and a copy sooner where sending it later would hurt. The constants
/// were chosen on simulated clusters.
/// </summary>
internal sealed class ActionWorth
{
    /// <summary>An action must save its cost within so long.</summary>
    private const double PaybackSeconds = 120;

    /// <summary>What is that far ahead counts 1/e, where the horizon is an hour or more. A leadership can pass again at
    /// any time; a copy is there to stay.</summary>
    private const double TransferSightSeconds = 200;
    private const double CopySightSeconds = 1200;

    /// <summary>Payback and sight of a copy are longer by so many times what it takes.</summary>
    private const double PerCopySecond = 3.5;

    /// <summary>Joining and leaving a group, whatever the size.</summary>
    private const double CopyPoints = 2;

    /// <summary>A gain that lasts through the horizon will outlast it, and counts so many times more.</summary>
    private const double LastingFactor = 3;

    /// <summary>Spread of the source's load, as a share of its CPU, at which the gain of a copy counts half.</summary>
    private const double HalvingSpread = 0.25;

    /// <summary>A copy that is left for later is given so many times its time: others may be before it then.</summary>
    private const double LaterFactor = 2;

    /// <summary>Share by which the price of a shard's ops may be too low.</summary>
    private const double PriceDoubt = 0.1;

    /// <summary>A leadership that leaves the preferred zones counts this many times, because it has to return.
    /// </summary>
    private const double OutsideFactor = 3;

    /// <summary>A policy that minds no cost would pass leaderships round for nothing.</summary>
    private const double EffortMin = 0.1;

    private readonly Round _round;
    private readonly PlanTimes _times;
    private readonly double _effort;
    private readonly double _sightFactor;

    // Weight of all that comes after each span; the last one holds for all that follows.
    private readonly double[] _afterTransfer;
    private readonly double[] _afterCopy;

    // Points a second, by span: what the action saves once it is done, and while its bytes are under way.
    private readonly double[] _gains;
    private readonly double[] _sending;
    private double _copySight;

    public ActionWorth(Round round)
    {
        var policy = round.Policy;
        (_round, _times) = (round, round.State.Grid.Times);
        _effort = EffortWeightOf(policy.Weights);
        _sightFactor = Math.Min(1, policy.Triggers.HorizonMinutes / 60);
        (_afterTransfer, _afterCopy) = (new double[_times.Count], new double[_times.Count]);
        (_gains, _sending) = (new double[_times.Count], new double[_times.Count]);
        Fade(_afterTransfer, (_sightFactor * TransferSightSeconds) + _times.End(1));
        TransferRent = _effort * policy.Tuning.TransferPrice * ObjectiveParts.PointsPerTransfer / PaybackSeconds;
    }

    /// <summary>Unit: points a second.</summary>
    public double TransferRent { get; }

    /// <summary>What one point of effort counts under the policy.</summary>
    public double EffortWeight => _effort;

    public static double EffortWeightOf(ObjectiveWeights weights) =>
        Math.Max(EffortMin, ObjectiveParts.WeightsOf(weights).Effort);

    public static double PointsOfCopy(double bytes) => CopyPoints + ObjectiveParts.EffortOf(bytes, 0, 0);

    /// <summary>What a node is expected to cost, in the unit of <see cref="PlannedAction.Worth"/>.</summary>
    public double HarmOf(int node) => Mean(_round.Harm.Of(node));

    /// <summary>What a change saves one node, whatever it costs.</summary>
    public double GainOf(NodeChange change)
    {
        Array.Clear(_gains);
        _round.Harm.AddGains(change, _gains);
        return Mean(_gains);
    }

    /// <summary>What a move saves in delay and traffic, less the charges for its copy.</summary>
    public double DistanceGainOf(MoveCandidate move) =>
        _round.State.SavingOf(move).Points - (_effort * ChargesOf(move) / DistanceHarm.PaybackSeconds);

    /// <summary>The most that an action adds to the harm of its two nodes together, in any span of the horizon.
    /// </summary>
    public double WorstLossOf(in PlannedAction action)
    {
        Array.Clear(_gains);
        _round.Harm.AddGains(action.AtSource(_round.State), _gains);
        _round.Harm.AddGains(action.AtTarget(_round.State), _gains);
        return -TensorPrimitives.Min<double>(_gains);
    }

    /// <summary>Whether leaving leaderships where they are until the next decision costs more than the rent.</summary>
    public bool IsDue(in PlannedAction action)
    {
        Span<double> gains = [0, -RentOf(action)];
        _round.Harm.AddGains(action.AtSource(_round.State), gains);
        if (gains[1] <= 0)
            return false;
        _round.Harm.AddGains(action.AtTarget(_round.State), gains);
        SubtractDistance(action, gains);
        return gains[1] > 0;
    }

    /// <summary>The action with its best start between two spans. Without a target it is worth what no target can
    /// surpass.</summary>
    public PlannedAction Of(in PlannedAction action, (int First, int Last) starts)
    {
        var (state, harm, hasTarget) = (_round.State, _round.Harm, action.Away.To != PlanState.NoNode);
        Array.Clear(_gains);
        Array.Clear(_sending);
        harm.AddGains(action.AtSource(state), _gains);
        if (hasTarget)
        {
            harm.AddGains(action.AtTarget(state), _gains, HiddenCores(action));
            SubtractDistance(action, _gains);
        }
        var rent = RentOf(action);
        if (action.Slower.Kind == MoveKind.LeaderTransfer)
            return Best(action, starts, rent, seconds: 0);
        var cost = TransferCosts.Of(_round, action.Slower);
        if (double.IsInfinity(cost.Seconds) || TensorPrimitives.Max<double>(_gains) <= 0)
            return action;
        if (hasTarget)
        {
            var cores = SpareCpu.MoveCpuSecondsPerByte * cost.WireBytes
                / Math.Max(cost.Seconds, _round.Snapshot.DecisionSeconds);
            harm.AddGains(NodeChange.None(TransferCosts.Sender(state, action.Slower)), _sending, cores);
            harm.AddGains(NodeChange.None(action.Slower.To), _sending, cores);
        }
        return BestWithCopies(action, action.Away.From, starts, rent + CopyRentOf(action.Slower), cost.Seconds);
    }

    /// <summary>The first of several moves, with their common worth and the best start. Each copy is followed by the
    /// next move only at the next decision.</summary>
    /// <param name="moves">In their order.</param>
    /// <param name="source">The node that they relieve.</param>
    /// <param name="gains">What all nodes save together once they are done.</param>
    public PlannedAction OfChain(MoveCandidate[] moves, int source, double[] gains)
    {
        gains.CopyTo(_gains, 0);
        Array.Clear(_sending);
        var (first, rent, seconds) = (new PlannedAction(moves[0]), 0.0, 0.0);
        foreach (var move in moves)
        {
            _round.State.Distance?.SubtractLosses(move, _gains);
            rent += RentOf(move);
            if (move.Kind == MoveKind.LeaderTransfer)
                continue;
            var cost = TransferCosts.Of(_round, move);
            (rent, seconds) = (rent + CopyRentOf(move), seconds + cost.Seconds + _round.Snapshot.DecisionSeconds);
        }
        return seconds == 0
            ? Best(first, (0, int.MaxValue), rent, seconds)
            : BestWithCopies(first, source, (0, int.MaxValue), rent, seconds);
    }

    private PlannedAction BestWithCopies(
        in PlannedAction action, int source, (int First, int Last) starts, double rent, double seconds)
    {
        DiscountUncertainGains(source);
        TensorPrimitives.Add(_gains, LastingFactor * LastingGain(), _gains);
        var sight = (_sightFactor * CopySightSeconds) + (PerCopySecond * seconds);
        if (sight != _copySight)
            Fade(_afterCopy, _copySight = sight);
        return Best(action, starts, rent, seconds);
    }

    /// <summary>A large copy has longer to pay back. One that is slow for lack of CPU does not.</summary>
    private double CopyRentOf(MoveCandidate copy)
    {
        var cost = TransferCosts.OnIdleNodes(_round, copy);
        return _effort * _round.Policy.Tuning.CopyPrice * (PointsOfCopy(cost.WireBytes) + ChargesOf(copy))
            / (PaybackSeconds + (PerCopySecond * cost.Seconds));
    }

    private double ChargesOf(MoveCandidate move) => DistanceHarm.PointsPerMoney * TransferCosts.PriceOf(_round, move);

    private void SubtractDistance(in PlannedAction action, Span<double> gains)
    {
        _round.State.Distance?.SubtractLosses(action.Away, gains);
        if (action.Back is { } back)
            _round.State.Distance?.SubtractLosses(back, gains);
    }

    private double RentOf(in PlannedAction action) =>
        RentOf(action.Away) + (action.Back is { } back ? RentOf(back) : 0);

    /// <summary>Each move holds up the clients of its shard for a moment, which counts as much as their tenants do.
    /// </summary>
    private double RentOf(MoveCandidate move) => TransferRent * _round.State.Shards[move.Shard].Tenants.Importance
        * (move.To != PlanState.NoNode && _round.State.LeavesLeaderZones(move) ? OutsideFactor : 1);

    private PlannedAction Best(in PlannedAction action, (int First, int Last) starts, double rent, double seconds)
    {
        var (after, left) = seconds > 0 ? (_afterCopy, Math.Exp(-seconds / _copySight)) : (_afterTransfer, 1);
        var last = _times.Count - 1;
        // Each holds the weighted sum of its span and all after it.
        Span<double> gains = stackalloc double[last + 2];
        Span<double> sending = stackalloc double[last + 2];
        for (var span = last; span > 0; span--)
        {
            gains[span] = gains[span + 1] + (_gains[span] * (after[span - 1] - after[span]));
            sending[span] = sending[span + 1] + (_sending[span] * (after[span - 1] - after[span]));
        }
        var best = (Worth: double.NegativeInfinity, Start: 0);
        for (int start = starts.First, end = 1; start <= Math.Min(starts.Last, last - 1); start++)
        {
            if (start == 1 && seconds > 0)
                (seconds, left) = (LaterFactor * seconds, Math.Pow(left, LaterFactor));
            while (end < last && _times.End(end) <= _times.End(start) + seconds)
                end++;
            // Weight of what is left of the span in which it ends.
            var rest = (after[start] * left) - after[end];
            var worth = gains[end + 1] + (rest * _gains[end]) - (rent * after[start])
                + sending[start + 1] - sending[end + 1] - (rest * _sending[end]);
            if (worth > best.Worth)
                best = (worth, start);
        }
        return action with { Worth = best.Worth, Start = best.Start };
    }

    /// <summary>What no shard explains at the source may be an error of this shard's price, and go with it. Else one
    /// that nearly fills a node would go from each to the next.</summary>
    private double HiddenCores(in PlannedAction action)
    {
        var (cpu, change, grid) = (_round.State.Cpu, action.AtTarget(_round.State), _round.State.Grid);
        var comes = cpu.Price(change.Node, change.First).Linear * grid.Median(action.Away.Shard)[0];
        if (action.Back is { } back)
            comes += cpu.Price(change.Node, change.Second).Linear * grid.Median(back.Shard)[0];
        var unexplained = cpu.Background(action.Away.From) - cpu.Background(change.Node);
        return Math.Max(0, Math.Min(PriceDoubt * comes, unexplained));
    }

    /// <summary>Bytes cannot be called back: where nobody knows what the node will need, a gain counts for less.
    /// </summary>
    private void DiscountUncertainGains(int source)
    {
        for (var span = 1; span < _gains.Length; span++)
        {
            var doubt = _round.State.Cpu.DemandVariance(source, span) / (HalvingSpread * HalvingSpread);
            _gains[span] = Math.Min(_gains[span], _gains[span] / (1 + doubt));
        }
    }

    /// <summary>The mean gain in the worst third of the spans.</summary>
    private double LastingGain()
    {
        var (least, each) = (double.PositiveInfinity, (_gains.Length + 1) / 3);
        for (var first = 1; first < _gains.Length; first += each)
        {
            var third = _gains.AsSpan(first, Math.Min(each, _gains.Length - first));
            least = Math.Min(least, TensorPrimitives.Sum<double>(third) / third.Length);
        }
        return Math.Max(0, least);
    }

    private void Fade(double[] after, double sightSeconds)
    {
        for (var span = 0; span < after.Length - 1; span++)
            after[span] = Math.Exp(-_times.End(span) / sightSeconds);
    }

    private double Mean(ReadOnlySpan<double> rates)
    {
        var sum = 0.0;
        for (var span = 1; span < rates.Length; span++)
            sum += rates[span] * (_afterTransfer[span - 1] - _afterTransfer[span]);
        return sum;
    }
}
