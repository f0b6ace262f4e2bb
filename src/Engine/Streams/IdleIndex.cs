using System.Buffers.Binary;

namespace ShardStore.Engine;

/// <summary>The pending entries of a group in the order of their last delivery. It is built when XREADGROUP first uses
/// CLAIM, so other groups do not pay for it. Its section begins with an empty key, which shows that it exists. The
/// other keys are a time and an ID.</summary>
internal readonly struct IdleIndex(TreeSection section)
{
    private bool Exists => section.Tree.Count > 0 && section.Tree.TryGet(section.Key([]), out _);

    /// <summary>Returns false if the index already existed.</summary>
    public bool Build(ConsumerGroup group)
    {
        if (Exists)
            return false;
        section.Set(section.Key([]));
        for (long rank = group.Pending.Start, end = group.Pending.End; rank < end; rank++)
            section.Set(KeyOf(group.DeliveryAt(group.Pending, rank)));
        return true;
    }

    public void Replace(Delivery? previous, Delivery? next)
    {
        if (!Exists)
            return;
        if (previous is not null)
            section.Tree.Remove(KeyOf(previous.Value));
        if (next is not null)
            section.Set(KeyOf(next.Value));
    }

    /// <summary>Returns the entries that have been idle longest and are still in the stream, or null for none.
    /// </summary>
    public List<Delivery>? FindIdle(ConsumerGroup group, long nowMs, long idleMsMin, long countMax)
    {
        List<Delivery>? found = null;
        for (long rank = section.Start + 1, end = section.End; rank < end && (found?.Count ?? 0) < countMax; rank++)
        {
            var delivery = group.DeliveryAt(section, rank);
            if (!delivery.IsIdleFor(idleMsMin, nowMs))
                break;
            if (group.Stream.Find(delivery.Id, out _))
                (found ??= []).Add(delivery);
        }
        return found;
    }

    public void Clear() => section.Clear();

    private ReadOnlySpan<byte> KeyOf(Delivery delivery)
    {
        Span<byte> name = stackalloc byte[sizeof(long) + StreamId.Bytes];
        BinaryPrimitives.WriteInt64BigEndian(name, delivery.TimeMs ^ long.MinValue);
        return section.Key(delivery.Id.Encode(name));
    }
}
