using System.Collections.Immutable;

namespace ShardStore.Balancer;

/// <summary>One way to cut a shard, and the shards that would result.</summary>
/// <param name="Cuts">The first slots of the second and later pieces.</param>
/// <param name="Shares">Each piece's share of the requests.</param>
internal sealed record ShardPieces(ImmutableArray<int> Cuts, double[] Shares)
{
    public static ShardPieces Of(ShardLayout layout, SlotShares shares, int pieces)
    {
        var cuts = SlotCuts.Choose(layout, shares, pieces);
        int[] bounds = [0, .. cuts.Select(cut => cut - layout.FirstSlot), Math.Max(1, layout.Slots)];
        return new ShardPieces(cuts, [.. bounds.Zip(bounds.Skip(1), shares.Of)]);
    }

    /// <summary>Cuts for dividing data. Keys are hashed, so bytes are assumed to be even over the slots.</summary>
    public static ShardPieces OfBytes(ShardLayout layout, int pieces) =>
        Of(layout, new SlotShares(layout with { SlotLoads = [] }), pieces);

    /// <summary>The first of these pieces. The last one keeps the rest together, for a later split.</summary>
    public ShardPieces AtMost(int count) => Shares.Length <= count
        ? this
        : new ShardPieces(Cuts[..(count - 1)], [.. Shares[..(count - 1)], Shares[(count - 1)..].Sum()]);

    public static QuantileForecast Scale(QuantileForecast forecast, double share) =>
        forecast with { Values = Array.ConvertAll(forecast.Values, value => share * value) };

    /// <summary>The children on the parent's nodes, with consecutive ids.</summary>
    public IEnumerable<ShardLoad> Children(ShardLoad parent, int firstId)
    {
        var layout = parent.Layout!;
        int[] bounds = [layout.FirstSlot, .. Cuts, layout.LastSlot + 1];
        return Shares.Select((share, i) =>
        {
            var bytesShare = (double)(bounds[i + 1] - bounds[i]) / layout.Slots;
            var (reads, writes, bytes) = parent.Demand;
            return parent with
            {
                Id = new ShardId(firstId + i),
                Layout = null,
                SizeBytes = (long)(bytesShare * parent.SizeBytes),
                GrowthBytesPerSecond = bytesShare * parent.GrowthBytesPerSecond,
                DeclaredGrowthBytesPerSecond = bytesShare * parent.DeclaredGrowthBytesPerSecond,
                Levels = parent.Levels with { SizeShare = bytesShare * parent.Levels.SizeShare },
                Demand = new ShardDemand(share * reads, share * writes, share * bytes),
                LatelyOpsPerSecond = share * parent.LatelyOpsPerSecond,
                AttributedCpuCores = share * parent.AttributedCpuCores,
                WrittenBytesPerSecond = share * parent.WrittenBytesPerSecond,
                Drift = new DemandDrift(share * parent.Drift.SinceLast, share * parent.Drift.SinceMean),
                Forecast = parent.Forecast is { } forecast ? Scale(forecast, share) : null,
            };
        });
    }
}
