namespace ShardStore.Engine;

/// <summary>What deleting an entry does about the consumer groups that still refer to it.</summary>
internal enum ReferencePolicy
{
    /// <summary>KEEPREF: it stays pending.</summary>
    Keep,

    /// <summary>DELREF: it is acknowledged in all groups.</summary>
    Delete,

    /// <summary>ACKED: it is deleted only if all groups have read and acknowledged it.</summary>
    Acknowledged,
}

internal static class EntryReferences
{
    public static ReferencePolicy? Parse(ReadOnlySpan<byte> word) =>
        Token.Is(word, "KEEPREF"u8) ? ReferencePolicy.Keep
        : Token.Is(word, "DELREF"u8) ? ReferencePolicy.Delete
        : Token.Is(word, "ACKED"u8) ? ReferencePolicy.Acknowledged : null;

    /// <summary>Applies a policy to the groups, and returns whether the entry may be deleted.</summary>
    public static bool TryDetach(this StreamValue stream, StreamId id, ReferencePolicy policy)
    {
        for (long rank = 0, end = policy == ReferencePolicy.Keep ? 0 : stream.Groups.End; rank < end; rank++)
        {
            var group = ConsumerGroup.At(stream, rank);
            if (policy == ReferencePolicy.Delete)
                group.Acknowledge(id);
            else if (id > group.LastDeliveredId || group.FindDelivery(id) is not null)
                return false;
        }
        return true;
    }

    /// <summary>The number of entries that every group has read.</summary>
    public static long CountDelivered(this StreamValue stream)
    {
        var count = stream.Count;
        for (long rank = 0, end = stream.Groups.End; rank < end; rank++)
            count = Math.Min(count, stream.RankAfter(ConsumerGroup.At(stream, rank).LastDeliveredId));
        return count;
    }
}
