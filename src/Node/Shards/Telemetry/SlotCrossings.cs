using ShardStore.Node.Shards.Routing;

namespace ShardStore.Node.Shards.Telemetry;

/// <summary>The slot boundaries that this node's multi-key commands have crossed, until they are reported. A boundary
/// is named by the slot after it. Thread-safe.</summary>
public sealed class SlotCrossings
{
    private const int WordBits = 64;
    private readonly ulong[] _words = new ulong[ShardMap.SlotCount / WordBits];

    /// <summary>Notes a command whose keys lie in these two slots and any between them.</summary>
    public void Add(int lowestSlot, int highestSlot)
    {
        for (var slot = lowestSlot + 1; slot <= highestSlot; slot = (slot | (WordBits - 1)) + 1)
        {
            var bits = Math.Min(highestSlot - slot + 1, WordBits);
            var mask = (ulong.MaxValue >> (WordBits - bits)) << (slot % WordBits);
            ref var word = ref _words[slot / WordBits];
            if ((Volatile.Read(ref word) & mask) != mask)
                Interlocked.Or(ref word, mask);
        }
    }

    /// <summary>Returns and forgets the boundaries, in ascending order.</summary>
    public List<int> Take()
    {
        List<int> slots = [];
        for (var at = 0; at < _words.Length; at++)
        {
            var word = Volatile.Read(ref _words[at]) == 0 ? 0 : Interlocked.Exchange(ref _words[at], 0);
            for (; word != 0; word &= word - 1)
                slots.Add((at * WordBits) + (int)ulong.TrailingZeroCount(word));
        }
        return slots;
    }
}
