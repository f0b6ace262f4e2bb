using ShardStore.Node.Shards.Routing;

namespace ShardStore.Node.Shards.Telemetry;

/// <summary>The ids of the series of <see cref="SeriesKind.Slots"/>, which are stored. The first ones are ranges of
/// equal length. The others are single slots, which have values only while they are hot, and which their ranges
/// include.</summary>
public static class SlotIds
{
    public const int RangeSlots = 64;
    public const int Ranges = ShardMap.SlotCount / RangeSlots;

    /// <summary>The most slots that are hot at one time.</summary>
    public const int HotMax = 32;

    /// <summary>While this many single slots have a history, another one counts only in its range.</summary>
    public const int HotKeptMax = 256;

    public static int OfSlot(int slot) => Ranges + slot;

    /// <summary>Negative for a range.</summary>
    public static int SlotOf(int id) => id - Ranges;

    public static SeriesKey KeyOf(int id) => new(SeriesKind.Slots, id, LoadMetric.OpsPerSecond);
}

/// <summary>The requests per second of one of the <see cref="SlotIds"/>. It is sent between nodes as it is.</summary>
public readonly record struct SlotRate(int Id, float PerSecond);
