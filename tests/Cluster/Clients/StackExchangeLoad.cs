using ShardStore.Tests;
using StackExchange.Redis;

namespace ShardStore.Cluster.Tests.Clients;

/// <summary>StackExchange.Redis: basics, then a load like that of the scripts.</summary>
internal sealed class StackExchangeLoad : IClientLoad
{
    private const int Workers = 4;
    private const int WarmTurns = 100;

    /// <summary>Limits the request rate, which leaves the processor to the nodes.</summary>
    private const int PauseMs = 40;
    private const int KeysEach = 16;
    private static readonly TimeSpan ConnectDeadline = TimeSpan.FromSeconds(60);
    private readonly ConnectionMultiplexer _redis;
    private readonly string _prefix;
    private readonly LoadTally _tally = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _working;

    private StackExchangeLoad(ConnectionMultiplexer redis, string prefix)
    {
        (_redis, _prefix) = (redis, prefix);
        _working = Task.WhenAll(Enumerable.Range(0, Workers).Select(WorkAsync));
    }

    public static async Task<IClientLoad> StartAsync(ClientPlace place)
    {
        var options = new ConfigurationOptions
        {
            EndPoints = { { "127.0.0.1", place.Port } },
            ConnectTimeout = (int)ConnectDeadline.TotalMilliseconds,
        };
        if (place.Certificates is { } folder)
        {
            (options.User, options.Password, options.Ssl) = (ClientPlace.User, ClientPlace.Password, true);
            options.TrustIssuer(Path.Combine(folder, "ca.crt"));
            options.SetUserPemCertificate(Path.Combine(folder, "client.crt"), Path.Combine(folder, "client.key"));
        }
        var redis = await ConnectionMultiplexer.ConnectAsync(options);
        await CheckBasicsAsync(redis, $"{place.Prefix}:stack");
        return new StackExchangeLoad(redis, $"{place.Prefix}:stack");
    }

    public Task<LoadReport> ReportAsync() => Task.FromResult(_tally.Report);

    public async Task<LoadReport> StopAsync()
    {
        await _stop.CancelAsync();
        await _working.WaitAsync(Waiting.EndTimeout);
        return _tally.Report;
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        await _redis.DisposeAsync().AsTask().WaitAsync(Waiting.EndTimeout);
        _stop.Dispose();
    }

    private static async Task CheckBasicsAsync(ConnectionMultiplexer redis, string prefix)
    {
        var data = redis.GetDatabase();
        var everyByte = Enumerable.Range(0, 1024).Select(i => (byte)i).ToArray();
        Assert.True(await data.StringSetAsync($"{prefix}:a", everyByte, TimeSpan.FromMinutes(10)));
        Assert.Equal(everyByte, (byte[]?)await data.StringGetAsync($"{prefix}:a"));
        RedisKey[] keys = [$"{{{prefix}}}x", $"{{{prefix}}}y"];
        var transaction = data.CreateTransaction();
        transaction.AddCondition(Condition.KeyNotExists(keys[0]));
        _ = transaction.StringSetAsync(keys[0], "1");
        _ = transaction.StringSetAsync(keys[1], "2");
        Assert.True(await transaction.ExecuteAsync());
        Assert.Equal(["1", "2"], (await data.StringGetAsync(keys)).Select(value => $"{value}"));
        var found = redis.GetServers().Where(server => !server.IsReplica)
            .SelectMany(server => server.Keys(pattern: $"*{prefix}*")).ToHashSet();
        Assert.Equal(3, found.Count);
    }

    private async Task WorkAsync(int worker)
    {
        var data = _redis.GetDatabase();
        for (var turn = 0; !_stop.IsCancellationRequested; turn++)
        {
            var (counter, key) = ($"{_prefix}:count:{worker}:{turn % KeysEach}", $"{_prefix}:load:{worker}");
            try
            {
                _tally.OnCounted(counter, await data.StringIncrementAsync(counter));
                await data.StringSetAsync(key, turn);
                _tally.OnRead(key, await data.StringGetAsync(key), $"{turn}");
            }
            catch (Exception failure) when (failure is RedisException or TimeoutException)
            {
                _tally.OnError($"{failure.GetType().Name}: {failure.Message}");
            }
            if (turn >= WarmTurns)
                await Task.Delay(PauseMs);
        }
    }
}
