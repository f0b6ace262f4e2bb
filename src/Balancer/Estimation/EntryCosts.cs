using System.Numerics.Tensors;

namespace ShardStore.Balancer;

/// <summary>The CPU that nodes spend on their own clients; see <see cref="EntryLoad"/>. Units: CPU seconds.</summary>
internal sealed class EntryCosts
{
    /// <summary>The entry rate and the demand are measured at different moments, so this share counts as all.</summary>
    private const double AllShare = 0.9;

    private readonly NodeLoad[] _nodes;
    private readonly ShardLoad[] _shards;
    private readonly EntryGrid _rates;
    private readonly double[] _perRequest;
    private readonly double[] _shares;
    private readonly double[] _perOp;

    public EntryCosts(PlanState state, CostModel model)
    {
        (_nodes, _shards, _rates) = (state.Nodes, state.Shards, state.Entries);
        var ops = Math.Max(1, state.Shards.Sum(shard => shard.Demand.OpsPerSecond));
        _shares = Array.ConvertAll(state.Nodes, node => Math.Min(1, node.Entry.RequestsPerSecond / ops));
        _perRequest = Array.ConvertAll(state.Nodes, node => node.Entry switch
        {
            { CoresPerRequest: { } known } => known,
            { RequestsPerSecond: >= 1 } entry => model.EntryCores(entry) / entry.RequestsPerSecond,
            _ => model.ForwardCpuSeconds,
        });
        _perOp = Array.ConvertAll(state.Shards, shard => double.Lerp(
            model.ForwardCpuSeconds, model.FollowerReadCpuSeconds,
            shard.Demand.ReadsPerSecond / Math.Max(1, shard.Demand.OpsPerSecond)));
    }

    /// <summary>The expected cores and their sigma, with the leaders where they are now.</summary>
    public (double Median, double Sigma) Cores(int node, int span)
    {
        var (now, then, price) = (_rates.Median(node)[0], _rates.Median(node)[span], _perRequest[node]);
        var marginal = _nodes[node].Entry.Curve?.MarginalCost(now, then, price) ?? price;
        return ((price * now) + (marginal * (then - now)), marginal * _rates.Sigma(node)[span]);
    }

    /// <summary>What a node saves for each op of a shard by leading it, because it then forwards none of them. The
    /// clients of all nodes are assumed to use the shards in the same proportions.</summary>
    /// <param name="added">What leading costs beyond following.</param>
    public double SavedByLeading(int node, int shard, double added)
    {
        var (share, fitted) = (_shares[node], _perOp[shard]);
        // Under a steady load, the fit cannot separate forwarding from leading. A request that is quick to execute
        // costs mostly its connection, however, and a follower executes it too, so forwarding it is never cheaper.
        return _shards[shard].ExecutionCpuSeconds <= CostModel.Prior.ForwardCpuSeconds
            ? Math.Max(share * fitted, (share >= AllShare ? 1 : share) * added)
            : share * fitted;
    }

    public void Scale(double factor)
    {
        TensorPrimitives.Multiply(_perRequest, factor, _perRequest);
        TensorPrimitives.Multiply(_perOp, factor, _perOp);
    }
}
