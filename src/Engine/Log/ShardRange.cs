namespace ShardStore.Engine;

/// <summary>A shard's id with its slots, both ends included. An id never stands for other slots.</summary>
public readonly record struct ShardRange(int Id, int FirstSlot, int LastSlot)
{
    public bool Holds(int slot) => slot >= FirstSlot && slot <= LastSlot;

    public bool Holds(ShardRange other) => Holds(other.FirstSlot) && Holds(other.LastSlot);

    public bool Overlaps(ShardRange other) => FirstSlot <= other.LastSlot && other.FirstSlot <= LastSlot;
}
