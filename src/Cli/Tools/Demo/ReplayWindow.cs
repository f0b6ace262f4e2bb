namespace ShardStore.Cli.Tools.Demo;

/// <summary>
/// Which part of a trace is replayed: where demand rises most, from the median of the first third of the window to
/// that of the last, so that one noisy point decides nothing. Only the newer part of the trace is looked at: what is
/// older is the history that a forecast learns from. Who balances better plays no part in the choice.
/// </summary>
internal readonly record struct ReplayWindow(int First, int Steps, double Rise)
{
    /// <summary>Share of the trace that is only ever history.</summary>
    private const double HistoryShare = 0.6;

    /// <summary>Null when the trace is too short for a window with <paramref name="before"/> points ahead of it.
    /// </summary>
    public static ReplayWindow? Find(ReadOnlySpan<double> demand, int steps, int before)
    {
        ReplayWindow? best = null;
        for (var first = Earliest(demand.Length, before); first + steps <= demand.Length; first++)
        {
            var window = At(demand, first, steps);
            if (best is null || window.Rise > best.Value.Rise)
                best = window;
        }
        return best;
    }

    /// <summary>The first point at which a window may begin.</summary>
    public static int Earliest(int points, int before) => Math.Max(before, (int)(points * HistoryShare));

    public static ReplayWindow At(ReadOnlySpan<double> demand, int first, int steps)
    {
        var third = Math.Max(1, steps / 3);
        var window = demand.Slice(first, steps);
        return new ReplayWindow(first, steps, Median(window[^third..]) - Median(window[..third]));
    }

    private static double Median(ReadOnlySpan<double> values)
    {
        var sorted = values.ToArray();
        Array.Sort(sorted);
        return (sorted[(sorted.Length - 1) / 2] + sorted[sorted.Length / 2]) / 2;
    }
}
