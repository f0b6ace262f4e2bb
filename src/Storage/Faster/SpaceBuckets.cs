using System.Numerics;

namespace ShardStore.Storage.Faster;

/// <summary>Marks the buckets of a hash index that may hold a record of one key space, so that a small space is listed
/// without reading the others. A deletion leaves its mark, which the next search removes.</summary>
internal sealed class SpaceBuckets(long buckets)
{
    private const int WordShift = 6;

    private readonly ulong[] _words = new ulong[Math.Max(1, buckets >> WordShift)];

    /// <summary>The space has no live record below this address, so a search skips the older part of a chain.</summary>
    public long LowestAddress { get; set; }

    public void Mark(long bucket) => _words[bucket >> WordShift] |= 1UL << (int)bucket;

    public void Unmark(long bucket) => _words[bucket >> WordShift] &= ~(1UL << (int)bucket);

    public bool IsMarked(long bucket) => ((_words[bucket >> WordShift] >> (int)bucket) & 1) != 0;

    public bool HasAtMost(long marks)
    {
        for (long bucket = -1; marks >= 0 && (bucket = NextFrom(bucket + 1)) >= 0;)
            marks--;
        return marks >= 0;
    }

    /// <summary>Returns the first marked bucket from the given one on, or -1.</summary>
    public long NextFrom(long bucket)
    {
        int word = (int)(bucket >> WordShift);
        if (word >= _words.Length)
            return -1;
        if (_words[word] >> (int)bucket is var rest and not 0)
            return bucket + BitOperations.TrailingZeroCount(rest);
        int skipped = _words.AsSpan(word + 1).IndexOfAnyExcept(0UL);
        return skipped < 0 ? -1 : NextFrom((long)(word + 1 + skipped) << WordShift);
    }
}
