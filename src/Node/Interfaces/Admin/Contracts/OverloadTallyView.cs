namespace ShardStore.Node.Interfaces.Admin.Contracts;

/// <summary>Overloads of nodes, and forecasts of them, that are over. A node is overloaded when its CPU was over the
/// policy's threshold for a minute on average, or for a forecast step where that is shorter.</summary>
public sealed record OverloadTallyView
{
    /// <summary>When the count began.</summary>
    public required long SinceUnixMs { get; init; }

    /// <summary>Forecast; load was moved off the node, and none came.</summary>
    public required int Avoided { get; init; }

    /// <summary>Forecast before its first minute, and came all the same.</summary>
    public required int Foreseen { get; init; }

    /// <summary>Came, and was not forecast before its first minute.</summary>
    public required int Missed { get; init; }

    /// <summary>Forecast; nothing was moved off the node, and none came.</summary>
    public required int InVain { get; init; }

    /// <summary>The same for people.</summary>
    public required string Sentence { get; init; }
}
