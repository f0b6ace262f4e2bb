using System.Globalization;
using ShardStore.Cli.Tools.Bench;

namespace ShardStore.Scenarios.Stores;

/// <summary>What applications store besides small strings: pages, sessions, leaderboards, queues and bitmaps.</summary>
internal static class EverydayWorkloads
{
    public const string GroupName = "everyday";

    /// <summary>Enough that every node of a cluster has some.</summary>
    private const int LargeKeys = 12;

    /// <summary>A list must not run empty within one load.</summary>
    private const int QueuedElements = 150_000;

    private static readonly string s_job = new('j', 100);
    private static readonly string[] s_page = ["SET", "page{key}", new string('v', 4096)];
    private static readonly string[] s_file = ["SET", "file{key}", new string('v', 100_000)];
    private static readonly string[] s_board = Filling("ZADD board", CommandTemplate.Members, i => [Shuffled(i), i]);
    private static readonly string[] s_table = Filling("HSET table", CommandTemplate.Members, i => [i, s_job[..40]]);
    private static readonly string[] s_user = Filling("HSET user", 20, i => [$"field{i}", s_job[..30]]);

    public static readonly Workload[] All =
    [
        Of("set-4k", 4, 10_000, s_page), Of("get-4k", 4, 10_000, ["GET", "page{key}"], s_page),
        Of("set-100k", 1, 500, s_file), Of("get-100k", 1, 500, ["GET", "file{key}"], s_file),
        Of("set-ex", 16, 500_000, ["SET", "session{key}", "value", "EX", "600"]),
        Of("incr", 16, 10_000, ["INCR", "counter{key}"]),
        Of("zincrby", 16, LargeKeys, ["ZINCRBY", "board{key}", "1000", "{member}"], s_board),
        Of("zrank", 16, LargeKeys, ["ZRANK", "board{key}", "{member}"], s_board),
        Of("zrange-100", 4, LargeKeys, ["ZREVRANGE", "board{key}", "0", "99", "WITHSCORES"], s_board),
        Of("hset-large", 16, LargeKeys, ["HSET", "table{key}", "{member}", "{any}"], s_table),
        Of("hget-large", 16, LargeKeys, ["HGET", "table{key}", "{member}"], s_table),
        Of("hset-small", 16, 20_000, ["HSET", "user{key}", "field7", "{any}"], s_user),
        Of("hgetall", 8, 20_000, ["HGETALL", "user{key}"], s_user),
        Of("lpush-100", 16, LargeKeys, ["LPUSH", "jobs{key}", s_job]),
        Of("rpop", 16, LargeKeys, ["RPOP", "queue{key}"], Filling("RPUSH queue", QueuedElements, i => [i])),
        Of("lrange-100", 4, LargeKeys, ["LRANGE", "feed{key}", "0", "99"], Filling("RPUSH feed", 1_000, _ => [s_job])),
        Of("xadd", 16, LargeKeys, ["XADD", "events{key}", "MAXLEN", "~", "10000", "*", "body", s_job]),
        Of("pfadd", 16, LargeKeys, ["PFADD", "visitors{key}", "{any}"]),
        Of("setbit", 1, LargeKeys, ["BITFIELD", "seen{key}", "INCRBY", "u8", "800", "1"],
            ["SETBIT", "seen{key}", "10000000", "1"]),
        Of("append", 1, LargeKeys, ["APPEND", "journal{key}", "line"],
            ["SET", "journal{key}", new string('x', 1_000_000)]),
    ];

    private static Workload Of(string name, int pipeline, int keys, string[] command, string[]? fill = null)
    {
        var reads = command[0] is "GET" or "ZRANK" or "ZREVRANGE" or "HGET" or "HGETALL" or "LRANGE" ? 1 : 0;
        var words = string.Create(
            CultureInfo.InvariantCulture, $"{name} on {keys:N0} more keys, pipeline {pipeline}, 21 connections");
        return new(name, reads, pipeline, Connections: 21, words)
        {
            Command = new CommandTemplate(command),
            Fill = fill is null ? null : new CommandTemplate(fill),
            Keys = keys,
        };
    }

    private static string[] Filling(string start, int count, Func<string, string[]> element) =>
    [
        .. (start + "{key}").Split(' '),
        .. Enumerable.Range(0, count).SelectMany(i => element(i.ToString(CultureInfo.InvariantCulture))),
    ];

    private static string Shuffled(string digits) => string.Concat(digits.Reverse());
}
