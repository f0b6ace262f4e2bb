using System.Collections.Concurrent;
using System.Diagnostics;
using ShardStore.Client;
using ShardStore.Tests;
using ShardStore.Tests.Load;

namespace ShardStore.Cluster.Tests.Moves;

/// <summary>Fills the first shard, overwrites random keys of it at a steady rate, and knows what each must hold.
/// </summary>
internal sealed class SteadyOverwrites(ShardStoreClient client, int shards, long bytes) : IAsyncDisposable
{
    private const int ValueBytes = 16 << 10;
    private const int Writers = 32;
    private const int BytesPerSecondOfWriter = 100_000;

    private readonly KeyLedger[] _keys = [.. CheckedLoad.KeysOf(0, shards, "busy-", (int)(bytes / ValueBytes))
        .Select(key => new KeyLedger(key, ValueBytes))];

    private Task _writing = Task.CompletedTask;
    private volatile bool _isStopping;
    private long _writtenBytes;

    public long WrittenBytes => Interlocked.Read(ref _writtenBytes);

    public ConcurrentQueue<string> Failures { get; } = new();

    public Latencies Latencies { get; set; } = new();

    public Task FillAsync() => ForEachKeyAsync(WriteAsync);

    /// <summary>Each writer waits for its reply, so a high rate needs more of them to hold when latency rises.
    /// </summary>
    public void Start(double bytesPerSecond)
    {
        var writers = Math.Max(Writers, (int)(bytesPerSecond / BytesPerSecondOfWriter));
        _writing = Task.WhenAll(_keys.Chunk((_keys.Length / writers) + 1)
            .Select(own => OverwriteAsync(own, TimeSpan.FromSeconds(writers * ValueBytes / bytesPerSecond))));
    }

    public async Task VerifyAsync()
    {
        await DisposeAsync();
        await ForEachKeyAsync(async key =>
        {
            var value = await client.GetAsync(key.Key);
            var problem = key.Check(value is { } found ? found.Span : [], value is null);
            Safety.Check(problem is null, $"{problem}");
        });
    }

    public async ValueTask DisposeAsync()
    {
        _isStopping = true;
        await _writing;
    }

    private Task ForEachKeyAsync(Func<KeyLedger, ValueTask> use) =>
        Parallel.ForEachAsync(_keys, new ParallelOptions { MaxDegreeOfParallelism = Writers }, (key, _) => use(key));

    private async Task OverwriteAsync(KeyLedger[] keys, TimeSpan period)
    {
        var (random, clock) = (TestSeed.NewRandom(), Stopwatch.StartNew());
        for (var due = period * random.NextDouble(); !_isStopping; due += period)
        {
            await Waiting.LastAsync(due - clock.Elapsed);
            if (keys[random.Next(keys.Length)] is { MayWrite: true } key)
                await WriteAsync(key);
        }
    }

    private async ValueTask WriteAsync(KeyLedger key)
    {
        var began = Stopwatch.GetTimestamp();
        try
        {
            (await client.SetAsync(key.Key, key.NextValue())).EnsureDone();
            key.OnAcknowledged();
            Interlocked.Add(ref _writtenBytes, ValueBytes);
            Latencies.Add(Stopwatch.GetElapsedTime(began));
        }
        catch (ClientException failure)
        {
            key.OnUnknown();
            Failures.Enqueue($"{key.Key}: {failure.Message}");
        }
    }
}
