namespace ShardStore.Balancer.Simulation;

/// <summary>What every node is asked for: cores by the true costs of its shards, and the ops that it leads.</summary>
internal sealed class NodeLoads(ClusterDesign design)
{
    private static readonly Resource[] s_resources = Enum.GetValues<Resource>();

    private readonly (double Stored, double Written, double Network)[] _bytes =
        new (double, double, double)[design.Capacities.Length];

    /// <summary>Used and wanted together: above capacity the rest has to wait.</summary>
    public double[] Cores { get; } = new double[design.Nodes];

    public double[] Reads { get; } = new double[design.Nodes];

    public double[] LeaderWrites { get; } = new double[design.Nodes];

    public double[] FollowerWrites { get; } = new double[design.Nodes];

    /// <summary>What a node uses of <see cref="ClusterDesign.Capacities"/>.</summary>
    public ResourceAmounts Others(int node) => _bytes.Length == 0 ? default
        : new ResourceAmounts(0, 0, _bytes[node].Stored, _bytes[node].Network)
        {
            MaxMemoryBytes = _bytes[node].Stored,
            DiskWriteBytesPerSecond = _bytes[node].Written,
        };

    public bool ExceedsOtherLimit(int node, double threshold, double fillMax)
    {
        foreach (var resource in _bytes.Length > 0 ? s_resources : [])
        {
            var capacity = design.Capacities[node][resource];
            if (capacity > 0 && Others(node)[resource] > (resource.IsFilled() ? fillMax : threshold) * capacity)
                return true;
        }
        return false;
    }

    public void Fill(SimulatedPlacement placement, double[] ops, double[] movingCores)
    {
        Array.Clear(_bytes);
        Array.Clear(Reads);
        Array.Clear(LeaderWrites);
        Array.Clear(FollowerWrites);
        for (var node = 0; node < Cores.Length; node++)
        {
            Cores[node] = placement.IsUp(node) ? design.IdleCores[node] + movingCores[node] : 0;
        }

        for (var shard = 0; shard < ops.Length; shard++)
        {
            // Nobody can write to a shard that nobody leads.
            if (placement.Leader(shard) is var leader && leader != SimulatedPlacement.NoNode)
            {
                Add(placement.Traits(shard), ops[shard], placement.Replicas(shard).AsSpan(), leader, placement);
            }
        }
    }

    private void Add(
        ShardTraits traits, double ops, ReadOnlySpan<ShardReplica> replicas, int leader, SimulatedPlacement placement)
    {
        var writes = ops * (1 - traits.ReadShare);
        foreach (var replica in replicas)
        {
            var node = replica.Node.Value - 1;
            if (_bytes.Length > 0 && placement.IsUp(node))
            {
                var written = ops * traits.WrittenBytes;
                _bytes[node].Stored += traits.SizeBytes;
                _bytes[node].Written += written;
                _bytes[node].Network +=
                    node == leader ? (ops * traits.Bytes) + ((replicas.Length - 1) * written) : written;
            }

            if (node == leader)
            {
                Cores[node] += ops * traits.LeaderCoresPerOp;
                Reads[node] += ops * traits.ReadShare;
                LeaderWrites[node] += writes;
            }
            else if (placement.IsUp(node))
            {
                Cores[node] += ops * traits.FollowerCoresPerOp;
                FollowerWrites[node] += writes;
            }
        }
    }
}
