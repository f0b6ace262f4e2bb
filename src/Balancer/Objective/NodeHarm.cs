using ShardStore.Balancer.Learning;

namespace ShardStore.Balancer;

/// <summary>Points a second that each node is expected to cost under the policy's weights, span by span. Resources add
/// up, so that one which cannot be helped does not hide another that can.</summary>
internal sealed class NodeHarm
{
    /// <summary>Points a second for each share of memory or disk above its limit. Far more than for a busy node: a peak
    /// of demand passes by itself, what is stored does not.</summary>
    private const double PerFill = 1000;

    /// <summary>Growth counts so much sooner. A copy from a full node is slow, its room is free only when it has ended,
    /// and growth is known a minute late; to wait saves nothing, since the shard only gets larger.</summary>
    private const double FillLeadSeconds = 120;

    /// <summary>Part that counts of what is more uncertain later than until the next decision: the rest will be known
    /// in time.</summary>
    private const double OpenPart = 0.3;

    /// <summary>Harm that an action adds counts so many times. Loads are only about known, and of many actions between
    /// two full nodes one always seems to gain a little.</summary>
    private const double AddedFactor = 1.3;

    private readonly PlanState _state;
    private readonly int _spans;
    private readonly double _overload;
    private readonly double _latency;
    private readonly double[] _rates;
    private readonly double[] _after;
    private readonly (double Median, double Spread)[] _loads;

    public NodeHarm(PlanState state, BalancingPolicy policy)
    {
        (_state, _spans) = (state, state.Grid.Times.Count);
        (_overload, _latency, _) = ObjectiveParts.WeightsOf(policy.Weights);
        // Slowness counts by the share of all requests, of which a node has about its part.
        _latency /= state.Nodes.Length;
        (_after, Importance) = (new double[_spans], new NodeImportance(state));
        (_rates, _loads) = (new double[_spans * state.Nodes.Length], new (double, double)[_spans]);
        for (var node = 0; node < state.Nodes.Length; node++)
            Weigh(node);
    }

    public NodeImportance Importance { get; }

    public ReadOnlySpan<double> Of(int node) => _rates.AsSpan(node * _spans, _spans);

    /// <summary>To be called for a node that has changed.</summary>
    public void Weigh(int node)
    {
        Importance.Update(node);
        Fill(NodeChange.None(node), _rates.AsSpan(node * _spans, _spans), 0);
    }

    /// <summary>Adds what a change saves its node in each of the first spans.</summary>
    /// <param name="change">Not made yet.</param>
    /// <param name="gains">Points a second.</param>
    /// <param name="cores">What the node is to use beside it; negative for work that it is relieved of.</param>
    public void AddGains(in NodeChange change, Span<double> gains, double cores = 0)
    {
        var after = _after.AsSpan(0, gains.Length);
        Fill(change, after, cores);
        AddGains(Of(change.Node), after, gains);
    }

    public static void AddGains(ReadOnlySpan<double> before, ReadOnlySpan<double> after, Span<double> gains)
    {
        for (var span = 1; span < gains.Length; span++)
            gains[span] += (before[span] - after[span]) * (after[span] > before[span] ? AddedFactor : 1);
    }

    /// <summary>The part of a node's harm that one resource causes.</summary>
    public void Read(ResourceCurves curves, int node, Span<double> rates)
    {
        rates.Clear();
        var change = NodeChange.None(node);
        Add(curves, change, rates, cores: 0, Importance.After(change));
    }

    private void Fill(in NodeChange change, Span<double> rates, double cores)
    {
        rates.Clear();
        var importance = Importance.After(change);
        foreach (var curves in _state.Resources)
            Add(curves, change, rates, cores, importance);
    }

    private void Add(ResourceCurves curves, in NodeChange change, Span<double> rates, double cores, double importance)
    {
        var loads = _loads.AsSpan(0, rates.Length);
        curves.Read(change, loads);
        var busy = curves.Resource == Resource.Cpu ? cores / curves.Capacity(change.Node) : 0;
        var lead = curves.IsFilled
            ? FillLeadSeconds * double.MaxNative(0, loads[1].Median - loads[0].Median) / _state.Grid.Times.End(1)
            : 0;
        for (var span = 1; span < rates.Length; span++)
        {
            // The cores that leave at a peak may be more than the node uses in a quieter span.
            var median = double.MaxNative(0, loads[span].Median + busy) + lead;
            var spread = double.Lerp(loads[1].Spread, loads[span].Spread, OpenPart);
            rates[span] += curves.IsFilled
                ? _overload * PerFill * double.MaxNative(0, median - curves.Limit)
                : importance * ((_overload * HarmTable.Overload(median - curves.Limit, spread))
                    + (_latency * HarmTable.Slow(median)));
        }
    }
}
