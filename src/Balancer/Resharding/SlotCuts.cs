using System.Collections.Immutable;

namespace ShardStore.Balancer;

/// <summary>Chooses where to cut a shard.</summary>
public static class SlotCuts
{
    /// <summary>The allowed cuts that divide the load most evenly, as the first slots of the second and later pieces.
    /// There are fewer cuts, or none, if the range or the crossed boundaries do not allow that many pieces.</summary>
    public static ImmutableArray<int> Choose(ShardLayout layout, int pieces)
    {
        ArgumentNullException.ThrowIfNull(layout);
        return Choose(layout, new SlotShares(layout), pieces);
    }

    internal static ImmutableArray<int> Choose(ShardLayout layout, SlotShares shares, int pieces)
    {
        var bounds = Boundaries(layout);
        var last = bounds.Count - 1;
        pieces = Math.Min(pieces, last);
        if (pieces < 2)
            return [];
        // A customer that is quiet now counts with its peak, so that a cut separates it from the others.
        var peaks = shares.IsKnown && !layout.SlotPeaks.IsEmpty
            ? new SlotShares(layout with { SlotLoads = layout.SlotPeaks })
            : shares;
        // By dynamic programming: the least cost of dividing the slots before each boundary into one more piece.
        var costs = bounds.ConvertAll(bound => Cost(Share(0, bound))).ToArray();
        var starts = new int[pieces][];
        for (var piece = 1; piece < pieces; piece++)
        {
            var (before, start) = (costs, starts[piece] = new int[last + 1]);
            costs = new double[last + 1];
            Fill(piece == pieces - 1 ? last : piece + 1, last, piece, last - 1);

            // The cost is convex, so the best start of the last piece never falls as its end rises.
            void Fill(int firstEnd, int lastEnd, int firstStart, int lastStart)
            {
                if (firstEnd > lastEnd)
                    return;
                var end = (firstEnd + lastEnd) / 2;
                costs[end] = double.PositiveInfinity;
                for (var at = firstStart; at <= Math.Min(lastStart, end - 1); at++)
                {
                    var cost = before[at] + Cost(Share(bounds[at], bounds[end]));
                    if (cost < costs[end])
                        (costs[end], start[end]) = (cost, at);
                }
                Fill(firstEnd, end - 1, firstStart, start[end]);
                Fill(end + 1, lastEnd, start[end], lastStart);
            }
        }
        var cuts = new int[pieces - 1];
        for (int piece = pieces - 1, end = last; piece > 0; piece--)
        {
            end = starts[piece][end];
            cuts[piece - 1] = layout.FirstSlot + bounds[end];
        }
        return [.. cuts];

        double Share(int start, int end) => (shares.Of(start, end) + peaks.Of(start, end)) / 2;
    }

    /// <summary>With so high a power the busiest piece counts most, which isolates a hot slot.</summary>
    private static double Cost(double share)
    {
        var fourth = share * share * share * share;
        return fourth * fourth;
    }

    /// <summary>Both ends of the range and every allowed cut between them, counted from the first slot.</summary>
    private static List<int> Boundaries(ShardLayout layout)
    {
        var crossed = layout.CrossedCuts.AsSpan();
        List<int> bounds = [0];
        for (var slot = 1; slot <= layout.Slots; slot++)
        {
            if (slot == layout.Slots || slot >= crossed.Length || !crossed[slot])
                bounds.Add(slot);
        }
        return bounds;
    }
}
