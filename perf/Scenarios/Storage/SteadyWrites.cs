using System.Collections.Concurrent;
using System.Diagnostics;
using ShardStore.Client;

namespace ShardStore.Scenarios.Storage;

/// <summary>Writes 100 values of 4 KiB per second, whatever became of the earlier ones, until it is disposed.</summary>
internal sealed class SteadyWrites : IAsyncDisposable
{
    private const int PerSecond = 100;
    private const int ValueBytes = 4096;

    private readonly ShardStoreClient _client;
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentQueue<double> _latenciesMs = new();
    private readonly Task _running;
    private int _outOfMemory;
    private int _otherErrors;

    private SteadyWrites(ShardStoreClient client, int keys) => (_client, _running) = (client, RunAsync(client, keys));

    public int OutOfMemory => _outOfMemory;

    public int OtherErrors => _otherErrors;

    /// <param name="endpoints">The cluster's nodes.</param>
    /// <param name="keys">After so many, the writes replace earlier values.</param>
    public static async Task<SteadyWrites> StartAsync(string[] endpoints, int keys) =>
        new(await ShardStoreClient.ConnectAsync(new ClientOptions { Endpoints = endpoints }), keys);

    /// <summary>The 90th percentile of the writes that have succeeded since the last call.</summary>
    public double TakeP90Ms()
    {
        var taken = new List<double>();
        while (_latenciesMs.TryDequeue(out var ms))
            taken.Add(ms);
        return taken.Order().ElementAtOrDefault(taken.Count * 9 / 10);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _client.DisposeAsync();
        _stop.Dispose();
    }

    private async Task RunAsync(ShardStoreClient client, int keys)
    {
        var (value, writes, time) = (new byte[ValueBytes], new List<Task>(), Stopwatch.StartNew());
        new Random(1).NextBytes(value);
        using var pace = new PeriodicTimer(TimeSpan.FromSeconds(2.0 / PerSecond));
        for (var sent = 0; !_stop.IsCancellationRequested && await pace.WaitForNextTickAsync();)
        {
            writes.RemoveAll(write => write.IsCompletedSuccessfully);
            for (; sent < PerSecond * time.Elapsed.TotalSeconds; sent++)
                writes.Add(WriteAsync(client, $"key{sent % keys}", value));
        }
        await Task.WhenAll(writes);
    }

    private async Task WriteAsync(ShardStoreClient client, string key, byte[] value)
    {
        var started = Stopwatch.GetTimestamp();
        try
        {
            await client.SetAsync(key, value);
            _latenciesMs.Enqueue(Stopwatch.GetElapsedTime(started).TotalMilliseconds);
        }
        catch (ClientException failure)
        {
            var isOutOfMemory = failure.Message.Contains("OOM", StringComparison.Ordinal);
            Interlocked.Increment(ref isOutOfMemory ? ref _outOfMemory : ref _otherErrors);
        }
    }
}
