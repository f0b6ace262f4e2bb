using System.Numerics;
using System.Numerics.Tensors;

namespace ShardStore.Balancer;

/// <summary>What every node is expected to need of one resource, span by span: the sum of its shards' medians over a
/// background, and two sums from which the spread follows for a correlation ρ of the shards' errors:
/// σ² = ρ (Σσ)² + (1 − ρ) Σσ². So a shard comes or goes in one addition a span, without visiting the others.</summary>
/// <param name="resource">Amounts are in its unit.</param>
/// <param name="grid">The demand that is priced.</param>
/// <param name="costs">Of an op, or of a whole replica where the resource is filled.</param>
/// <param name="capacities">By node; infinite where it has no limit.</param>
/// <param name="limit">Fraction of its capacity that no node should pass.</param>
internal sealed class ResourceCurves(
    Resource resource, DemandGrid grid, ShardCosts costs, double[] capacities, double limit)
{
    private readonly int _spans = grid.Times.Count;
    private readonly double[] _backgrounds = new double[capacities.Length];

    // Node after node: its medians, then the sums of sigmas, then those of their squares.
    private readonly double[] _sums = new double[3 * grid.Times.Count * capacities.Length];

    // The terms of the two role changes of an action, where their costs change.
    private readonly double[] _first = new double[3 * grid.Times.Count];
    private readonly double[] _second = new double[3 * grid.Times.Count];

    // In place of a shard's demand where the resource is filled.
    private readonly double[] _ones = [.. Enumerable.Repeat(1.0, grid.Times.Count)];
    private readonly double[] _zeros = new double[grid.Times.Count];
    private EntryCosts? _entry;

    public Resource Resource => resource;

    public ShardCosts Costs => costs;

    /// <summary>Null if the present costs are expected to stay. It must be set before any shard is counted.</summary>
    public CostOutlook? Outlook { get; set; }

    public double Limit => limit;

    /// <summary>By node: the sigma of what it was measured to use whatever the demand.</summary>
    public double[] Noise { get; init; } = new double[capacities.Length];

    /// <summary>Whether what is stored takes it, and not what is asked for.</summary>
    public bool IsFilled { get; } = resource.IsFilled();

    public double Capacity(int node) => capacities[node];

    /// <summary>Expected fraction of the node's capacity.</summary>
    public double Median(int node, int span) => Math.Max(0, _sums[(3 * node * _spans) + span]) / capacities[node];

    /// <summary>Of that fraction, by what forecasts leave open.</summary>
    public double DemandVariance(int node, int span)
    {
        var (sum, squares) = (_sums[(((3 * node) + 1) * _spans) + span], _sums[(((3 * node) + 2) * _spans) + span]);
        return double.Lerp(squares, sum * sum, grid.Correlations[span]) / (capacities[node] * capacities[node]);
    }

    /// <summary>The highest of all spans.</summary>
    public double Peak(int node) =>
        TensorPrimitives.Max<double>(_sums.AsSpan(3 * node * _spans, _spans)) / capacities[node];

    /// <summary>What a replica takes of its node.</summary>
    public double Amount(int shard, ReplicaRole role, int span) => Cost(shard, role, span) * Demand(shard)[span];

    /// <summary>The same on a given node, where a leader may save it forwarding.</summary>
    public double AmountOn(int node, int shard, ReplicaRole role, int span) =>
        CostAt(node, shard, role, span) * Demand(shard)[span];

    /// <summary>Of an op, or of a whole replica where the resource is filled.</summary>
    public double Cost(int shard, ReplicaRole role, int span) =>
        Outlook?.Changes(shard) == true ? Outlook.Of(shard, role, span) : costs.Of(shard, role);

    /// <summary>What no shard explains now; negative where their costs explain too much.</summary>
    public double Background(int node) => _backgrounds[node];

    /// <summary>What no shard explains of the growth of all nodes together, per second.</summary>
    public double BackgroundGrowth { get; private set; }

    public void AddBackground(int node, double amount, double growthPerSecond)
    {
        BackgroundGrowth += growthPerSecond;
        _backgrounds[node] += amount;
        for (var span = 0; span < _spans; span++)
            _sums[(3 * node * _spans) + span] += amount + (growthPerSecond * grid.Times.End(span));
    }

    /// <summary>What a node spends on its own clients, with the leaders where the snapshot has them.</summary>
    public double EntryAmount(int node, int span) => _entry?.Cores(node, span).Median ?? 0;

    /// <summary>What all nodes together spend on their own clients now, for each op of the cluster.</summary>
    public double EntryPerOp()
    {
        var ops = Enumerable.Range(0, costs.Count).Sum(shard => grid.Median(shard)[0]);
        return Enumerable.Range(0, capacities.Length).Sum(node => EntryAmount(node, 0)) / Math.Max(1, ops);
    }

    /// <summary>What an op of a shard costs a node more if it leads than if it follows and forwards.</summary>
    public double AddedByLeading(int node, int shard)
    {
        var added = Cost(shard, ReplicaRole.Leader, 0) - Cost(shard, ReplicaRole.Follower, 0);
        return added - (_entry?.SavedByLeading(node, shard, added) ?? 0);
    }

    /// <summary>Must be called after the present placement is counted. From then on, the price of a leadership includes
    /// the forwarding that it saves.</summary>
    public void AddEntry(EntryCosts entry)
    {
        _entry = entry;
        for (var node = 0; node < capacities.Length; node++)
        {
            for (var span = 0; span < _spans; span++)
            {
                var (median, sigma) = entry.Cores(node, span);
                _sums[(3 * node * _spans) + span] += median;
                _sums[(((3 * node) + 1) * _spans) + span] += sigma;
                _sums[(((3 * node) + 2) * _spans) + span] += sigma * sigma;
            }
        }
    }

    /// <summary>Offsets in the node's background whatever the size of one of its shards changes by.</summary>
    public void OffsetGrowth(int node, int shard)
    {
        for (var span = 1; span < _spans; span++)
        {
            _sums[(3 * node * _spans) + span] -=
                Cost(shard, ReplicaRole.Follower, span) - Cost(shard, ReplicaRole.Follower, 0);
        }
    }

    /// <summary>Counts a change as made from a span on.</summary>
    public void Apply(int node, RoleChange change, int span)
    {
        var terms = TermsOf(node, change, _first);
        var (linear, square) = (terms.Linear, terms.Square);
        ReadOnlySpan<double> median = terms.Median, sigma = terms.Sigma, other = terms.OtherSigma;
        var medians = _sums.AsSpan(3 * node * _spans, _spans);
        var sums = _sums.AsSpan(((3 * node) + 1) * _spans, _spans);
        var squares = _sums.AsSpan(((3 * node) + 2) * _spans, _spans);
        var i = span;
        for (; i <= _spans - Vector<double>.Count; i += Vector<double>.Count)
        {
            var sigmas = new Vector<double>(sigma[i..]);
            (new Vector<double>(medians[i..]) + (linear * new Vector<double>(median[i..]))).CopyTo(medians[i..]);
            (new Vector<double>(sums[i..]) + (linear * sigmas)).CopyTo(sums[i..]);
            (new Vector<double>(squares[i..]) + (square * sigmas * new Vector<double>(other[i..])))
                .CopyTo(squares[i..]);
        }
        for (; i < _spans; i++)
        {
            medians[i] += linear * median[i];
            sums[i] += linear * sigma[i];
            squares[i] += square * sigma[i] * other[i];
        }
    }

    /// <summary>A node's load in the first spans, in fractions of its capacity, as a change would leave it.</summary>
    public void Read(in NodeChange change, Span<(double Median, double Spread)> loads)
    {
        Terms a = TermsOf(change.Node, change.First, _first), b = TermsOf(change.Node, change.Second, _second);
        ReadOnlySpan<double> medianA = a.Median, sigmaA = a.Sigma, otherA = a.OtherSigma;
        ReadOnlySpan<double> medianB = b.Median, sigmaB = b.Sigma, otherB = b.OtherSigma;
        var sums = _sums.AsSpan(3 * change.Node * _spans, 3 * _spans);
        var (share, noiseShare) = (1 / capacities[change.Node], IsFilled ? 0 : grid.Noise);
        for (var i = 0; i < loads.Length; i++)
        {
            var median = double.MaxNative(0, sums[i] + (a.Linear * medianA[i]) + (b.Linear * medianB[i]));
            var sum = sums[_spans + i] + (a.Linear * sigmaA[i]) + (b.Linear * sigmaB[i]);
            var squares = sums[(2 * _spans) + i] + (a.Square * sigmaA[i] * otherA[i])
                + (b.Square * sigmaB[i] * otherB[i]);
            var noise = double.MaxNative(noiseShare * median, Noise[change.Node]);
            var variance = double.Lerp(squares, sum * sum, grid.Correlations[i]) + (noise * noise);
            // Sums kept by addition and subtraction may end a hair below zero.
            loads[i] = (share * median, share * Math.Sqrt(double.MaxNative(0, variance)));
        }
    }

    /// <summary>The present price afterwards less that before, and the same of their squares.</summary>
    public (double Linear, double Square) Price(int node, RoleChange change)
    {
        var (before, after) = (CostAt(node, change.Shard, change.Before), CostAt(node, change.Shard, change.After));
        return (after - before, (after * after) - (before * before));
    }

    private Terms TermsOf(int node, RoleChange change, double[] room)
    {
        var demand = Demand(change.Shard);
        if (Outlook?.Changes(change.Shard) != true)
        {
            var sigma = IsFilled || change.Shard < 0 ? _zeros : grid.Sigma(change.Shard);
            return new Terms(Price(node, change), demand, sigma, sigma);
        }
        var spread = IsFilled ? Outlook.SizeSpread(change.Shard) : grid.Sigma(change.Shard);
        for (var span = 0; span < _spans; span++)
        {
            var before = CostAt(node, change.Shard, change.Before, span);
            var after = CostAt(node, change.Shard, change.After, span);
            room[span] = (after - before) * demand[span];
            room[_spans + span] = (after - before) * spread[span];
            room[(2 * _spans) + span] = (after + before) * spread[span];
        }
        return new Terms((1, 1), room, room.AsSpan(_spans), room.AsSpan(2 * _spans));
    }

    /// <summary>Leading never costs less than following, however much forwarding it saves.</summary>
    private double CostAt(int node, int shard, ReplicaRole role, int span = 0)
    {
        var cost = Cost(shard, role, span);
        if (role != ReplicaRole.Leader || _entry is null)
            return cost;
        var added = cost - Cost(shard, ReplicaRole.Follower, span);
        return cost - Math.Min(_entry.SavedByLeading(node, shard, added), added);
    }

    private ReadOnlySpan<double> Demand(int shard) => shard < 0 || IsFilled ? _ones : grid.Median(shard);

    /// <summary>What a role change adds in each span: Linear × Median to the median, Linear × Sigma to the sum of the
    /// sigmas, and Square × Sigma × OtherSigma to the sum of their squares.</summary>
    private readonly ref struct Terms(
        (double Linear, double Square) price, ReadOnlySpan<double> median, ReadOnlySpan<double> sigma,
        ReadOnlySpan<double> otherSigma)
    {
        public double Linear { get; } = price.Linear;
        public double Square { get; } = price.Square;
        public ReadOnlySpan<double> Median { get; } = median;
        public ReadOnlySpan<double> Sigma { get; } = sigma;
        public ReadOnlySpan<double> OtherSigma { get; } = otherSigma;
    }
}
