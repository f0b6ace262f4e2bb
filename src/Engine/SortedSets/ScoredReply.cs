namespace ShardStore.Engine;

/// <summary>Writes the members of a sorted set, alone or with their scores. In RESP3, each member and its score
/// usually form an array of their own.</summary>
internal readonly struct ScoredReply(ReadContext context, bool withScores)
{
    public bool IsNested { get; init; } = withScores && context.Reply.Protocol >= 3;

    public void WriteHeader(long count) =>
        context.Reply.WriteArrayHeader((int)(withScores && !IsNested ? 2 * count : count));

    public void Write(ReadOnlySpan<byte> member, double score)
    {
        if (IsNested)
            context.Reply.WriteArrayHeader(2);
        context.WriteElement(member);
        if (withScores)
            context.WriteScore(score);
    }

    public void Write(ScoredMembers members, RankRange range)
    {
        for (long i = 0; i < range.Count; i++)
            Write(members.MemberAt(range[i], out var score), score);
    }
}
