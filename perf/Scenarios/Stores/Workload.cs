using ShardStore.Cli.Tools.Bench;

namespace ShardStore.Scenarios.Stores;

/// <summary>One way to load a store.</summary>
internal sealed record Workload(string Name, double Reads, int Pipeline, int Connections, string Words)
{
    private const string RateLimiter = "local count = redis.call('incr', KEYS[1]) "
        + "redis.call('pexpire', KEYS[1], 600000) return count + redis.call('pttl', KEYS[1])";

    /// <summary>About 1 KB, with 49 scalar values.</summary>
    private static readonly string s_document =
        """{"id":123456,"customer":{"name":"Ada Lovelace","email":"ada@example.com"},"status":"shipped","items":["""
        + string.Join(',', Enumerable.Range(0, 9).Select(item => $$"""{"sku":"SKU-00000{{item}}","""
            + """ "title":"Stainless steel water bottle, 750 ml","count":1,"price":19.99,"gift":false}""".TrimStart()))
        + "]}";

    public static readonly Workload[] Strings =
    [
        new("get-p1", 1, 1, 64, "GET, pipeline 1, 64 connections"),
        new("set-p1", 0, 1, 64, "SET, pipeline 1, 64 connections"),
        new("get-p16", 1, 16, 64, "GET, pipeline 16, 64 connections"),
        new("set-p16", 0, 16, 64, "SET, pipeline 16, 64 connections"),
        new("one", 0.5, 1, 1, "half GET, half SET, one connection"),
    ];

    /// <summary>Each read follows the write that fills its collections.</summary>
    public static readonly Workload[] All =
    [
        .. Strings,
        Of(reads: 0, "HSET", "h{key}", "{n}", "{any}"), Of(reads: 1, "HGET", "h{key}", "{n}"),
        Of(reads: 0, "LPUSH", "l{key}", "{any}"), Of(reads: 1, "LINDEX", "l{key}", "{n}"),
        Of(reads: 0, "SADD", "s{key}", "{any}"), Of(reads: 1, "SISMEMBER", "s{key}", "{any}"),
        Of(reads: 0, "ZADD", "z{key}", "{any}", "{n}"), Of(reads: 1, "ZSCORE", "z{key}", "{n}"),
        Of(reads: 0, "EVAL", RateLimiter, "1", "r{key}"),
        Of(reads: 0, "SET", "t{key}", s_document) with { Name = "set-1k" },
        Of(reads: 0, "JSON.SET", "j{key}", "$", s_document),
        Of(reads: 1, "GET", "t{key}") with { Name = "get-1k" },
        Of(reads: 1, "JSON.GET", "j{key}", "$"),
        .. EverydayWorkloads.All,
    ];

    /// <summary>The load on a store that has just been resumed.</summary>
    public static readonly Workload Mixed =
        new("mixed", 0.5, 16, 64, "half GET, half SET, pipeline 16, 64 connections");

    /// <summary>Replaces GET and SET, unless it is null.</summary>
    public CommandTemplate? Command { get; init; }

    /// <summary>The number of keys that <see cref="Command"/> uses.</summary>
    public int Keys { get; init; } = 1_000;

    /// <summary>Is sent once for each of those keys before every load, and is not measured.</summary>
    public CommandTemplate? Fill { get; init; }

    private static Workload Of(double reads, params string[] words) =>
        new(words[0].ToLowerInvariant(), reads, 16, 64, $"{words[0]} on 1,000 more keys, pipeline 16, 64 connections")
        {
            Command = new CommandTemplate(words),
        };
}
