using System.Diagnostics;
using ShardStore.Client;
using ShardStore.Tests.Load;

namespace ShardStore.Scenarios.LargeWrites;

/// <summary>Sends each shard either small reads or large writes, at the same rate. Requests leave when they are due,
/// without waiting for the earlier ones.</summary>
internal sealed class SwitchingLoad(ShardStoreClient client)
{
    public const int Shards = 4;

    private const int ValueBytes = 64 << 10;

    /// <summary>Further requests are dropped and count as errors, so that an overload ends with its job.</summary>
    private const int PendingMax = 2000;

    /// <summary>Shorter than a period of the CPU limit, so that the load is even within it.</summary>
    private static readonly TimeSpan s_pace = TimeSpan.FromMilliseconds(10);

    private readonly string[][] _keys =
        [.. Enumerable.Range(0, Shards).Select(shard => CheckedLoad.KeysOf(shard, Shards, "key", 2).ToArray())];

    private int _errors;

    public int Errors => _errors;

    /// <param name="rate">The requests per second of each shard.</param>
    /// <param name="duration">How long requests are sent.</param>
    /// <param name="writes">Whether a shard, counted from 0, writes in a second of Unix time.</param>
    /// <param name="stop">Cancels the requests.</param>
    public async Task RunAsync(double rate, TimeSpan duration, Func<int, long, bool> writes, CancellationToken stop)
    {
        var (value, pending, sent) = (new byte[ValueBytes], new List<Task>(), 0);
        new Random(1).NextBytes(value);
        using var pace = new PeriodicTimer(s_pace);
        for (var time = Stopwatch.StartNew(); time.Elapsed < duration && await pace.WaitForNextTickAsync(stop);)
        {
            pending.RemoveAll(request => request.IsCompletedSuccessfully);
            var second = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
            for (var due = rate * Shards * time.Elapsed.TotalSeconds; sent < due; sent++)
            {
                if (pending.Count >= PendingMax)
                {
                    Interlocked.Increment(ref _errors);
                    continue;
                }
                var keys = _keys[sent % Shards];
                pending.Add(CountAsync(writes(sent % Shards, second)
                    ? client.SetAsync(keys[0], value, cancellationToken: stop).AsTask()
                    : client.GetAsync(keys[1], cancellationToken: stop).AsTask()));
            }
        }
        await Task.WhenAll(pending);
    }

    private async Task CountAsync(Task request)
    {
        try
        {
            await request;
        }
        catch (ClientException)
        {
            Interlocked.Increment(ref _errors);
        }
    }
}
