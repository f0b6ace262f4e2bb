namespace ShardStore.Balancer;

/// <summary>The time that a round looks at, in spans. Span 0 is now and has no length, span 1 ends with the next
/// decision. They double until the first step of the forecasts is over, and are whole steps from there on.</summary>
internal sealed class PlanTimes
{
    /// <summary>Forecasts with more steps within the horizon are read in longer ones.</summary>
    private const int StepsMax = 30;

    private readonly double[] _ends;

    public PlanTimes(double decisionSeconds, double stepSeconds, double horizonSeconds)
    {
        StepSeconds = Math.Max(stepSeconds, horizonSeconds / StepsMax);
        var ends = new List<double> { 0 };
        for (var end = decisionSeconds; end < 0.75 * StepSeconds; end *= 2)
            ends.Add(end);
        FirstStep = ends.Count;
        for (var step = 1; step <= Math.Max(1, Math.Ceiling((horizonSeconds / StepSeconds) - 1e-9)); step++)
            ends.Add(step * StepSeconds);
        _ends = [.. ends];
    }

    public int Count => _ends.Length;

    public double StepSeconds { get; }

    /// <summary>The span that ends the first step.</summary>
    public int FirstStep { get; }

    /// <summary>Unit: seconds from now.</summary>
    public double End(int span) => _ends[span];

    public double Seconds(int span) => span == 0 ? 0 : _ends[span] - _ends[span - 1];

    public double Middle(int span) => _ends[span] - (0.5 * Seconds(span));

    /// <summary>The first span of which at least half is left after so many seconds; the last one holds for all that
    /// follows.</summary>
    public int After(double seconds)
    {
        var span = 1;
        while (span < Count - 1 && Middle(span) < seconds)
            span++;
        return span;
    }
}
