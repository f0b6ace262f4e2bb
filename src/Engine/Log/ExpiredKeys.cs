using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>The keys for one entry that deletes expired records. They are only candidates: each record is checked again
/// when the entry is applied.</summary>
public sealed class ExpiredKeys : IRecordVisitor
{
    private const int BytesMax = 256 << 10;

    private readonly List<(KeySpace Space, byte[] Key)> _keys = [];
    private readonly long _timeMs;
    private readonly long _deliveryDelayMs;
    private int _bytes;
    private bool _hasPostponed;

    /// <summary>Searches the store, which may have to read from disk. Unconfirmed deliveries are included only
    /// <paramref name="deliveryDelayMs"/> after they have expired.</summary>
    public ExpiredKeys(IKeyValueStore store, long timeMs, int keysMax, long deliveryDelayMs = 0)
    {
        (_timeMs, _deliveryDelayMs) = (timeMs, deliveryDelayMs);
        HasMore = store.FindExpired(timeMs, keysMax, this) || _bytes >= BytesMax
            || _keys.Exists(static key => ExpiryStep.IsIncremental(key.Space));
        // The next search would find the same postponed deliveries.
        HasMore &= _keys.Count > 0 || !_hasPostponed;
    }

    public int Count => _keys.Count;

    /// <summary>The search stopped early, or a record may need more than one entry.</summary>
    public bool HasMore { get; }

    public void Encode(System.Buffers.IBufferWriter<byte> into) => EntryCodec.WriteExpiry(_keys, _timeMs, into);

    public void Visit(
        KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence)
    {
        var isPostponed = space == KeySpace.Delivery && _timeMs - expireAtMs < _deliveryDelayMs;
        _hasPostponed |= isPostponed;
        if (isPostponed || _bytes >= BytesMax)
            return;
        _bytes += key.Length;
        _keys.Add((space, key.ToArray()));
    }
}
