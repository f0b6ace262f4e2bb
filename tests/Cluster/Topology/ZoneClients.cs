using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using ShardStore.Tests;
using ShardStore.Tests.Histories;
using ShardStore.Tests.Load;
using ShardStore.Tests.Redis;

namespace ShardStore.Cluster.Tests.Topology;

/// <summary>Plain clients on the standalone ports of one zone, and the history of what they have seen.</summary>
internal sealed class ZoneClients(IPEndPoint[] nodes)
{
    public const int Keys = 64;
    private const int ValueBytes = 4096;
    private readonly ConcurrentQueue<Operation> _history = new();
    private int _writes;

    public static string KeyOf(int number) => $"key:{number % Keys}";

    public async Task FillAsync()
    {
        using var client = await RespClient.ConnectAsync(nodes[0]);
        for (var key = 0; key < Keys; key++)
            Write(client, KeyOf(key));
    }

    /// <summary>Reads values of 4 KB while a few of them are overwritten. Returns the number of reads.</summary>
    public async Task<int> ReadAsync(TimeSpan time)
    {
        var reads = 0;
        var writer = RunAsync(1, time, pauseMs: 100, (client, random) => Write(client, KeyOf(random.Next())));
        await RunAsync(8, time, pauseMs: 20, (client, random) =>
        {
            var (keys, calledAt) = (Enumerable.Range(0, 12).Select(_ => KeyOf(random.Next())).ToArray(), Now);
            foreach (var (key, reply) in keys.Zip(client.Pipeline(keys.Select(key => $"GET {key}"))))
            {
                Assert.Equal(ValueBytes + 2, reply.Length);
                _history.Enqueue(new Operation
                {
                    Key = key,
                    Kind = OperationKind.Get,
                    Result = reply.Trim('"', '.'),
                    CalledAt = calledAt,
                    ReturnedAt = Now,
                });
            }
            Interlocked.Add(ref reads, keys.Length);
        });
        await writer;
        return reads;
    }

    /// <summary>Writes small values to all shards, one at a time on each connection.</summary>
    public async Task<Latencies> WriteAsync(TimeSpan time)
    {
        var latencies = new Latencies();
        await RunAsync(4, time, pauseMs: 10, (client, random) =>
        {
            var began = Now;
            Assert.Equal("+OK", client.Call($"SET small:{random.Next(1000)} value"));
            latencies.Add(Stopwatch.GetElapsedTime(began));
        });
        return latencies;
    }

    public void CheckHistories()
    {
        foreach (var key in _history.GroupBy(operation => operation.Key))
            Safety.Equal(CheckResult.Linearizable, LinearizabilityChecker.Check(key), $"the history of {key.Key}");
    }

    private static long Now => Stopwatch.GetTimestamp();

    private void Write(RespClient client, string key)
    {
        var (value, calledAt) = ($"{Interlocked.Increment(ref _writes)}", Now);
        Assert.Equal("+OK", client.Call($"SET {key} {value.PadRight(ValueBytes, '.')}"));
        var write = new Operation { Key = key, Kind = OperationKind.Set, Value = value };
        _history.Enqueue(write with { CalledAt = calledAt, ReturnedAt = Now });
    }

    private async Task RunAsync(int connections, TimeSpan time, int pauseMs, Action<RespClient, Random> step)
    {
        using var end = new CancellationTokenSource(time);
        await Task.WhenAll(Enumerable.Range(0, connections).Select(async number =>
        {
            using var client = await RespClient.ConnectAsync(nodes[number % nodes.Length]);
            var random = new Random(TestSeed.Value + number);
            await Task.Factory.StartNew(
                () =>
                {
                    while (!end.Token.WaitHandle.WaitOne(pauseMs))
                        step(client, random);
                },
                CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        }));
    }
}
