using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>Receives the content of a value from an <see cref="RdbValueParser"/>, whatever its encoding. This class
/// itself ignores everything.</summary>
public class RdbVisitor
{
    public virtual void OnString(ReadOnlySpan<byte> value) { }

    /// <summary>The text of a JSON document, which has not been validated.</summary>
    public virtual void OnJson(ReadOnlySpan<byte> text) { }

    /// <summary>A Bloom filter, as the first chunk of BF.SCANDUMP.</summary>
    public virtual void OnFilter(ReadOnlySpan<byte> header) { }

    /// <summary>The bits of each layer follow the header of a filter.</summary>
    public virtual void OnFilterBits(int layer, ReadOnlySpan<byte> bits) { }

    /// <summary>An element of a list or a set.</summary>
    public virtual void OnElement(ReadOnlySpan<byte> element) { }

    /// <summary>The expiry time is 0 if there is none.</summary>
    public virtual void OnField(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, long expireAtMs) { }

    public virtual void OnScored(ReadOnlySpan<byte> member, double score) { }

    /// <summary>Redis keeps deleted entries until their whole block is empty.</summary>
    public virtual void OnEntry(StreamId id, ArgumentList fields, bool isDeleted) { }

    /// <summary>Follows the entries of a stream.</summary>
    public virtual void OnCounters(StreamId lastId, StreamId maxDeletedId, long addedCount) { }

    /// <summary>Old encodings have no read count.</summary>
    public virtual void OnGroup(ReadOnlySpan<byte> name, StreamId lastDeliveredId, long? readCount) { }

    /// <summary>A consumer of the last group.</summary>
    public virtual void OnConsumer(ReadOnlySpan<byte> name, long seenMs) { }

    /// <summary>The same for the encodings that also have the time of the last delivery.</summary>
    public virtual void OnConsumer(ReadOnlySpan<byte> name, long seenMs, long activeMs) => OnConsumer(name, seenMs);

    /// <summary>A pending entry of the last consumer.</summary>
    public virtual void OnPending(StreamId id, long deliveredMs, long deliveryCount) { }

    /// <summary>For how long a stream remembers the messages of XADD IDMP, and how many for each producer.</summary>
    public virtual void OnProducerLimits(ulong seconds, ulong count) { }

    /// <summary>A remembered message, and the entry that it has created.</summary>
    public virtual void OnMessage(ReadOnlySpan<byte> producer, ReadOnlySpan<byte> message, StreamId id) { }
}
