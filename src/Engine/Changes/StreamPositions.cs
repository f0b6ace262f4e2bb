using System.Buffers.Binary;
using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>For each slot, the position up to which a destination has received its changes. A shard's id would not do,
/// because splits and merges replace it. They are in the seventh tree of the stream, so they share its fate in flushes,
/// renames and restores:
/// <code>
/// last slot of a run (big-endian)  -> position
/// 0xFF                             -> id and creation time of the definition
/// </code></summary>
internal readonly struct StreamPositions(Collection collection)
{
    public const int TreeIndex = 6;

    /// <summary>The stream is, or has been, a destination.</summary>
    public bool Exist => collection.TreeCount > TreeIndex && Tree.Count > 0;

    private static ReadOnlySpan<byte> OwnerKey => [0xFF];

    private CountedTree Tree => collection.Tree(TreeIndex);

    public bool BelongTo(ChangeDefinition definition) =>
        Exist && Tree.TryGet(OwnerKey, out var owner) && owner.SequenceEqual(OwnerOf(definition, stackalloc byte[16]));

    public void Start(ChangeDefinition definition)
    {
        if (Exist)
            Tree.RemoveRange(0, Tree.Count);
        Set(HashSlot.Count - 1, position: 0);
        Tree.Set(OwnerKey, OwnerOf(definition, stackalloc byte[16]));
    }

    public ulong Of(int slot) => PositionAt(RankOf(slot));

    public ulong LowestOf(int firstSlot, int lastSlot)
    {
        var lowest = ulong.MaxValue;
        for (long rank = RankOf(firstSlot), last = RankOf(lastSlot); rank <= last; rank++)
            lowest = Math.Min(lowest, PositionAt(rank));
        return lowest;
    }

    /// <summary>Returns false if all the slots have already come that far.</summary>
    public bool Raise(int firstSlot, int lastSlot, ulong position)
    {
        if (LowestOf(firstSlot, lastSlot) >= position)
            return false;
        if (firstSlot > 0)
            Set(firstSlot - 1, Of(firstSlot - 1));
        Set(lastSlot, Of(lastSlot));
        var (first, next) = (RankOf(firstSlot), (ulong?)null);
        for (var rank = RankOf(lastSlot); rank >= first; rank--)
        {
            var raised = Math.Max(position, PositionAt(rank));
            if (raised == next)
                Tree.RemoveRange(rank, 1);
            else
                Set(BinaryPrimitives.ReadUInt16BigEndian(Tree[rank].Key), raised);
            next = raised;
        }
        return true;
    }

    private static ReadOnlySpan<byte> OwnerOf(ChangeDefinition definition, Span<byte> into)
    {
        BinaryPrimitives.WriteInt64LittleEndian(into, definition.RetiredId != 0 ? definition.RetiredId : definition.Id);
        BinaryPrimitives.WriteInt64LittleEndian(into[sizeof(long)..], definition.CreatedMs);
        return into;
    }

    private ulong PositionAt(long rank) => BinaryPrimitives.ReadUInt64LittleEndian(Tree[rank].Value);

    private long RankOf(int slot)
    {
        Tree.Find([(byte)(slot >> 8), (byte)slot], out var rank);
        return rank;
    }

    private void Set(int lastSlot, ulong position)
    {
        Span<byte> value = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(value, position);
        Tree.Set([(byte)(lastSlot >> 8), (byte)lastSlot], value);
    }
}
