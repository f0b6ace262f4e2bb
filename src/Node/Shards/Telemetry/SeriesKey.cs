namespace ShardStore.Node.Shards.Telemetry;

/// <summary>What a series is about. Persisted: never renumber.</summary>
public enum SeriesKind : byte
{
    Shard = 1,
    Node = 2,
    Tenant = 3,

    /// <summary>The id is one of <see cref="SlotIds"/>. Releases before 1.6.0 reject a batch that contains it.
    /// </summary>
    Slots = 4,
}

/// <summary>Names one series of load. Ordered, so that batches are the same bytes on every node.</summary>
public readonly record struct SeriesKey(SeriesKind Kind, int Id, LoadMetric Metric) : IComparable<SeriesKey>
{
    public int CompareTo(SeriesKey other)
    {
        // Comparing enums as such allocates.
        var byKind = ((byte)Kind).CompareTo((byte)other.Kind);
        if (byKind != 0)
            return byKind;
        var byId = Id.CompareTo(other.Id);
        return byId != 0 ? byId : ((byte)Metric).CompareTo((byte)other.Metric);
    }

    public static bool operator <(SeriesKey left, SeriesKey right) => left.CompareTo(right) < 0;
    public static bool operator >(SeriesKey left, SeriesKey right) => left.CompareTo(right) > 0;
    public static bool operator <=(SeriesKey left, SeriesKey right) => left.CompareTo(right) <= 0;
    public static bool operator >=(SeriesKey left, SeriesKey right) => left.CompareTo(right) >= 0;
}
