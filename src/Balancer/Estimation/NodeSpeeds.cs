namespace ShardStore.Balancer;

/// <summary>
/// Learns how much work a core of each node does, relative to a core of the typical node. The speeds are the weighted
/// least-squares solution of the comparisons in <see cref="SpeedEvidence"/>. A speed determines the node's fair share,
/// so it changes only on clear evidence that the CPU of the process confirms, and fades without evidence. Equal nodes
/// keep a speed of exactly 1. It is not thread-safe.
/// </summary>
/// <param name="recorded">The speed that an earlier controller has learned, if any.</param>
public sealed class NodeSpeeds(Func<NodeId, double?>? recorded = null)
{
    public const double Min = 0.5;
    public const double Max = 2;

    private const int SolveEverySamples = 10;
    private const int Sweeps = 30;

    /// <summary>Of two nodes that differ, either could be the unusual one.</summary>
    private const int NodesMin = 3;

    /// <summary>The standard errors by which an estimate must differ from the current speed to replace it.</summary>
    private const double SigmasMin = 3;

    /// <summary>A speed within the first factor of 1 counts as 1, and none changes by less than the second.</summary>
    private const double UsualFactor = 1.25;
    private const double ChangeFactorMin = 1.1;

    /// <summary>A speed that has had no support for so long goes half of the way back to 1.</summary>
    private const int FadeSamples = 3_600;

    private readonly SpeedEvidence _evidence = new();
    private readonly Dictionary<NodeId, long> _supportedSamples = [];
    private readonly Dictionary<NodeId, double> _learned = [];
    private long _samples;

    public double Of(NodeId node) => _learned.TryGetValue(node, out var speed) ? speed : recorded?.Invoke(node) ?? 1;

    /// <param name="second">The measurements of one second, in each node's own cores.</param>
    public void Observe(ClusterSnapshot second)
    {
        _evidence.Observe(second);
        if (++_samples % SolveEverySamples != 0)
            return;
        foreach (var gone in _supportedSamples.Keys.Except(second.Nodes.Select(node => node.Id)).ToArray())
        {
            _learned.Remove(gone);
            _supportedSamples.Remove(gone);
        }
        Solve(_evidence.Comparisons(second));
        foreach (var node in second.Nodes)
            Fade(node.Id);
    }

    /// <summary>Converts the cores of a snapshot into those of a node with a speed of 1. A shard then costs the same on
    /// every node, a slow node has less capacity, and all utilizations stay as they are.</summary>
    public ClusterSnapshot Apply(ClusterSnapshot measured)
    {
        var speeds = measured.Nodes.Select(node => (node.Id, Speed: Of(node.Id))).Where(node => node.Speed != 1)
            .ToDictionary();
        return speeds.Count == 0 ? measured : measured with
        {
            Nodes = [.. measured.Nodes.Select(node => !speeds.TryGetValue(node.Id, out var speed) ? node : node with
            {
                Speed = speed,
                CapacityCores = speed * node.CapacityCores,
                Used = node.Used with { CpuCores = speed * node.Used.CpuCores },
            })],
            Shards = [.. measured.Shards.Select(shard => speeds.TryGetValue(shard.Leader, out var speed)
                ? shard with { AttributedCpuCores = speed * shard.AttributedCpuCores }
                : shard)],
        };
    }

    private static double SpeedOf(double log) =>
        Math.Abs(log) < Math.Log(UsualFactor) ? 1 : Math.Clamp(Math.Exp(log), Min, Max);

    private void Fade(NodeId node)
    {
        if (Of(node) == 1 || !_supportedSamples.TryGetValue(node, out var since))
            _supportedSamples[node] = _samples;
        else if (_samples - since >= FadeSamples)
            (_learned[node], _supportedSamples[node]) = (SpeedOf(Math.Log(Of(node)) / 2), _samples);
    }

    /// <summary>Uses Gauss-Seidel iteration on the logarithms of the speeds.</summary>
    private void Solve(List<SpeedComparison> comparisons)
    {
        var nodes = comparisons
            .Concat(comparisons.Select(each => new SpeedComparison(
                each.Reference, each.Node, -each.LogRatio, each.Variance)))
            .GroupBy(each => each.Node).OrderBy(node => node.Key)
            .Select(own => (Id: own.Key, Own: own.ToArray(), Precision: own.Sum(each => 1 / each.Variance),
                Current: Math.Log(Of(own.Key))))
            .ToArray();
        if (nodes.Length < NodesMin)
            return;
        var logs = nodes.ToDictionary(node => node.Id, node => node.Current);
        for (var sweep = 0; sweep < Sweeps; sweep++)
        {
            foreach (var (id, own, precision, _) in nodes)
                logs[id] = own.Sum(each => (logs[each.Reference] - each.LogRatio) / each.Variance) / precision;
        }
        // Comparisons determine only the ratios. The unit is chosen so that the median node keeps its speed.
        var offset = nodes.Select(node => logs[node.Id] - node.Current).Order().ElementAt(nodes.Length / 2);
        var usualShare = nodes.Select(node => _evidence.LogAttributedShare(node.Id))
            .Order().ElementAt(nodes.Length / 2);
        foreach (var (id, _, precision, current) in nodes)
        {
            // A slower core slows the whole process. If only the shards seem to cost more, their timing was disturbed.
            var ofShards = logs[id] - offset;
            var ofProcess = ofShards + _evidence.LogAttributedShare(id) - usualShare;
            var estimate = Math.Clamp(ofProcess, Math.Min(0, ofShards), Math.Max(0, ofShards));
            if (Math.Abs(estimate - current) >= Math.Max(Math.Log(ChangeFactorMin), SigmasMin / Math.Sqrt(precision)))
                _learned[id] = SpeedOf(estimate);
            if (Math.Abs(estimate - Math.Log(Of(id))) < Math.Abs(estimate))
                _supportedSamples[id] = _samples;
        }
    }
}
