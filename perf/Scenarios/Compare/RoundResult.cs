namespace ShardStore.Scenarios.Compare;

/// <summary>Both runs of one round.</summary>
/// <param name="Number">From 1.</param>
/// <param name="Plan">What was replayed, in words.</param>
/// <param name="First">Which of the modes ran first.</param>
internal sealed record RoundResult(
    int Number, string Plan, string First, RunFigures Reactive, RunFigures Predictive)
{
    /// <summary>So much more CPU the same requests may take in the reactive run: beyond that the machine was slower
    /// then. The other way nothing is forgiven: it speaks against predictive, whose own work may be the reason.
    /// </summary>
    private const double CoresRatioMax = 1.12;

    /// <summary>A generator that is later than this has made another load than it says. Unit: ms.</summary>
    private const double LagMsMax = 50;

    /// <summary>Of the node-seconds over the threshold that may hide where nothing was told.</summary>
    private const int SilentSMax = 6;

    /// <summary>Why nothing follows from the round; empty when something does.</summary>
    public IReadOnlyList<string> Problems => [.. ProblemsOf(Reactive, Predictive)];

    public bool IsComparable => Problems.Count == 0;

    private static IEnumerable<string> ProblemsOf(RunFigures reactive, RunFigures predictive)
    {
        if ((reactive.Requests, reactive.Fingerprint) != (predictive.Requests, predictive.Fingerprint))
            yield return "the runs were not asked the same";
        if (reactive.NodeCores > CoresRatioMax * predictive.NodeCores)
        {
            yield return FormattableString.Invariant(
                $"the machine was slower in the reactive run: the same requests took {reactive.NodeCores:0.00} cores ")
                + FormattableString.Invariant($"instead of {predictive.NodeCores:0.00}");
        }
        foreach (var run in new[] { reactive, predictive })
        {
            if (run.LagMsP99 > LagMsMax)
            {
                yield return FormattableString.Invariant(
                    $"the generator was late in the {run.Mode} run: p99 {run.LagMsP99:0} ms");
            }
            if (run.SilentS > SilentSMax)
                yield return $"nothing is known of {run.SilentS} node-seconds of the {run.Mode} run";
        }
    }
}
