using System.Buffers.Binary;

namespace ShardStore.Engine;

/// <summary>A collection as a sorted set. The first tree maps each <see cref="MemberKey"/> to its score. The keys of
/// the second are the scores followed by their members, so its ranks are those of the sorted set.</summary>
internal readonly struct ScoredMembers(Collection collection)
{
    public Collection Collection => collection;
    public long Count => collection.Count;

    private CountedTree ByScore => collection.Tree(1);

    public static ScoredMembers Open(ReadContext context, ReadOnlySpan<byte> key) =>
        new(context.Open(key, KeyType.SortedSet));

    public ReadOnlySpan<byte> MemberAt(long rank) => ByScore[rank].Key[Score.Bytes..];

    public ReadOnlySpan<byte> MemberAt(long rank, out double score)
    {
        var key = ByScore[rank].Key;
        score = Score.Decode(key);
        return key[Score.Bytes..];
    }

    public double ScoreAt(long rank) => Score.Decode(ByScore.KeyStartAt(rank, Score.Bytes));

    public double? ScoreOf(ReadOnlySpan<byte> member) =>
        collection.Elements.TryGet(collection.KeyOf(member), out var stored) ? Score.Decode(stored) : null;

    /// <summary>Returns -1 if there is no such member.</summary>
    public long RankOf(ReadOnlySpan<byte> member) =>
        ScoreOf(member) is { } score ? CountBelow(score, member, orEqual: false) : -1;

    public long CountBelow(double score, bool orEqual)
    {
        ByScore.Find(ScoreKey(Score.OrderOf(score) + (orEqual ? 1UL : 0), []), out var rank);
        return rank;
    }

    /// <summary>Lexicographic ranges are meant for equal scores. As in Redis, they also work if different scores put
    /// the members in lexicographic order. The set must not be empty.</summary>
    public long CountBelow(ReadOnlySpan<byte> member, bool orEqual)
    {
        if (ScoreAt(0) is var score && score == ScoreAt(Count - 1))
            return CountBelow(score, member, orEqual);
        var (low, high) = (0L, Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            var order = MemberAt(middle).SequenceCompareTo(member);
            (low, high) = order < 0 || (order == 0 && orEqual) ? (middle + 1, high) : (low, middle);
        }
        return low;
    }

    /// <summary>Sets a member's score. <paramref name="old"/> is its current one, or null if it is new.</summary>
    public void Set(ReadOnlySpan<byte> member, double score, double? old = null)
    {
        if (old is not null)
            ByScore.Remove(ScoreKey(Score.OrderOf(old.Value), member));
        var key = ScoreKey(Score.OrderOf(score), member);
        ByScore.Set(key, []);
        collection.Elements.Set(collection.KeyOf(member), key[..Score.Bytes]);
    }

    public bool Remove(ReadOnlySpan<byte> member) => ScoreOf(member) is { } score
        && collection.Elements.Remove(collection.KeyOf(member))
        && ByScore.Remove(ScoreKey(Score.OrderOf(score), member));

    public void Remove(RankRange range)
    {
        if (range.Count == Count)
            collection.Elements.RemoveRange(0, Count);
        for (long i = 0; i < range.Count && Count > 0; i++)
            collection.Elements.Remove(collection.KeyOf(MemberAt(range[i])));
        ByScore.RemoveRange(range.Start, range.Count);
    }

    private long CountBelow(double score, ReadOnlySpan<byte> member, bool orEqual) =>
        ByScore.Find(ScoreKey(Score.OrderOf(score), member), out var rank) && orEqual ? rank + 1 : rank;

    private ReadOnlySpan<byte> ScoreKey(ulong order, scoped ReadOnlySpan<byte> member)
    {
        var key = collection.ValueRoom(Score.Bytes + member.Length);
        BinaryPrimitives.WriteUInt64BigEndian(key, order);
        member.CopyTo(key[Score.Bytes..]);
        return key;
    }
}
