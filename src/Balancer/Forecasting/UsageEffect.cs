namespace ShardStore.Balancer.Forecasting;

/// <summary>Puts what profiles say into the forecast of a load without it.</summary>
/// <param name="usage">What they say.</param>
/// <param name="cameTrue">The exponent of each part's factor, and last that of the growth.</param>
/// <param name="origin">The grid position from which growth counts.</param>
internal sealed class UsageEffect(KnownUsage usage, double[] cameTrue, double origin)
{
    /// <summary>Also returns the parts, without those that do nothing in any step.</summary>
    /// <param name="forecast">Of the load without the usage.</param>
    /// <param name="first">The grid position of its first step.</param>
    public (QuantileForecast Forecast, IReadOnlyList<ForecastPart> Parts) Apply(QuantileForecast forecast, double first)
    {
        var (stepSeconds, count) = (forecast.StepSeconds, usage.Parts.Count);
        var traces = new UsageTraces(usage, stepSeconds, origin, first, forecast.Steps);
        var width = forecast.Levels.Length;
        var values = new double[forecast.Values.Length];
        for (var i = 0; i < values.Length; i++)
        {
            var value = forecast.Values[i] * Math.Exp(traces.Total(cameTrue, i / width));
            values[i] = Math.Clamp(value, double.MinValue, double.MaxValue);
        }

        var parts = new List<ForecastPart>();
        for (var part = 0; part < count; part++)
            AddPart(parts, usage.Parts[part].Kind, usage.Parts[part].Name, part, traces.Row(part));
        var growth = new UsageTraces(usage, stepSeconds, first - 1, first, forecast.Steps);
        AddPart(parts, UsageKind.Growth, KnownUsage.GrowthName, count, growth.Row(count));

        double[] ofSteps = [.. Enumerable.Range(0, forecast.Steps)
            .Select(step => Math.Exp(traces.Total(cameTrue, step) - (cameTrue[count] * traces.Row(count)[step])))];
        var announced = AnnouncedUsage.Of(usage, cameTrue, first * stepSeconds, stepSeconds, ofSteps);
        return (forecast with { Values = values, Announced = announced }, parts);
    }

    private void AddPart(List<ForecastPart> parts, UsageKind kind, string name, int part, ReadOnlySpan<double> logs)
    {
        if (logs.ContainsAnyExcept(0))
        {
            parts.Add(new ForecastPart(
                kind, name, cameTrue[part], Array.ConvertAll(logs.ToArray(), log => Math.Exp(cameTrue[part] * log))));
        }
    }
}
