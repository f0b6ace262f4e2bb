using System.Collections.Immutable;

namespace ShardStore.Balancer;

/// <summary>A shard's range of slots, both ends included, and what is known about the load within it.</summary>
public sealed record ShardLayout(int FirstSlot, int LastSlot)
{
    /// <summary>Relative requests per slot, weighted towards the shard's peak hours. Index 0 is the first slot. If it
    /// is empty, the load is assumed to be even.</summary>
    public ImmutableArray<float> SlotLoads { get; init; } = [];

    /// <summary>The highest rate of each slot in the last days, whenever it occurred. It is empty if that is unknown.
    /// </summary>
    public ImmutableArray<float> SlotPeaks { get; init; } = [];

    /// <summary>Element i is true if a multi-key command recently crossed the boundary just before slot
    /// <see cref="FirstSlot"/> + i, which forbids an automatic cut there. If it is empty, none did.</summary>
    public ImmutableArray<bool> CrossedCuts { get; init; } = [];

    /// <summary>The number of the bootstrap shard whose range contains this one, or 0 if it spans several.</summary>
    public int Root { get; init; }

    /// <summary>Forecast seasons, normally days, since a split or merge created the shard. Null for a bootstrap shard.
    /// </summary>
    public double? AgeSeasons { get; init; }

    /// <summary>The same age in seconds.</summary>
    public double? AgeSeconds { get; init; }

    /// <summary>The highest step of the shard's whole history.</summary>
    public double PeakOpsPerSecond { get; init; }

    /// <summary>The most CPU that executing the shard's requests has taken in a step. Null if the step with the most
    /// requests has no such measurement, as in an imported history.</summary>
    public double? PeakExecutionCores { get; init; }

    /// <summary>The share of its parent's bytes that the shard was created with, or 0 if that is unknown.</summary>
    public double BytesShare { get; init; }

    /// <summary>For how long the shard's reads have been spread over its followers. Null if they are not.</summary>
    public double? SpreadSeconds { get; init; }

    /// <summary>A split or merge of the shard has failed so recently that no other one starts yet.</summary>
    public bool HasFailedToSplit { get; init; }

    internal int Slots => LastSlot - FirstSlot + 1;
}
