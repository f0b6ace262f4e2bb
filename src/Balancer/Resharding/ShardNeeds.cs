namespace ShardStore.Balancer;

/// <summary>What the rules for the number of shards know about the cluster and the load of its shards.</summary>
internal sealed class ShardNeeds
{
    /// <summary>Below this part of a node's CPU and this size, spreading a shard gains nothing.</summary>
    public const double BusyShare = 0.05;
    private const double SmallBytes = 256e6;

    /// <summary>A cut that leaves this share of the load or data in one piece has not divided it.</summary>
    public const double UndividedShare = 0.9;

    /// <summary>With this many shards on each node, whole shards are fine enough to spread.</summary>
    private const int ShardsPerNode = 4;

    private readonly PlanState _state;

    public ShardNeeds(Round round)
    {
        _state = round.State;
        var usable = _state.Nodes.Where((_, node) => _state.Traits.IsUsable(node)).ToList();
        (Nodes, NodeCores) = (usable.Count, usable.Select(node => node.CapacityCores).DefaultIfEmpty().Average());
        Enough = Math.Max(Nodes > 1 ? ShardsPerNode * Nodes : 0, usable.Sum(node => node.Loops));
        BytesMin = StorageNeeds.Negligible(SmallBytes, usable);
    }

    public ShardLoad[] Shards => _state.Shards;
    public IEnumerable<int> All => Enumerable.Range(0, Shards.Length);

    /// <summary>The nodes that may hold shards, and their mean capacity.</summary>
    public int Nodes { get; }
    public double NodeCores { get; }

    /// <summary>The size from which a shard is worth spreading over these nodes.</summary>
    public double BytesMin { get; }

    /// <summary>More shards than this need a reason of their own: an overload, bursts or the size limit.</summary>
    public int Enough { get; }

    /// <summary>Whether most requests enter at one node. The leaders of all pieces would then gather there.</summary>
    public bool HasOneEntryNode => _state.Nodes.Max(node => node.Entry.RequestsPerSecond)
        > EntryNode.AttractingShare * Shards.Sum(shard => shard.Demand.OpsPerSecond);

    public bool HasDivisibleData(int shard) => Shards[shard].Layout is { BytesShare: < UndividedShare };

    /// <summary>The lower of the present load and the forecast mean, so that a short burst splits nothing.</summary>
    public double SustainedCores(int shard) => Math.Min(
        _state.Cpu.Amount(shard, ReplicaRole.Leader, 0), Forecast(shard).Average());

    /// <summary>The writes per second within that load.</summary>
    public double SustainedWrites(int shard) => _state.Cpu.Amount(shard, ReplicaRole.Leader, 0) is > 0 and var now
        ? Shards[shard].Demand.WritesPerSecond * SustainedCores(shard) / now
        : 0;

    public double ExpectedPeakCores(int shard) => Forecast(shard).Max();

    /// <summary>What the shard adds at that peak to a follower that becomes its leader.</summary>
    public double TakeoverCores(int shard) => _state.Cpu.Costs.Of(shard, ReplicaRole.Leader) is > 0 and var leading
        ? ExpectedPeakCores(shard) * Math.Max(0, 1 - (_state.Cpu.Costs.Of(shard, ReplicaRole.Follower) / leading))
        : 0;

    /// <summary>What the busiest step of the shard's history would need at today's cost of a request. Requests that
    /// were cheaper than today's, such as those of a bulk load, count for less.</summary>
    public double RecordedPeakCores(int shard)
    {
        var load = Shards[shard];
        var ops = load.Layout?.PeakOpsPerSecond ?? 0;
        if (load is { Layout.PeakExecutionCores: { } cores, ExecutionCpuSeconds: > 0 and { } seconds })
            ops = Math.Min(ops, cores / seconds);
        return ops * _state.Cpu.Costs.Of(shard, ReplicaRole.Leader);
    }

    /// <summary>The highest load in the shard's history or in the upper range of its forecast.</summary>
    public double HighestCores(int shard)
    {
        var (grid, ops) = (_state.Grid, Shards[shard].Layout?.PeakOpsPerSecond ?? 0);
        for (var span = 0; span < grid.Times.Count; span++)
            ops = Math.Max(ops, grid.Median(shard)[span] + grid.Sigma(shard)[span]);
        return ops * _state.Cpu.Costs.Of(shard, ReplicaRole.Leader);
    }

    /// <summary>The load that the shard's event loop can take. It is infinite if the leader has only one loop, because
    /// the pieces of a split would share it.</summary>
    public double LoopCores(int shard) =>
        _state.Leader(shard) is not PlanState.NoNode and var node && _state.Nodes[node].Loops > 1
            ? _state.Cpu.Limit * _state.Nodes[node].Speed
            : double.PositiveInfinity;

    private IEnumerable<double> Forecast(int shard) =>
        Enumerable.Range(_state.Grid.Times.FirstStep, _state.Grid.Times.Count - _state.Grid.Times.FirstStep)
            .Select(span => _state.Cpu.Amount(shard, ReplicaRole.Leader, span));
}
