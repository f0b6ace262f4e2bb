namespace ShardStore.Balancer;

/// <summary>How much the overload of each node counts: the mean <see cref="TenantMix.Importance"/> of the requests that
/// it serves as a leader. It is exactly 1 without tenants.</summary>
internal sealed class NodeImportance(PlanState state)
{
    private readonly bool _isEven = Array.TrueForAll(state.Shards, shard => shard.Tenants.Importance == 1);
    private readonly (double Ops, double Weighted)[] _sums = new (double, double)[state.Nodes.Length];

    /// <summary>Must be called for every node at first, and for a node that has changed.</summary>
    public void Update(int node)
    {
        if (_isEven)
            return;
        // One request of average importance stands in for a node that leads nothing.
        _sums[node] = (1, 1);
        foreach (var shard in state.ShardsOf(node))
        {
            if (state.Leader(shard) == node)
                Add(ref _sums[node], new RoleChange(shard, ReplicaRole.None, ReplicaRole.Leader));
        }
    }

    public double After(in NodeChange change)
    {
        if (_isEven)
            return 1;
        var sums = _sums[change.Node];
        Add(ref sums, change.First);
        Add(ref sums, change.Second);
        return sums.Weighted / sums.Ops;
    }

    private void Add(ref (double Ops, double Weighted) sums, RoleChange change)
    {
        if ((change.After == ReplicaRole.Leader) == (change.Before == ReplicaRole.Leader))
            return;
        var shard = state.Shards[change.Shard];
        var ops = change.After == ReplicaRole.Leader ? shard.PresentOps : -shard.PresentOps;
        sums = (sums.Ops + ops, sums.Weighted + (ops * shard.Tenants.Importance));
    }
}
