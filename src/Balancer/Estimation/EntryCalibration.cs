namespace ShardStore.Balancer;

/// <summary>Learns what the <see cref="EntryLoad"/> of one node costs. The cost model gives the present price of a
/// request. A busy node batches, however, so that price overstates a peak. The CPU that the node has used at each rate
/// is therefore remembered until the rate returns, which is usually on the next day.</summary>
internal sealed class EntryCalibration
{
    private const int BinsPerDoubling = 2;
    private const int BinSamplesMin = 4;
    private const int BinSamplesMax = 60;

    // Keyed by work at fixed prices, so that a bin stays valid when a move changes what has to be forwarded.
    private readonly SortedDictionary<int, (int Samples, double Work, double Cores)> _bins = [];
    private FadingSum _coresPerRequest;
    private FadingSum _workPerRequest;

    public double CoresPerRequest => _coresPerRequest.Ratio ?? 0;

    /// <summary>The entry rate must be positive.</summary>
    public void AddPrice(EntryLoad entry, CostModel costs)
    {
        _coresPerRequest.Add(costs.EntryCores(entry), entry.RequestsPerSecond);
        _workPerRequest.Add(CostModel.Prior.EntryCores(entry), entry.RequestsPerSecond);
    }

    /// <param name="entry">The work of one second.</param>
    /// <param name="cores">What the node has used in that second beside its shards.</param>
    public void AddUse(EntryLoad entry, double cores)
    {
        if (CostModel.Prior.EntryCores(entry) is not (> 0 and var work))
            return;
        var key = (int)Math.Floor(BinsPerDoubling * Math.Log2(work));
        var bin = _bins.GetValueOrDefault(key);
        var samples = Math.Min(bin.Samples + 1, BinSamplesMax);
        var weight = 1.0 / samples;
        _bins[key] = (samples, double.Lerp(bin.Work, work, weight), double.Lerp(bin.Cores, cores, weight));
    }

    /// <param name="entry">As it was measured.</param>
    /// <param name="scale">Keeps the prices within what the nodes use.</param>
    public EntryLoad Refine(EntryLoad entry, double scale) => entry with
    {
        CoresPerRequest = scale * CoresPerRequest,
        Curve = _workPerRequest.Ratio is not (> 0 and var work) ? null : new EntryCurve(
            [.. _bins.Values.Where(bin => bin.Samples >= BinSamplesMin).Select(bin => (bin.Work / work, bin.Cores))]),
    };
}
