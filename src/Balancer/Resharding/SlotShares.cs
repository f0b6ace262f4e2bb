namespace ShardStore.Balancer;

/// <summary>The share of a shard's requests that each range of its slots receives. Slots are counted from the shard's
/// first one.</summary>
internal sealed class SlotShares
{
    /// <summary>This part of the load is assumed to be even, so that idle slots are divided by their number.</summary>
    private const double EvenPart = 1e-4;

    private readonly double[] _before;

    public SlotShares(ShardLayout layout)
    {
        var slots = Math.Max(1, layout.Slots);
        var loads = layout.SlotLoads.AsSpan();
        _before = new double[slots + 1];
        for (var slot = 0; slot < slots; slot++)
        {
            var load = slot < loads.Length && float.IsFinite(loads[slot]) ? Math.Max(0, loads[slot]) : 0;
            _before[slot + 1] = _before[slot] + load;
            if (load > Of(Hottest, Hottest + 1))
                Hottest = slot;
        }
        IsKnown = _before[slots] > 0;
        var (scale, even) = IsKnown ? ((1 - EvenPart) / _before[slots], EvenPart) : (0, 1);
        for (var slot = 1; slot <= slots; slot++)
            _before[slot] = (scale * _before[slot]) + (even * slot / slots);
    }

    /// <summary>False if the load is only assumed to be even.</summary>
    public bool IsKnown { get; }

    public int Hottest { get; }

    public double HottestShare => Of(Hottest, Hottest + 1);

    /// <summary>The share of the slots from <paramref name="start"/> up to, but not including, the end.</summary>
    public double Of(int start, int end) => _before[end] - _before[start];
}
