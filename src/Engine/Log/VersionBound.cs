namespace ShardStore.Engine;

/// <summary>No key had a higher version than this at that time.</summary>
public readonly record struct VersionBound(ulong Version, long AtMs)
{
    /// <summary>A floor may use half of the 56 bits of a version, which leaves the other half for later
    /// writes.</summary>
    public const ulong FloorMax = 1UL << 55;

    /// <summary>Assumes that no shard commits more than 8,000 entries per second on average.</summary>
    private const ulong GrowthPerMs = 8 * ShardStateMachine.CommandsPerEntryMax;

    /// <summary>Covers bursts and clocks that differ.</summary>
    private const long MarginMs = 3_600_000;

    /// <summary>Keeps a clock that is far off from using up all versions.</summary>
    private const long AgeMsMax = 365 * 86_400_000L;

    public VersionBound Join(VersionBound other) => new(Math.Max(Version, other.Version), Math.Max(AtMs, other.AtMs));

    /// <summary>A version above all that can have been assigned by now, including those of writes that were
    /// lost.</summary>
    public ulong FloorAt(long nowMs) =>
        Version + (GrowthPerMs * (ulong)(Math.Clamp(nowMs - AtMs, 0, AgeMsMax) + MarginMs));
}
