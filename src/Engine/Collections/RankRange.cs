namespace ShardStore.Engine;

/// <summary>Consecutive elements of a tree, in ascending or descending order.</summary>
internal readonly record struct RankRange(long Start, long Count, bool IsReversed = false)
{
    /// <summary>The rank of the element at a position in the range.</summary>
    public long this[long position] => IsReversed ? Start + Count - 1 - position : Start + position;

    /// <summary>Selects by inclusive indexes, which count from the end if they are negative, as in LRANGE.</summary>
    public RankRange ByIndexes(long first, long last)
    {
        first = first < 0 ? Math.Max(0, first + Count) : first;
        last = last < 0 ? last + Count : Math.Min(last, Count - 1);
        return first > last ? default : Limit(first, last - first + 1);
    }

    /// <summary>As in the LIMIT option, a negative offset selects nothing, and a negative count all the rest.</summary>
    public RankRange Limit(long offset, long count)
    {
        if (offset < 0 || offset >= Count)
            return default;
        count = count < 0 ? Count - offset : Math.Min(count, Count - offset);
        return new RankRange(IsReversed ? Start + Count - offset - count : Start + offset, count, IsReversed);
    }
}
