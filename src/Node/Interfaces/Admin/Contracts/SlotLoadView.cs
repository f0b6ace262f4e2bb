namespace ShardStore.Node.Interfaces.Admin.Contracts;

/// <summary>GET /api/v1/slots: the requests per second of ranges of slots, measured and forecast.</summary>
public sealed record SlotLoadView
{
    public required long StartUnixMs { get; init; }
    public required int StepSeconds { get; init; }
    public required long ForecastStartUnixMs { get; init; }
    public required double ForecastStepSeconds { get; init; }
    public required IReadOnlyList<SlotRangeView> Ranges { get; init; }
}

/// <param name="FirstSlot">Included.</param>
/// <param name="LastSlot">Included.</param>
/// <param name="Values">One for each step. Null if it was not measured.</param>
/// <param name="Forecast">The median for each step, with the peak of any announced event in it.</param>
public sealed record SlotRangeView(
    int FirstSlot, int LastSlot, IReadOnlyList<double?> Values, IReadOnlyList<double> Forecast);
