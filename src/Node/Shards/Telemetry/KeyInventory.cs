using ShardStore.Engine;
using ShardStore.Node.Shards.Routing;
using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Node.Shards.Telemetry;

/// <summary>What a scan of some shards has found: the keys and bytes of each slot, and the biggest keys. The size of a
/// key is that of its name and its value.</summary>
public sealed class KeyInventory : IRecordVisitor
{
    public const int BigKeysMax = 100;

    private readonly (long Keys, long Bytes)[] _slots = new (long, long)[ShardMap.SlotCount];
    private readonly PriorityQueue<KeyName, long> _biggest = new();

    /// <summary>The shards that were scanned to their end.</summary>
    public List<int> Shards { get; } = [];

    /// <summary>The biggest first. A scan can meet a key twice if it is rewritten meanwhile.</summary>
    public IEnumerable<(KeyName Name, long Bytes)> Biggest =>
        _biggest.UnorderedItems.OrderByDescending(key => key.Priority).DistinctBy(key => key.Element);

    public (long Keys, long Bytes) OfSlot(int slot) => _slots[slot];

    public void Visit(
        KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence) =>
        Add(space, key, KeyTypes.ValueBytes(sequence, value));

    public void VisitKey(KeySpace space, ReadOnlySpan<byte> key, int valueBytes, long expireAtMs, ulong sequence) =>
        Add(space, key, valueBytes);

    private void Add(KeySpace space, ReadOnlySpan<byte> key, long valueBytes)
    {
        if (space.Kind != KeySpace.User)
            return;
        var bytes = key.Length + valueBytes;
        ref var slot = ref _slots[HashSlot.Of(key)];
        slot = (slot.Keys + 1, slot.Bytes + bytes);
        if (_biggest.Count < BigKeysMax)
            _biggest.Enqueue(KeyName.Of(key), bytes);
        else if (_biggest.TryPeek(out _, out var smallest) && bytes > smallest)
            _biggest.DequeueEnqueue(KeyName.Of(key), bytes);
    }
}
