using ShardStore.Tests;

namespace ShardStore.Cluster.Tests.Docs;

/// <summary>What Celery, RQ and Sidekiq need, sent by a redis-cli that follows no redirects: a transaction across
/// shards and a blocking pop. It leaves no key behind.</summary>
internal static class JobQueue
{
    /// <summary>The keys are in the slots 11113, 6705 and 15910, and so in three different shards.</summary>
    private static readonly string[] Commands =
    [
        "MULTI", "SET job:1 payload", "LPUSH queue:default job:1", "EXEC",
        "BRPOP queue:urgent queue:default 60", "GETDEL job:1",
    ];

    /// <param name="access">The options with which redis-cli reaches a standalone port.</param>
    public static async Task AssertWorksAsync(params string[] access)
    {
        await using var client = ToolProcess.Start(OutsidePrograms.RedisCli, access);
        client.WriteLine(string.Join('\n', Commands));
        client.CloseInput();
        var replies = (await client.WaitAsync(TimeSpan.FromMinutes(2))).Checked();
        Assert.Equal("OK QUEUED QUEUED OK 1 queue:default job:1 payload", replies.Trim().Replace('\n', ' '));
    }

    /// <summary>Applications are configured with a URL, so the password must be valid in one as it is.</summary>
    public static async Task AssertWorksOnlySecurelyAsync(string host, int port, string caFile, string password)
    {
        Assert.Matches("^[A-Za-z0-9]+$", password);
        await AssertWorksAsync("-u", $"rediss://default:{password}@{host}:{port}", "--cacert", caFile);
        var anonymous = await ToolProcess.RunAsync(
            OutsidePrograms.RedisCli, "-u", $"rediss://{host}:{port}", "--cacert", caFile, "PING");
        Assert.Contains("NOAUTH", anonymous.Output + anonymous.Errors);
        var plaintext = await ToolProcess.RunAsync(OutsidePrograms.RedisCli, "-u", $"redis://{host}:{port}", "PING");
        Assert.Contains("DENIED", plaintext.Output + plaintext.Errors);
    }
}
