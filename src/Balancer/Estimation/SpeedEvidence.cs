namespace ShardStore.Balancer;

/// <summary>Evidence that the same work takes more CPU time on one node than on another.</summary>
/// <param name="LogRatio">The logarithm of the cost on <paramref name="Node"/> over that on
/// <paramref name="Reference"/>.</param>
/// <param name="Variance">The variance of that logarithm.</param>
internal readonly record struct SpeedComparison(NodeId Node, NodeId Reference, double LogRatio, double Variance);

/// <summary>
/// Compares the CPU that nodes attribute to the requests of their shards. A leader transfer is the best evidence,
/// because the same shard is then measured on two nodes. The shards that two nodes lead at the same time are weaker
/// evidence, which counts for less the more the shards of one node differ from each other.
/// </summary>
internal sealed class SpeedEvidence
{
    /// <summary>The samples that a shard's cost is averaged over, and those that are skipped after a transfer, while
    /// the reports and the caches of the new leader catch up.</summary>
    private const int Samples = 55;
    private const int SettlingSamples = 5;

    /// <summary>Fewer samples must do on both sides of a transfer, because a slow node loses its shards soon.</summary>
    private const int BeforeTransferSamplesMin = 8;
    private const int AfterTransferSamples = 20;

    /// <summary>Below these, housekeeping and wake-ups dominate the CPU that is attributed.</summary>
    private const double OpsMin = 10;
    private const double UtilizationMin = 0.1;

    /// <summary>The standard deviations of the logarithm of a cost: of one shard from one minute to the next, and the
    /// least that is assumed between shards.</summary>
    private const double DriftSpread = 0.2;
    private const double ShardSpreadMin = 0.25;

    /// <summary>Loads within this factor count as similar.</summary>
    private const double SimilarFactor = 1.25;

    /// <summary>A shard whose demand has changed by more than this factor probably does other work now.</summary>
    private const double SameWorkFactor = 1.5;

    /// <summary>One or two expensive shards say nothing about their node.</summary>
    private const int ShardsPerNodeMin = 3;

    /// <summary>Fewer shards cannot show that the costs have changed everywhere.</summary>
    private const int WitnessesMin = 3;

    /// <summary>A change of a shard's cost that differs from the median change by more than this factor is ignored.
    /// </summary>
    private const double OwnChangeFactor = 3;

    /// <summary>Below one, because the errors of the estimates would otherwise add up without bound.</summary>
    private const double DriftExponent = 0.99;

    private const int TransfersMax = 256;
    private const int TransferAgeSamplesMax = 3_600;

    private readonly ShardTable<(Tenure Current, Tenure Previous)> _shards = new();
    private readonly List<(SpeedComparison Comparison, long Sample)> _transfers = [];
    private readonly Dictionary<NodeId, (double Attributed, double Process)> _cores = [];
    private readonly List<double> _costChanges = [];
    private long _sample;

    /// <summary>The factor by which the costs of all shards have changed, for example through the compiler or the
    /// neighbors on a host. Costs are recorded without it, or a transfer would blame it on the new leader.</summary>
    private double _drift = 1;

    public void Observe(ClusterSnapshot second)
    {
        _sample++;
        var index = NodeIndex.Of(second.Nodes.AsSpan());
        var tenures = _shards.Follow(second.Shards);
        var attributed = new double[second.Nodes.Length];
        MeasureDrift(second, tenures);
        for (var i = 0; i < tenures.Length; i++)
        {
            var shard = second.Shards[i];
            if (!index.TryFind(shard.Leader, out var leader))
                continue;
            Observe(ref tenures[i].Current, ref tenures[i].Previous, shard, second.Nodes[leader]);
            attributed[leader] += shard.AttributedCpuCores ?? 0;
        }
        foreach (var node in _cores.Keys.Where(IsOutdated).ToArray())
            _cores.Remove(node);
        foreach (var (at, node) in second.Nodes.Index().Where(each => each.Item.IsSteady))
        {
            var (ofShards, ofProcess) = _cores.GetValueOrDefault(node.Id);
            _cores[node.Id] = (double.Lerp(ofShards, attributed[at], 1.0 / Samples),
                double.Lerp(ofProcess, node.Used.CpuCores, 1.0 / Samples));
        }
        _transfers.RemoveAll(transfer => _sample - transfer.Sample > TransferAgeSamplesMax
            || IsOutdated(transfer.Comparison.Node) || IsOutdated(transfer.Comparison.Reference));
        _transfers.RemoveRange(0, Math.Max(0, _transfers.Count - TransfersMax));

        // A node that starts may have been given another machine.
        bool IsOutdated(NodeId node) => !index.TryFind(node, out var at) || second.Nodes[at].IsStarting;
    }

    /// <summary>The logarithm of the share of a process's recent CPU that the node attributes to its shards.</summary>
    public double LogAttributedShare(NodeId node) =>
        _cores.GetValueOrDefault(node) is ( > 0, > 0) and var (shards, process) ? Math.Log(shards / process) : 0;

