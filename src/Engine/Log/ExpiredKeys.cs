using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>The keys for one entry that deletes expired records. They are only candidates: each record is checked again
/// when the entry is applied.</summary>
public sealed class ExpiredKeys : IRecordVisitor
{
    private const int BytesMax = 256 << 10;

    private readonly List<(KeySpace Space, byte[] Key)> _keys = [];
    private readonly long _timeMs;
    private int _bytes;

    /// <summary>Searches the store, which may have to read from disk.</summary>
    public ExpiredKeys(IKeyValueStore store, long timeMs, int keysMax)
    {
        _timeMs = timeMs;
        HasMore = store.FindExpired(timeMs, keysMax, this) || _bytes >= BytesMax
            || _keys.Exists(static key => ExpiryStep.IsIncremental(key.Space));
    }

    public int Count => _keys.Count;

    /// <summary>The search stopped early, or a record may need more than one entry.</summary>
    public bool HasMore { get; }

    public void Encode(System.Buffers.IBufferWriter<byte> into) => EntryCodec.WriteExpiry(_keys, _timeMs, into);

    public void Visit(
        KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence)
    {
        if (_bytes >= BytesMax)
            return;
        _bytes += key.Length;
        _keys.Add((space, key.ToArray()));
    }
}
