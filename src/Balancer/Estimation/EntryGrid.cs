using System.Numerics.Tensors;

namespace ShardStore.Balancer;

/// <summary>Each node's entry rate in each span, as <see cref="DemandGrid"/> has the demand of the shards.
/// Unit: requests/s.</summary>
internal sealed class EntryGrid
{
    private readonly int _spans;

    // For each node, its medians and then its sigmas.
    private readonly double[] _values;
    private readonly bool[] _trusted;

    public EntryGrid(NodeLoad[] nodes, ShardLoad[] shards, DemandGrid demand)
    {
        _spans = demand.Times.Count;
        (_values, _trusted) = (new double[2 * _spans * nodes.Length], new bool[nodes.Length]);
        double[]? course = null;
        for (var node = 0; node < nodes.Length; node++)
        {
            if (nodes[node] is not { State: not NodeState.Down, Entry: var entry })
                continue;
            var values = _values.AsSpan(2 * _spans * node, 2 * _spans);
            _trusted[node] = demand.TryRead(entry.Forecast, entry.RequestsPerSecond, default, values);
            if (!_trusted[node] && entry.RequestsPerSecond > 0)
                TensorPrimitives.Multiply(course ??= CourseOf(shards.Length, demand), entry.RequestsPerSecond, values);
        }
        IsEmpty = !Array.Exists(_values, value => value > 0);
    }

    /// <summary>True if all clients talk to the leaders directly.</summary>
    public bool IsEmpty { get; }

    public ReadOnlySpan<double> Median(int node) => _values.AsSpan(2 * node * _spans, _spans);

    public ReadOnlySpan<double> Sigma(int node) => _values.AsSpan(((2 * node) + 1) * _spans, _spans);

    /// <summary>Whether the values come from the node's own forecast.</summary>
    public bool IsTrusted(int node) => _trusted[node];

    /// <summary>The medians and sigmas of the total demand, as multiples of its present value.</summary>
    private double[] CourseOf(int shards, DemandGrid demand)
    {
        var (course, squares) = (new double[2 * _spans], new double[_spans]);
        Span<double> medians = course.AsSpan(0, _spans), sigmas = course.AsSpan(_spans);
        for (var shard = 0; shard < shards; shard++)
        {
            TensorPrimitives.Add(medians, demand.Median(shard), medians);
            TensorPrimitives.Add(sigmas, demand.Sigma(shard), sigmas);
            TensorPrimitives.MultiplyAdd(demand.Sigma(shard), demand.Sigma(shard), squares, squares);
        }
        if (medians[0] < 1)
            return [.. Enumerable.Repeat(1.0, _spans), .. new double[_spans]];
        for (var span = 0; span < _spans; span++)
        {
            var together = sigmas[span] * sigmas[span];
            sigmas[span] = Math.Sqrt(double.Lerp(squares[span], together, demand.Correlations[span]));
        }
        TensorPrimitives.Divide(course, medians[0], course);
        return course;
    }
}