    /// <param name="second">The one that was observed last.</param>
    public List<SpeedComparison> Comparisons(ClusterSnapshot second) =>
        [.. _transfers.Select(transfer => transfer.Comparison), .. BetweenShards(second)];

    private static bool IsMeasured(ShardLoad shard) => shard.Demand.OpsPerSecond >= OpsMin
        && shard.AttributedCpuCores > 0 && RequestMix.WorkOf(shard.Demand) > 0;

    private void MeasureDrift(ClusterSnapshot second, ReadOnlySpan<(Tenure Current, Tenure Previous)> tenures)
    {
        _costChanges.Clear();
        for (var i = 0; i < tenures.Length; i++)
        {
            var (shard, tenure) = (second.Shards[i], tenures[i].Current);
            if (tenure.Node != shard.Leader || tenure.Count < BeforeTransferSamplesMin || !IsMeasured(shard))
                continue;
            var cost = shard.AttributedCpuCores!.Value / RequestMix.WorkOf(shard.Demand);
            _costChanges.Add(cost / Math.Exp(tenure.LogCost));
        }
        if (_costChanges.Count < WitnessesMin)
            return;
        _costChanges.Sort();
        var median = _costChanges[_costChanges.Count / 2];
        // The recorded costs are means, and the median of skewed samples would always be below them.
        var common = _costChanges.Where(change => AreWithin(OwnChangeFactor, change, median)).Average();
        _drift = Math.Pow(common, DriftExponent);
    }

    private void Observe(ref Tenure current, ref Tenure previous, ShardLoad shard, NodeLoad leader)
    {
        if (current.Node != leader.Id || leader.IsStarting)
        {
            previous = leader.IsStarting ? default : current;
            current = new Tenure { Node = leader.Id, Count = -SettlingSamples };
        }
        if (!leader.IsSteady || leader.Utilization.Cpu < UtilizationMin || !IsMeasured(shard))
            return;
        current.Add(shard, leader.Utilization.Cpu, _drift);
        if (current.Count < AfterTransferSamples || previous.Count < BeforeTransferSamplesMin)
            return;
        var logRatio = current.LogCost - previous.LogCost;
        if (current.HasSameWork(previous) && IsFair(logRatio, current.Utilization, previous.Utilization))
            _transfers.Add((new(current.Node, previous.Node, logRatio, DriftSpread * DriftSpread), _sample));
        previous = default;
    }

    /// <summary>Compares the mean cost of each node's shards with that of the median node.</summary>
    private IEnumerable<SpeedComparison> BetweenShards(ClusterSnapshot second)
    {
        var nodes = second.Shards.Select((shard, at) => _shards.Find(at, shard.Id).Current)
            .Where(tenure => tenure.Count == Samples).GroupBy(tenure => tenure.Node)
            .Select(led => (Id: led.Key, Costs: led.Select(tenure => tenure.LogCost).ToArray(),
                Utilization: led.Average(tenure => tenure.Utilization)))
            .Where(node => node.Costs.Length >= ShardsPerNodeMin)
            .Select(node => (node.Id, node.Costs, node.Utilization, Mean: node.Costs.Average()))
            .OrderBy(node => (node.Mean, node.Id)).ToArray();
        if (nodes.Length == 0)
            return [];
        var squares = nodes.Sum(node => node.Costs.Sum(cost => (cost - node.Mean) * (cost - node.Mean)));
        var variance = Math.Max(ShardSpreadMin * ShardSpreadMin, squares / nodes.Sum(node => node.Costs.Length - 1));
        var median = nodes[(nodes.Length - 1) / 2];
        return
            from node in nodes
            where node.Id != median.Id && IsFair(node.Mean - median.Mean, node.Utilization, median.Utilization)
            select new SpeedComparison(
                node.Id, median.Id, node.Mean - median.Mean,
                (variance / node.Costs.Length) + (variance / median.Costs.Length));
    }

    /// <summary>Batching makes a busy node look fast. A comparison therefore counts only if the loads were similar, or
    /// if the busier node was the slower one nevertheless.</summary>
    private static bool IsFair(double logRatio, double utilization, double reference) =>
        AreWithin(SimilarFactor, utilization, reference) || (logRatio > 0) == (utilization > reference);

    private static bool AreWithin(double factor, double a, double b) => a <= factor * b && b <= factor * a;

    /// <summary>The recent means of a shard under one leader.</summary>
    private struct Tenure
    {
        public NodeId Node;
        public int Count;
        public double Utilization;
        private double _cores;
        private double _work;

        public readonly double LogCost => Math.Log(_cores / _work);

        public readonly bool HasSameWork(in Tenure other) => AreWithin(SameWorkFactor, _work, other._work);

        public void Add(ShardLoad shard, double utilization, double drift)
        {
            if ((Count = Math.Min(Count + 1, Samples)) <= 0)
                return;
            _cores += ((shard.AttributedCpuCores!.Value / drift) - _cores) / Count;
            _work += (RequestMix.WorkOf(shard.Demand) - _work) / Count;
            Utilization += (utilization - Utilization) / Count;
        }
    }
}
