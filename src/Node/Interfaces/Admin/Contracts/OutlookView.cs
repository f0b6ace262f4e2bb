namespace ShardStore.Node.Interfaces.Admin.Contracts;

/// <summary>What lies ahead of the cluster's nodes, in one sentence for people and in figures: those of GET
/// /api/v1/forecasts/nodes.</summary>
public sealed record OutlookView
{
    /// <summary>Which node will be short of what, when, how sure that is, and what is being done about it.</summary>
    public required string Sentence { get; init; }

    /// <summary>short: a node is so now; expected: one will be; clear: none will be; unknown: nobody can tell yet.
    /// </summary>
    public required string State { get; init; }

    /// <summary>The node that the sentence is about, and what it is short of: cpu, memory, disk, maxMemory,
    /// diskWrites, diskReads or network; null: none.</summary>
    public string? Node { get; init; }
    public string? Resource { get; init; }

    /// <summary>When it is expected to be; null: it is so now, or none is.</summary>
    public long? FromUnixMs { get; init; }

    /// <summary>Of that, 0–1; null where it was measured, or none is.</summary>
    public double? Probability { get; init; }
}
