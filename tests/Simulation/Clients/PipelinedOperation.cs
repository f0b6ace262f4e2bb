namespace ShardStore.Simulation.Clients;

/// <summary>A key with one of its values. Each value is written only once, and null precedes the first write.</summary>
public readonly record struct KeyValue(string Key, string? Value)
{
    public override string ToString() => $"{Key}={Value ?? "nil"}";
}

/// <summary>An atomic step of a pipeline: it reads some keys of one hash tag, and then writes some.</summary>
public sealed class PipelinedOperation(string description)
{
    public List<KeyValue> Reads { get; init; } = [];
    public List<KeyValue> Writes { get; init; } = [];

    /// <summary>The earlier operations of its connection that must take effect before it.</summary>
    public List<PipelinedOperation> After { get; init; } = [];

    public long CalledAt { get; init; }

    /// <summary>Stays in the far future if the outcome is unknown.</summary>
    public long ReturnedAt { get; set; } = long.MaxValue;

    public bool IsKnown => ReturnedAt != long.MaxValue;

    public override string ToString() => $"[{CalledAt}..{(IsKnown ? ReturnedAt : "?")}] {description}"
        + (Reads.Count > 0 ? " read " + string.Join(' ', Reads) : "")
        + (Writes.Count > 0 ? " wrote " + string.Join(' ', Writes) : "");
}
