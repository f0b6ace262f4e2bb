namespace ShardStore.Engine;

/// <summary>Trims a change stream to its limits without regard to the consumers, so that none can fill the disk, and
/// keeps what is needed to report the groups that have missed entries.</summary>
internal static class StreamRetention
{
    /// <summary>About what a group, a consumer or a pending entry takes in one of the stream's trees.</summary>
    private const int BookkeepingBytes = 32;

    /// <summary>A group keeps this many pending entries that were trimmed, which show its consumers the loss.</summary>
    private const int LostPendingMax = 1_000;

    /// <summary>A group that has far more is reduced in steps.</summary>
    private const int ReleasesPerStep = 4_096;

    /// <summary>Makes room for a batch, and returns whether that has changed the stream. The size limit covers only the
    /// entries, so that one group cannot take the room of the others.</summary>
    public static bool Trim(StreamValue stream, ChangeDefinition definition, long nowMs, long addedBytes)
    {
        var oldestMs = nowMs - definition.RetentionMs;
        var count = 0L;
        if (stream.Count > 0 && (long)stream.FirstId.Ms < oldestMs)
            stream.Find(new StreamId((ulong)oldestMs, 0), out count);
        var excess = stream.Collection.PageBytes + addedBytes - definition.PartitionBytesMax;
        if (definition.IsResilient)
            excess -= BookkeepingBytes * (stream.Collection.EntryCount - stream.Count);
        var rank = 0L;
        for (; excess > 0 && rank < stream.Count; rank++)
            excess -= StreamId.Bytes + stream.Entries[rank].Value.Length;
        if ((count = Math.Max(count, rank)) > 0 && definition.IsResilient)
            CountReads(stream);
        stream.Entries.RemoveRange(0, count);
        return (definition.IsResilient && ReleaseLost(stream, count + ReleasesPerStep)) || count > 0;
    }

    /// <summary>Must be called before entries are trimmed. A group that has not read yet lacks its count of entries
    /// read, which can no longer be derived once its position has left the stream.</summary>
    public static void CountReads(StreamValue stream)
    {
        for (long rank = stream.Groups.Start, end = stream.Groups.End; rank < end; rank++)
        {
            var group = ConsumerGroup.At(stream, rank);
            if (group.ReadCount != StreamValue.Unknown || stream.HasGapFrom(group.LastDeliveredId))
                continue;
            group.ReadCount = stream.AddedCount - stream.Count + stream.RankAfter(group.LastDeliveredId);
            group.Store(stream.Groups.NameAt(rank));
        }
    }

    /// <summary>The group's pending entries that have been trimmed.</summary>
    public static long CountLost(ConsumerGroup group) =>
        (group.Stream.Count > 0 ? group.Pending.RankOf(group.Stream.FirstId) : group.Pending.End) - group.Pending.Start;

    private static bool ReleaseLost(StreamValue stream, long countMax)
    {
        var before = stream.PendingCount;
        if (before <= LostPendingMax)
            return false;
        for (long rank = stream.Groups.Start, end = stream.Groups.End; rank < end; rank++)
        {
            var group = ConsumerGroup.At(stream, rank);
            var first = group.Pending.Start + LostPendingMax;
            for (var left = Math.Min(CountLost(group) - LostPendingMax, countMax); left > 0; left--)
                group.Acknowledge(group.Pending.IdAt(first));
        }
        return stream.PendingCount < before;
    }
}
