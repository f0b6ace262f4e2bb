using System.Collections.Concurrent;
using Hangfire;
using Hangfire.Redis.StackExchange;
using Medallion.Threading.Redis;
using Microsoft.AspNetCore.Builder;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using StackExchange.Redis;

namespace ShardStore.Extensions.Tests.Libraries;

/// <summary>Unmodified .NET libraries for Redis, on three nodes with one shard, whose leader is killed.</summary>
public sealed class RedisLibraryTests
{
    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(5);

    [LongFact]
    public async Task Sessions_cached_pages_locks_and_jobs_survive_the_loss_of_their_leader()
    {
        await using var cluster = await LiveCluster.StartAsync(new ClusterShape { Shards = 1 });
        var configuration = string.Join(',', cluster.Endpoints) + ",abortConnect=false,configCheckSeconds=2";
        await using var redis = await ConnectionMultiplexer.ConnectAsync(configuration);
        var database = redis.GetDatabase();
        await using var app = await RedisWebApp.StartAsync(configuration, redis);
        using var visitor = new HttpClient();
        Task<string> GetAsync(WebApplication at, string path) => visitor.GetStringAsync(at.Urls.Single() + path);
        var page = await GetAsync(app, "/page");
        Assert.Equal("1", await GetAsync(app, "/visit"));
        var mutex = new RedisDistributedLock("mutex", database, options => options.Expiry(s_patience));
        var semaphore = new RedisDistributedSemaphore("semaphore", 1, database, options => options.Expiry(s_patience));
        var shared = new RedisDistributedReaderWriterLock("{shared}", database, options => options.Expiry(s_patience));
        IAsyncDisposable[] held =
            [await mutex.AcquireAsync(), await semaphore.AcquireAsync(), await shared.AcquireReadLockAsync()];

        await RunJobsThroughAKillAsync(cluster, redis);

        // A second instance can read the session's cookie only with the stored key ring.
        await using var second = await RedisWebApp.StartAsync(configuration, redis);
        Assert.Equal(("2", "3"), (await GetAsync(app, "/visit"), await GetAsync(second, "/visit")));
        Assert.Equal(page, await GetAsync(second, "/page"));
        await GetAsync(app, "/evict");
        await Waiting.UntilAsync(async () => await GetAsync(app, "/page") != page, s_patience, () => "still cached");
        Assert.All(await TryLocksAsync(), Assert.Null);
        foreach (var handle in held)
            await handle.DisposeAsync();
        Assert.All(await TryLocksAsync(), Assert.NotNull);

        async Task<object?[]> TryLocksAsync() =>
            [await mutex.TryAcquireAsync(), await semaphore.TryAcquireAsync(), await shared.TryAcquireWriteLockAsync()];
    }

    private static async Task RunJobsThroughAKillAsync(LiveCluster cluster, ConnectionMultiplexer redis)
    {
        var options = new RedisStorageOptions
        {
            InvisibilityTimeout = TimeSpan.FromSeconds(10),
            FetchTimeout = TimeSpan.FromSeconds(1),
        };
        var storage = new RedisStorage(redis, options);
        using var workers = new BackgroundJobServer(new BackgroundJobServerOptions { WorkerCount = 4 }, storage);
        var (jobs, acknowledged) = (new BackgroundJobClient(storage), new List<int>());
        var leader = Array.IndexOf(cluster.Endpoints, $"{await redis.GetDatabase().IdentifyEndpointAsync("any")}");
        for (var number = 0; acknowledged.Count < 300; number++)
        {
            if (number == 150)
                await cluster.KillAsync(leader);
            if (Record.Exception(() => jobs.Enqueue(() => NumberedJob.Run(number))) is not { } failure)
                acknowledged.Add(number);
            else
                await Task.Delay(number - acknowledged.Count < 50 ? 200 : throw failure);
        }
        await Waiting.UntilAsync(
            () => acknowledged.All(NumberedJob.Done.ContainsKey), s_patience,
            () => $"these jobs have not run: {string.Join(' ', acknowledged.Except(NumberedJob.Done.Keys))}");
    }
}

public static class NumberedJob
{
    public static ConcurrentDictionary<int, bool> Done { get; } = new();

    public static void Run(int number) => Done[number] = true;
}
