using ShardStore.Client.Requests;
using ShardStore.Resp;
using static ShardStore.Client.Requests.KeyCalls;
using static ShardStore.Client.Requests.TypedReplies;

namespace ShardStore.Client;

/// <summary>A key that holds a set whose members are ordered by their scores. Ranges include both ends.</summary>
public sealed class SortedSetKey
{
    private readonly KeyCalls _calls;

    internal SortedSetKey(KeyCalls calls) => _calls = calls;

    private KvBytes Key => _calls.Key;

    /// <summary>Adds members or changes their scores. Returns the number of new ones.</summary>
    public ValueTask<KvResult<long>> AddAsync(
        IEnumerable<ScoredMember> members, CancellationToken cancellationToken = default) =>
        _calls.WriteAsync(
            ["ZADD", Key, .. members.SelectMany(each => new[] { Text(each.Score), each.Member })], Number,
            cancellationToken);

    /// <summary>Adds to a member's score, and returns the sum.</summary>
    public ValueTask<KvResult<double>> IncrementAsync(
        KvBytes member, double by = 1, CancellationToken cancellationToken = default) =>
        _calls.WriteAsync(["ZINCRBY", Key, Text(by), member], Real, cancellationToken);

    /// <summary>Removes members. Returns how many existed.</summary>
    public ValueTask<KvResult<long>> RemoveAsync(
        IEnumerable<KvBytes> members, CancellationToken cancellationToken = default) =>
        _calls.WriteAsync(["ZREM", Key, .. members], Number, cancellationToken);

    /// <summary>Removes the members in a range of scores, and returns their number.</summary>
    public ValueTask<KvResult<long>> RemoveByScoreAsync(
        double min, double max, CancellationToken cancellationToken = default) =>
        _calls.WriteAsync(["ZREMRANGEBYSCORE", Key, Text(min), Text(max)], Number, cancellationToken);

    /// <summary>Removes and returns the member with the lowest or highest score, or null if there is none.</summary>
    public ValueTask<KvResult<ScoredMember?>> PopAsync(
        bool highest = false, CancellationToken cancellationToken = default) =>
        _calls.WriteAsync([highest ? "ZPOPMAX" : "ZPOPMIN", Key], Popped, cancellationToken);

    /// <summary>Like <see cref="PopAsync"/>, but waits for a member until the timeout.</summary>
    public ValueTask<KvResult<ScoredMember?>> WaitAndPopAsync(
        TimeSpan timeout, bool highest = false, CancellationToken cancellationToken = default) =>
        _calls.WaitAsync(
            CommandKind.Write, ms => [highest ? "BZPOPMAX" : "BZPOPMIN", Key, Text(ms / 1000.0)], Popped, timeout,
            cancellationToken);

    /// <summary>Returns the number of members.</summary>
    public ValueTask<long> CountAsync(CancellationToken cancellationToken = default) =>
        _calls.ReadAsync(["ZCARD", Key], Number, cancellationToken);

    /// <summary>Returns a member's score, or null.</summary>
    public ValueTask<double?> GetScoreAsync(KvBytes member, CancellationToken cancellationToken = default) =>
        _calls.ReadAsync(["ZSCORE", Key, member], RealOrNull, cancellationToken);

    /// <summary>Returns a member's rank, which begins at 0, or null.</summary>
    public ValueTask<long?> GetRankAsync(
        KvBytes member, bool descending = false, CancellationToken cancellationToken = default) =>
        _calls.ReadAsync([descending ? "ZREVRANK" : "ZRANK", Key, member], NumberOrNull, cancellationToken);

    /// <summary>Returns the members in a range of ranks. A negative rank counts from the end.</summary>
    public ValueTask<ScoredMember[]> GetRangeAsync(
        long first = 0, long last = -1, bool descending = false, CancellationToken cancellationToken = default) =>
        _calls.ReadAsync(
            [descending ? "ZREVRANGE" : "ZRANGE", Key, Text(first), Text(last), "WITHSCORES"], Members,
            cancellationToken);

    /// <summary>Returns the members in a range of scores. A negative count means all.</summary>
    public ValueTask<ScoredMember[]> GetRangeByScoreAsync(
        double min, double max, long offset = 0, long count = -1, CancellationToken cancellationToken = default) =>
        _calls.ReadAsync(
            ["ZRANGEBYSCORE", Key, Text(min), Text(max), "WITHSCORES", "LIMIT", Text(offset), Text(count)], Members,
            cancellationToken);

    /// <summary>Enumerates the members page by page, in no particular order.</summary>
    public IAsyncEnumerable<ScoredMember> ScanAsync(
        ScanOptions options = default, CancellationToken cancellationToken = default) =>
        _calls.ScanAsync("ZSCAN", options, Members, cancellationToken);

    private static ScoredMember[] Members(RespReply reply) =>
        Pairs(reply, static (member, score) => new ScoredMember(member, Real(score)));

    private static ScoredMember? Popped(RespReply reply) =>
        reply.Items.Span is [.., var member, var score] ? new ScoredMember(member.Bytes, Real(score)) : null;
}

/// <summary>A member of a sorted set and its score.</summary>
public readonly record struct ScoredMember(KvBytes Member, double Score);
