namespace ShardStore.Node.Control.Scrubbing;

/// <summary>What the scrub has done since the node started.</summary>
public readonly record struct ScrubFigures
{
    public long BytesRead { get; init; }

    /// <summary>Passes over all that lies at rest.</summary>
    public long Passes { get; init; }

    /// <summary>Since the last whole pass ended, or since the start when none has. Unit: ms.</summary>
    public long PassAgeMs { get; init; }

    /// <summary>Stores and log segments found damaged, by whoever read them.</summary>
    public long Found { get; init; }

    /// <summary>Of those, replaced or given up with all that was live in them saved.</summary>
    public long Repaired { get; init; }

    /// <summary>Damaged now.</summary>
    public int Open { get; init; }

    /// <summary>Of several loops of one node; the passes are counted by one of them.</summary>
    public static ScrubFigures operator +(ScrubFigures one, ScrubFigures other) => new()
    {
        BytesRead = one.BytesRead + other.BytesRead,
        Passes = one.Passes + other.Passes,
        PassAgeMs = one.PassAgeMs + other.PassAgeMs,
        Found = one.Found + other.Found,
        Repaired = one.Repaired + other.Repaired,
        Open = one.Open + other.Open,
    };
}
