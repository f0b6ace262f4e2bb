namespace ShardStore.Balancer;

/// <summary>The factor by which windows and events multiply a load, to the second. A forecast has only its mean over
/// each step, which would flatten a short event and hide when it begins. Times are in seconds from the start of the
/// forecast's first step.</summary>
public sealed class AnnouncedUsage
{
    /// <summary>A smaller change is unlikely to be the cause of an overload.</summary>
    private const double RiseMin = 1.1;

    /// <summary>The default horizon, which short steps do not reach.</summary>
    private const double SecondsMin = 3600;

    /// <summary>A factor is read this long after its edge, which rounding may have shifted.</summary>
    private const double AfterEdgeSeconds = 0.01;

    private readonly double[] _edges;

    // Before the first edge, and after each.
    private readonly double[] _factors;
    private readonly double[] _ofSteps;

    private AnnouncedUsage(double[] edges, double[] factors, double[] ofSteps) =>
        (_edges, _factors, _ofSteps) = (edges, factors, ofSteps);

    /// <summary>Returns null if nothing begins or ends.</summary>
    /// <param name="usage">Its growth is left out.</param>
    /// <param name="cameTrue">The exponent of each part's factor.</param>
    /// <param name="startUnixSeconds">Of the first step.</param>
    /// <param name="stepSeconds">Of the forecast.</param>
    /// <param name="ofSteps">The factor that each step of the forecast contains.</param>
    internal static AnnouncedUsage? Of(
        KnownUsage usage, double[] cameTrue, double startUnixSeconds, double stepSeconds, double[] ofSteps)
    {
        // The planner's horizon can be longer than a forecast, whose last step then lasts.
        var from = startUnixSeconds - stepSeconds;
        var to = startUnixSeconds + Math.Max(SecondsMin, 2 * ofSteps.Length * stepSeconds);
        UsageSpan[][] parts = [.. usage.Parts.Select(part => part.Between(from, to).ToArray())];
        double[] edges = [.. parts.SelectMany(spans => spans).SelectMany(span => new double[] { span.Start, span.End })
            .Where(at => at > from && at < to).Distinct().Order()];
        return edges.Length == 0 ? null : new AnnouncedUsage(
            Array.ConvertAll(edges, at => at - startUnixSeconds), [.. edges.Prepend(from).Select(FactorAt)], ofSteps);

        double FactorAt(double at) => Math.Exp(parts.Select((spans, part) => cameTrue[part] * Math.Log(
            1 + spans.Where(span => span.Start <= at && at < span.End).Sum(span => span.Factor - 1))).Sum());
    }

    /// <summary>Multiplies a forecast by a factor that changes only at the given times.</summary>
    internal static QuantileForecast Multiply(
        QuantileForecast forecast, IEnumerable<double> edges, Func<double, double> factorAt)
    {
        var own = forecast.Announced;
        double[] all = [.. edges.Concat(own?._edges ?? []).Distinct().Order()];
        double[] moments = [.. all.Prepend(all[0] - 1).Select(at => at + AfterEdgeSeconds)];
        var added = new AnnouncedUsage(all, Array.ConvertAll(moments, at => factorAt(at)), []);
        double[] means = [.. Enumerable.Range(0, forecast.Steps)
            .Select(step => added.Mean(step * forecast.StepSeconds, (step + 1) * forecast.StepSeconds))];
        return forecast with
        {
            Values = [.. forecast.Values.Select((value, at) => value * means[at / forecast.Levels.Length])],
            Announced = new AnnouncedUsage(
                all, [.. moments.Zip(added._factors, (at, factor) => factor * (own?.At(at) ?? 1))],
                [.. means.Select((mean, step) => mean * (own?.OfStep(step) ?? 1))]),
        };
    }

    /// <summary>The times at which the factor changes, in ascending order.</summary>
    internal IReadOnlyList<double> Edges => _edges;

    internal double At(double seconds) => _factors[PieceAt(seconds)];

    /// <summary>The factor that the forecast contains in a step, counted from 0.</summary>
    internal double OfStep(int step) => _ofSteps[step];

    internal double Mean(double from, double to)
    {
        var (sum, at, piece) = (0.0, from, PieceAt(from));
        for (; piece < _edges.Length && _edges[piece] < to; at = _edges[piece++])
            sum += _factors[piece] * (_edges[piece] - at);
        return (sum + (_factors[piece] * (to - at))) / (to - from);
    }

    internal double Max(double from, double to)
    {
        var piece = PieceAt(from);
        var max = _factors[piece];
        while (piece < _edges.Length && _edges[piece] < to)
            max = Math.Max(max, _factors[++piece]);
        return max;
    }

    /// <summary>Returns infinity if the load does not rise in that time.</summary>
    internal double FirstRise(double from, double to)
    {
        for (var piece = PieceAt(from); piece < _edges.Length && _edges[piece] < to; piece++)
        {
            if (_factors[piece + 1] > RiseMin * _factors[piece])
                return _edges[piece];
        }
        return double.PositiveInfinity;
    }

    private int PieceAt(double at) => Array.BinarySearch(_edges, at) is var found && found >= 0 ? found + 1 : ~found;
}
