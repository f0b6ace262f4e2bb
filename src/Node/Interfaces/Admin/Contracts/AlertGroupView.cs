namespace ShardStore.Node.Interfaces.Admin.Contracts;

/// <summary>The alerts that have one cause, and what to do about it.</summary>
public sealed record AlertGroupView
{
    /// <summary>The kind of the alert that describes the cause best. It names an entry of the runbook.</summary>
    public required string Kind { get; init; }

    /// <summary>One of warning, error and critical.</summary>
    public required string Severity { get; init; }

    /// <summary>What is wrong, in one sentence.</summary>
    public required string Summary { get; init; }

    /// <summary>The consequences, or the texts of the first few alerts.</summary>
    public required IReadOnlyList<string> Details { get; init; }

    /// <summary>What an operator should do first. Commands are enclosed in backticks.</summary>
    public required string Action { get; init; }

    /// <summary>The number of alerts in the group. It is 0 in the first seconds of an outage.</summary>
    public required int AlertCount { get; init; }

    /// <summary>When the oldest of these alerts started to fire.</summary>
    public required long SinceUnixMs { get; init; }
}
