using System.Numerics.Tensors;

namespace ShardStore.Balancer;

/// <summary>The CPU that nodes spend on their own clients; see <see cref="EntryLoad"/>. Units: CPU seconds.</summary>
internal sealed class EntryCosts
{
    private readonly NodeLoad[] _nodes;
    private readonly EntryGrid _rates;
    private readonly double[] _perRequest;
    private readonly double[] _shares;
    private readonly double[] _perOp;

    public EntryCosts(PlanState state, CostModel model)
    {
        (_nodes, _rates) = (state.Nodes, state.Entries);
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
    public double SavedByLeading(int node, int shard) => _shares[node] * _perOp[shard];

    public void Scale(double factor)
    {
        TensorPrimitives.Multiply(_perRequest, factor, _perRequest);
        TensorPrimitives.Multiply(_perOp, factor, _perOp);
    }
}
