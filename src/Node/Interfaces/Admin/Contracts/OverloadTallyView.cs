namespace ShardStore.Node.Interfaces.Admin.Contracts;

/// <summary>Overloads of nodes, and forecasts of them, that are over. A node is overloaded when its CPU is over the
/// policy's threshold for 30 s, or for half a forecast step where that is shorter.</summary>
public sealed record OverloadTallyView
{
    /// <summary>When the count began.</summary>
    public required long SinceUnixMs { get; init; }

    /// <summary>Would have occurred without the balancer's moves, and did not.</summary>
    public required int Avoided { get; init; }

    /// <summary>Forecast, and occurred anyway.</summary>
    public required int Foreseen { get; init; }

    /// <summary>Occurred without having been forecast.</summary>
    public required int Missed { get; init; }

    /// <summary>Forecast, and would not have occurred even without moves.</summary>
    public required int InVain { get; init; }

    /// <summary>The same for people.</summary>
    public required string Sentence { get; init; }
}
