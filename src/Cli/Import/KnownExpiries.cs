using ShardStore.Client;

namespace ShardStore.Cli.Import;

/// <summary>The times at which a key, and the first of its hash fields, expire on the source. They may be too early,
/// but never too late. Unit: Unix milliseconds.</summary>
internal readonly record struct Expiry(long KeyMs, long FieldMs)
{
    public const long Never = long.MaxValue;

    public static Expiry None => new(Never, Never);
}

/// <summary>Remembers the expiry of the keys that the source has written recently. The cluster cannot be asked instead,
/// because a key that has expired there looks like one that never existed.</summary>
internal sealed class KnownExpiries
{
    private const long GenerationBytesMax = 32 << 20;
    private const int EntryBytes = 100;

    // A key is forgotten when it has not been written for a whole generation.
    private Dictionary<KvBytes, Expiry> _current = [];
    private Dictionary<KvBytes, Expiry> _previous = [];
    private long _bytes;

    public Expiry? Find(KvBytes key) =>
        _current.TryGetValue(key, out var expiry) || _previous.TryGetValue(key, out expiry) ? expiry : null;

    public void Set(KvBytes key, Expiry expiry)
    {
        _bytes += _current.ContainsKey(key) ? 0 : EntryBytes + key.Length;
        _current[key] = expiry;
    }

    public void Forget(KvBytes key)
    {
        _current.Remove(key);
        _previous.Remove(key);
    }

    /// <summary>Limits the memory. It is called between batches.</summary>
    public void Trim()
    {
        if (_bytes > GenerationBytesMax)
            (_previous, _current, _bytes) = (_current, [], 0);
    }
}
