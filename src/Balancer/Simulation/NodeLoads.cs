namespace ShardStore.Balancer.Simulation;

/// <summary>What every node is asked for: cores by the true costs of its shards, and the ops that it leads.</summary>
internal sealed class NodeLoads(ClusterDesign design)
{
    private static readonly Resource[] s_resources = Enum.GetValues<Resource>();

    private readonly (double Stored, double Written, double Network, double Missed)[] _bytes =
        new (double, double, double, double)[design.Capacities.Length];

    /// <summary>Used and wanted together: above capacity the rest has to wait.</summary>
    public double[] Cores { get; } = new double[design.Nodes];

    /// <summary>What copies could use in the last tick.</summary>
    public double[] SpareCores { get; } = [.. design.CapacityCores.Select(cores => SpareCpu.Cores(cores, 0))];

    public double[] Reads { get; } = new double[design.Nodes];

    public double[] LeaderWrites { get; } = new double[design.Nodes];

    /// <summary>Set by <see cref="SimulatedStorage"/>. It counts like a breach of a limit.</summary>
    public bool[] IsImpaired { get; } = new bool[design.Nodes];

    /// <summary>What a node uses of <see cref="ClusterDesign.Capacities"/>.</summary>
    public ResourceAmounts Others(int node) => _bytes.Length == 0 ? default
        : new ResourceAmounts(0, 0, _bytes[node].Stored, _bytes[node].Network)
        {
            MaxMemoryBytes = _bytes[node].Stored,
            DiskWriteBytesPerSecond = _bytes[node].Written,
            DiskReadsPerSecond = _bytes[node].Missed,
        };

    public bool ExceedsOtherLimit(int node, double threshold, double fillMax)
    {
        foreach (var resource in _bytes.Length > 0 ? s_resources : [])
        {
            var capacity = design.Capacities[node][resource];
            if (capacity > 0 && Others(node)[resource] > (resource.IsFilled() ? fillMax : threshold) * capacity)
                return true;
        }
        return IsImpaired[node];
    }

    public EntryLoad[] Entries { get; } = new EntryLoad[design.Nodes];

    /// <summary>The shard's demand, and the CPU that it takes on a leader with a speed of 1.</summary>
    public (ShardDemand Demand, double LeaderCores) Of(SimulatedPlacement placement, int shard, double ops)
    {
        var traits = placement.Traits(shard);
        var (all, cores) = (traits.Demand(ops), ops * traits.LeaderCoresPerOp);
        if (design.Entry is null || ops <= 0)
            return (all, cores);
        var share = 0.0;
        foreach (var replica in placement.Replicas(shard))
        {
            var node = replica.Node.Value - 1;
            share += node != placement.Leader(shard) && placement.IsUp(node) ? placement.EntryShares[node] : 0;
        }
        var demand = all with { FollowerReadShare = share };
        return (demand, cores * CostModel.Prior.LeaderCores(demand) / CostModel.Prior.LeaderCores(all));
    }

    public void Fill(SimulatedPlacement placement, double[] ops, double[] movingCores)
    {
        Array.Clear(_bytes);
        Array.Clear(Reads);
        Array.Clear(LeaderWrites);
        Array.Clear(Entries);
        for (var node = 0; node < Cores.Length; node++)
        {
            Cores[node] = placement.IsUp(node) ? design.IdleCores[node] + movingCores[node] : 0;
        }

        for (var shard = 0; shard < ops.Length; shard++)
        {
            // Nobody can write to a shard that nobody leads.
            if (placement.Leader(shard) is var leader && leader != SimulatedPlacement.NoNode)
            {
                Add(placement, shard, ops[shard], leader);
            }
        }

        for (var node = 0; node < Cores.Length; node++)
        {
            Cores[node] = (Cores[node] + (design.Entry?.Costs.EntryCores(Entries[node]) ?? 0)) / design.SpeedOf(node);
            var used = (Cores[node] - (movingCores[node] / design.SpeedOf(node))) / design.CapacityCores[node];
            SpareCores[node] = SpareCpu.Cores(design.CapacityCores[node], used) * design.SpeedOf(node);
        }
    }

    private void Add(SimulatedPlacement placement, int shard, double ops, int leader)
    {
        var (demand, leaderCores) = Of(placement, shard, ops);
        var (traits, replicas) = (placement.Traits(shard), placement.Replicas(shard));
        Cores[leader] += leaderCores;
        Reads[leader] += demand.ReadsPerSecond;
        LeaderWrites[leader] += demand.WritesPerSecond;
        foreach (var replica in replicas)
        {
            var node = replica.Node.Value - 1;
            if (_bytes.Length > 0 && placement.IsUp(node))
            {
                var written = ops * traits.WrittenBytes;
                _bytes[node].Stored += traits.SizeBytes;
                _bytes[node].Written += written;
                _bytes[node].Missed += traits.MissShare * (node == leader ? ops : demand.WritesPerSecond);
                _bytes[node].Network +=
                    node == leader ? (ops * traits.Bytes) + ((replicas.Length - 1) * written) : written;
            }

            Cores[node] += node != leader && placement.IsUp(node) ? ops * traits.FollowerCoresPerOp : 0;
        }

        if (design.Entry is { } entry)
        {
            AddEntries(entry, placement, shard, demand);
        }
    }

    private void AddEntries(SimulatedEntry entry, SimulatedPlacement placement, int shard, ShardDemand demand)
    {
        for (var node = 0; node < Entries.Length; node++)
        {
            if (placement.EntryShares[node] is not (> 0 and var share) || !placement.IsUp(node))
            {
                continue;
            }

            var (sum, id, requests) = (Entries[node], new NodeId(node + 1), share * demand.OpsPerSecond);
            var leads = node == placement.Leader(shard);
            var reads = !leads && placement.Replicas(shard).Any(replica => replica.Node == id)
                ? share * demand.ReadsPerSecond
                : 0;
            Entries[node] = new EntryLoad(sum.RequestsPerSecond + requests)
            {
                ForwardedPerSecond = sum.ForwardedPerSecond + (leads ? 0 : requests - reads),
                FollowerReadsPerSecond = sum.FollowerReadsPerSecond + reads,
                TransactionsPerSecond = sum.TransactionsPerSecond + (entry.TransactionShare * requests),
            };
        }
    }
}
