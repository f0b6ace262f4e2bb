using System.Collections.Concurrent;
using System.Diagnostics;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using ShardStore.Cli.Tools.Bench;

namespace ShardStore.Scenarios.Stores;

/// <summary>The same load as of the other stores, as gRPC calls: so many connections, one call at a time on each.
/// </summary>
internal sealed class EtcdLoad : IDisposable
{
    /// <summary>Most that a member takes at once.</summary>
    private const int TxnPutsMax = 128;

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(5);
    private readonly BenchLatencies _reads = new();
    private readonly BenchLatencies _writes = new();
    private readonly ConcurrentDictionary<string, long> _errors = new();
    private readonly GrpcChannel[] _channels;

    private EtcdLoad(string[] urls, int connections) => _channels = [.. Enumerable.Range(0, connections).Select(
        i => GrpcChannel.ForAddress(urls[i % urls.Length], new GrpcChannelOptions
        {
            HttpHandler = new SocketsHttpHandler(),
            DisposeHttpClient = true,
        }))];

    /// <summary>Writes every key once.</summary>
    public static async Task FillAsync(string[] urls, CancellationToken stop)
    {
        using var load = new EtcdLoad(urls, 1);
        var calls = load._channels[0].CreateCallInvoker();
        foreach (var keys in Enumerable.Range(0, KeySet.Small.Keys).Chunk(TxnPutsMax))
        {
            stop.ThrowIfCancellationRequested();
            var puts = keys.Select(key => EtcdMessages.PutRequest(KeyOf(key), ValueOf(key)));
            await load.CallAsync(calls, EtcdMessages.Txn, EtcdMessages.TxnRequest(puts), load._writes, _ => null);
        }
        if (!load._errors.IsEmpty)
            throw new IOException($"keys could not be written to etcd: {string.Join(", ", load._errors.Keys)}");
    }

    public static async Task<BenchReport> RunAsync(string[] urls, Workload load, int seconds, CancellationToken stop)
    {
        using var run = new EtcdLoad(urls, load.Connections);
        var clock = Stopwatch.StartNew();
        await Task.WhenAll(run._channels.Select((channel, number) => Task.Run(async () =>
        {
            var calls = channel.CreateCallInvoker();
            var random = new Random(number);
            while (clock.Elapsed.TotalSeconds < seconds && !stop.IsCancellationRequested)
            {
                var key = random.Next(KeySet.Small.Keys);
                await (random.NextDouble() < load.Reads ? run.GetAsync(calls, key) : run.PutAsync(calls, key));
            }
        })));
        return run.Report(urls, load, clock.Elapsed.TotalSeconds);
    }

    public void Dispose()
    {
        foreach (var channel in _channels)
            channel.Dispose();
    }

    private static ByteString KeyOf(int number) => ByteString.CopyFromUtf8($"bench:{number}");

    private static ByteString ValueOf(int key) =>
        ByteString.CopyFromUtf8($"{key}:".PadRight(KeySet.Small.ValueBytes, 'x'));

    private Task GetAsync(CallInvoker calls, int key) =>
        CallAsync(calls, EtcdMessages.Range, EtcdMessages.RangeRequest(KeyOf(key)), _reads,
            reply => EtcdMessages.ValueIn(reply) == ValueOf(key) ? null : "a key had no value, or another's");

    private Task PutAsync(CallInvoker calls, int key) =>
        CallAsync(calls, EtcdMessages.Put, EtcdMessages.PutRequest(KeyOf(key), ValueOf(key)), _writes, _ => null);

    private async Task CallAsync(CallInvoker calls, Method<byte[], byte[]> method, byte[] request,
        BenchLatencies latency, Func<byte[], string?> problemOf)
    {
        var began = Stopwatch.GetTimestamp();
        string? problem;
        try
        {
            var options = new CallOptions(deadline: DateTime.UtcNow + s_patience);
            using var call = calls.AsyncUnaryCall(method, null, options, request);
            problem = problemOf(await call);
            latency.Record((long)Stopwatch.GetElapsedTime(began).TotalMicroseconds);
        }
        catch (RpcException error)
        {
            problem = error.StatusCode.ToString();
        }
        if (problem is not null)
            _errors.AddOrUpdate(problem, 1, (_, count) => count + 1);
    }

    private BenchReport Report(string[] urls, Workload load, double elapsedS)
    {
        var all = _reads.Copy();
        all.Add(_writes);
        return new BenchReport
        {
            Options = new BenchOptions
            {
                Endpoints = urls,
                Connections = load.Connections,
                Pipeline = 1,
                Reads = load.Reads,
            },
            ElapsedS = elapsedS,
            Operations = all.Count,
            OpsPerSecond = all.Count / elapsedS,
            Latency = LatencySummary.Of(all),
            ReadLatency = LatencySummary.Of(_reads),
            WriteLatency = LatencySummary.Of(_writes),
            Errors = _errors.Values.Sum(),
            ErrorsByText = _errors,
            Moved = 0,
            Asked = 0,
            Reconnects = 0,
        };
    }
}
