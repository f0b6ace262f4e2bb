namespace ShardStore.Balancer;

/// <summary>The <see cref="ShardCosts"/> of one resource in each span, for the shards whose mix or size is expected to
/// change.</summary>
internal sealed class CostOutlook
{
    private readonly ShardCosts _costs;
    private readonly ShardLoad[] _shards;
    private readonly bool _isFilled;
    private readonly double _addedScale;
    private readonly double _horizonSeconds;
    private readonly int _spans;

    // For each shard, span by span: the leader's costs, the followers', and the relative spread of its size.
    private readonly double[]?[] _rows;

    /// <param name="costs">Already scaled to what the nodes measure.</param>
    /// <param name="shards">In the same order.</param>
    /// <param name="grid">The spans.</param>
    /// <param name="isFilled">Whether sizes count, or else mixes.</param>
    /// <param name="addedScale">Scales what a shard takes beyond its present cost. The present scale also covers fixed
    /// overhead, which larger requests do not multiply.</param>
    public CostOutlook(ShardCosts costs, ShardLoad[] shards, DemandGrid grid, bool isFilled, double addedScale)
    {
        (_costs, _shards, _isFilled, _addedScale) = (costs, shards, isFilled, addedScale);
        (_spans, _rows) = (grid.Times.Count, new double[]?[shards.Length]);
        _horizonSeconds = grid.Times.End(_spans - 1);
        var changing = new List<int>();
        for (var shard = 0; shard < shards.Length; shard++)
        {
            if (!(isFilled ? shards[shard].MayResize() : shards[shard].Levels.HasMix))
                continue;
            changing.Add(shard);
            _rows[shard] = RowOf(shard, grid);
        }
        Changing = changing;
    }

    public IReadOnlyList<int> Changing { get; }

    public bool Changes(int shard) => shard >= 0 && _rows[shard] is not null;

    /// <summary>The shard must be one that changes.</summary>
    public double Of(int shard, ReplicaRole role, int span) =>
        role == ReplicaRole.None ? 0 : _rows[shard]![role == ReplicaRole.Leader ? span : _spans + span];

    /// <summary>The standard deviation of a changing shard's size in each span, as a fraction of its cost.</summary>
    public ReadOnlySpan<double> SizeSpread(int shard) => _rows[shard].AsSpan(2 * _spans);

    /// <summary>The costs at any time from now, also beyond the horizon.</summary>
    public (double Leader, double Follower) In(int shard, double seconds) => _isFilled
        ? At(shard, _shards[shard].SizeIn(seconds, _horizonSeconds))
        : At(shard, _shards[shard].Levels.MixIn(seconds, _shards[shard].Mix));

    /// <summary>For a resource that data fills.</summary>
    public (double Leader, double Follower) At(int shard, double sizeBytes)
    {
        var cost = Scaled(_shards[shard].SizeBytes, sizeBytes);
        return (cost, cost);
    }

    /// <summary>For a resource that requests use.</summary>
    public (double Leader, double Follower) At(int shard, RequestMix mix)
    {
        var (now, then) = (_costs.Unscaled(_shards[shard]), _costs.Unscaled(_shards[shard].With(mix)));
        return (Scaled(now.Leader, then.Leader), Scaled(now.Follower, then.Follower));
    }

    private double Scaled(double now, double then) =>
        (_costs.Factor * Math.Min(now, then)) + (_addedScale * Math.Max(0, then - now));

    private double[] RowOf(int shard, DemandGrid grid)
    {
        var row = new double[3 * _spans];
        (row[0], row[_spans]) = (_costs.Of(shard, ReplicaRole.Leader), _costs.Of(shard, ReplicaRole.Follower));
        for (var span = 1; span < _spans; span++)
        {
            var seconds = _isFilled ? grid.Times.End(span) : grid.Seconds[span];
            (row[span], row[_spans + span]) = In(shard, seconds);
            if (_isFilled && row[span] > 0)
                row[(2 * _spans) + span] = _addedScale * _shards[shard].Levels.SizeSpreadIn(seconds) / row[span];
        }
        return row;
    }
}
