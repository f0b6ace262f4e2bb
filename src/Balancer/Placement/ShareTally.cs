namespace ShardStore.Balancer;

/// <summary>How much of one quantity (leaders, replicas or bytes) each node has, against its fair share. Unevenness is
/// the sum over the nodes of the squared distance from the share, divided by the share. A move that lowers this sum
/// cannot be followed by one that takes it back, which is why evening out comes to rest.</summary>
internal sealed class ShareTally
{
    private readonly double[] _amounts;
    private readonly double[] _movedAway;
    private readonly double[] _credits;
    private readonly double[] _shares;
    private readonly double[] _bands;

    /// <param name="amounts">By node. The caller keeps the array up to date as shards move.</param>
    /// <param name="movedAway">What was deliberately moved away from each node, less what was moved to it. It excuses
    /// a distance from the share, but never creates one.</param>
    /// <param name="weights">Shares are in proportion to these; 0 for a node that takes no part.</param>
    /// <param name="bandOf">From a share, the distance from it that costs nothing.</param>
    public ShareTally(double[] amounts, double[] movedAway, double[] weights, Func<double, double> bandOf)
    {
        var (total, weight) = (amounts.Where((_, node) => weights[node] > 0).Sum(), weights.Sum());
        _amounts = amounts;
        _shares = Array.ConvertAll(weights, own => own > 0 ? total * own / weight : 0);
        (_movedAway, _credits) = (movedAway, new double[amounts.Length]);
        UpdateCredits();
        _bands = Array.ConvertAll(_shares, share => bandOf(share));
        MeanShare = total / Math.Max(1, weights.Count(own => own > 0));
    }

    public double MeanShare { get; }

    /// <summary>Works out how much of each node's present distance is excused.</summary>
    public void UpdateCredits()
    {
        for (var node = 0; node < _credits.Length; node++)
        {
            var away = _movedAway[node];
            _credits[node] = Math.Clamp(_shares[node] - _amounts[node], Math.Min(0, away), Math.Max(0, away));
        }
    }

    public double Amount(int node) => _amounts[node];

    /// <summary>The amount with deliberate moves taken into account.</summary>
    public double Credited(int node) => _amounts[node] + _credits[node];

    public double Share(int node) => _shares[node];

    /// <summary>How far the node is above (positive) or below the band around its share.</summary>
    public double Excess(int node, double added = 0)
    {
        var distance = _amounts[node] + _credits[node] + added - _shares[node];
        return distance - Math.Clamp(distance, -_bands[node], _bands[node]);
    }

    /// <summary>By how much unevenness falls if the node's amount changes. It is scaled so that, among equal nodes,
    /// moving one unit between two that differ by n units gains n − 1 in all.</summary>
    public double Gain(int node, double added)
    {
        if (_shares[node] <= 0)
            return 0;
        var (before, after) = (Excess(node), Excess(node, added));
        return ((before * before) - (after * after)) * MeanShare / (2 * _shares[node]);
    }
}
