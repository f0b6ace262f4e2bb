using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Decides which of the shards of a split a record belongs to.</summary>
public static class RecordSlots
{
    /// <summary>The record belongs to every child, because a retried write may go to any of them. Of an
    /// <see cref="OutboxRecord"/>, each gets its own part.</summary>
    public const int Every = -1;

    /// <summary>The record describes the shard itself, and stays behind.</summary>
    public const int None = -2;

    /// <summary>The record's slot, <see cref="Every"/> or <see cref="None"/>.</summary>
    public static int Of(KeySpace space, ReadOnlySpan<byte> key) => space.Kind switch
    {
        KeySpace.User or KeySpace.Deadline => HashSlot.Of(key),
        KeySpace.Page => CollectionId.OfKey(key).Slot,
        KeySpace.Outbox => Every,
        KeySpace.Delivery => Deliveries.SlotOf(key),
        KeySpace.Session => key.SequenceEqual(ShardLifecycle.Key) || ShardIntents.IsKey(key)
            || key.SequenceEqual(DatabaseChange.LastSwapKey) ? None : Every,
        _ => throw new ArgumentOutOfRangeException(nameof(space), space, "The key space has no rule for splits."),
    };
}
