namespace ShardStore.Balancer;

/// <summary>The load or the size of each shard, and how evenly it will be spread.</summary>
/// <param name="shards">In any order.</param>
/// <param name="isUniform">All slots weigh about the same. A few splits then give equal pieces, which evening out
/// spreads by their number alone, so any of them may meet on a node. With a skewed load, equal pieces would take very
/// many splits, and it is enough that moves can relieve every node.</param>
internal sealed class ShardWeights(IEnumerable<(double Weight, bool IsDivisible)> shards, bool isUniform)
{
    private readonly (double Weight, bool IsDivisible)[] _shards = [.. shards];

    public int Count => _shards.Length;
    public double Total => Weights.Sum();
    public double LargestDivisible => _shards.Max(shard => shard.IsDivisible ? shard.Weight : 0);

    private IEnumerable<double> Weights => _shards.Select(shard => shard.Weight);

    public double ShareOf(int shard) => _shards[shard].Weight / Total;

    public int PiecesOf(int shard, double piece) =>
        _shards[shard].IsDivisible ? Math.Max(1, (int)Math.Round(_shards[shard].Weight / piece)) : 1;

    public ShardWeights CutTo(double piece) => new(
        from shard in Enumerable.Range(0, Count)
        let pieces = PiecesOf(shard, piece)
        from each in Enumerable.Repeat((_shards[shard].Weight / pieces, false), pieces)
        select each,
        isUniform);

    public double MostOnOneNode(int nodes, int copies) => isUniform
        ? Weights.OrderDescending().Take(((Count * copies) + nodes - 1) / nodes).Sum()
        : MostWhenPacked(nodes, copies);

    /// <summary>How far a node is from its fair share, as a part of that share. Of a skewed load, only the fullest node
    /// counts, or one that would get nothing.</summary>
    public double Unevenness(int nodes, int copies)
    {
        var fair = Total * copies / nodes;
        var least = isUniform || Count * copies < nodes ? Weights.Order().Take(Count * copies / nodes).Sum() : fair;
        return fair > 0 ? Math.Max(MostOnOneNode(nodes, copies) - fair, fair - least) / fair : 0;
    }

    /// <summary>Places the largest shards first, each on the emptiest nodes.</summary>
    private double MostWhenPacked(int nodes, int copies)
    {
        var totals = new PriorityQueue<double, double>(Enumerable.Repeat((0.0, 0.0), nodes));
        foreach (var weight in Weights.OrderDescending())
        {
            var emptiest = Enumerable.Range(0, copies).Select(_ => totals.Dequeue() + weight).ToList();
            emptiest.ForEach(total => totals.Enqueue(total, total));
        }
        return totals.UnorderedItems.Max(node => node.Element);
    }
}
