using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>The keys for one entry that deletes expired records. They are only candidates: each record is checked again
/// when the entry is applied.</summary>
public sealed class ExpiredKeys : IRecordVisitor
{
    private const int BytesMax = 256 << 10;

    /// <summary>An entry deletes about a sixty-fourth of a large backlog of pages.</summary>
    private const int BacklogBytesPerStep = 64 * ExpiryStep.DeletionsMin * TreePage.BytesMax;

    /// <summary>Up to this many steps share the deletions of a single one.</summary>
    private const int StepsMin = ExpiryStep.DeletionsPerEntry / ExpiryStep.DeletionsMin;

    private readonly List<(KeySpace Space, byte[] Key)> _keys = [];
    private readonly long _timeMs;
    private readonly long _deliveryDelayMs;
    private readonly ShardIntents _intents;
    private int _bytes;
    private bool _hasPostponed;

    /// <summary>Searches the shard's store, which may have to read from disk. Unconfirmed deliveries are included only
    /// <paramref name="deliveryDelayMs"/> after they have expired.</summary>
    public ExpiredKeys(ShardStateMachine shard, long timeMs, int keysMax, long deliveryDelayMs = 0)
    {
        (_timeMs, _deliveryDelayMs, _intents) = (timeMs, deliveryDelayMs, shard.Intents);
        HasMore = shard.Store.FindExpired(timeMs, keysMax, this) || _bytes >= BytesMax
            || _keys.Exists(static key => ExpiryStep.IsIncremental(key.Space));
        // The next search would find the same postponed records.
        HasMore &= _keys.Count > 0 || !_hasPostponed;
        // Deleted collections do not count toward maxmemory, so nothing slows down the writers that replace them. A
        // record takes one step for each time that it is named, which lets the deletion keep up.
        var steps = Math.Min(keysMax, shard.Abandoned.Bytes / BacklogBytesPerStep);
        var stacks = steps > StepsMin ? _keys.FindAll(static key => key.Space == KeySpace.Page) : null;
        for (var i = 0; stacks?.Count > 0 && _keys.Count < steps; i++)
            _keys.Add(stacks[i % stacks.Count]);
    }

    public int Count => _keys.Count;

    /// <summary>The search stopped early, or a record may need more than one entry.</summary>
    public bool HasMore { get; }

    public void Encode(System.Buffers.IBufferWriter<byte> into) => EntryCodec.WriteExpiry(_keys, _timeMs, into);

    public void Visit(
        KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence)
    {
        var isPostponed = space == KeySpace.Delivery
            ? _timeMs - expireAtMs < _deliveryDelayMs
            : _intents.HolderOf(key) is not null;
        _hasPostponed |= isPostponed;
        if (isPostponed || _bytes >= BytesMax)
            return;
        _bytes += key.Length;
        _keys.Add((space, key.ToArray()));
    }
}
