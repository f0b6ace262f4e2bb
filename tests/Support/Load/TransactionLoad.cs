using System.Buffers;
using System.Net;
using System.Net.Sockets;
using ShardStore.Resp;
using ShardStore.Tests.Histories;

namespace ShardStore.Tests.Load;

/// <summary>Runs the simulator's list, bank and token workloads through the standalone ports of real nodes.</summary>
internal sealed class TransactionLoad : IDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    private readonly TransactionWorkload _workload;
    private readonly List<Task> _clients = [];
    private volatile bool _isStopping;
    private long _stamp;

    public TransactionLoad() => _workload = new(new Random(1), () => ++_stamp, Safety.Fail) { ElementBytes = 40 };

    /// <summary>Shards may lose their majority, and the run is long. Clients then accept errors, and pause between
    /// requests so that the lists stay short.</summary>
    public bool ExpectsOutages { get; init; }

    public int AnsweredCount { get; private set; }

    public void Start(IEnumerable<IPEndPoint> endpoints) =>
        _clients.AddRange(endpoints.Select(endpoint => Task.Run(() => RunAsync(endpoint))));

    public Task ProgressAsync()
    {
        var wanted = AnsweredCount + 100;
        return Waiting.UntilAsync(() => AnsweredCount >= wanted, TimeSpan.FromMinutes(1), () => "clients are stuck");
    }

    public Task StopAsync()
    {
        _isStopping = true;
        return Task.WhenAll(_clients);
    }

    /// <summary>Checks the whole history, and deletes all keys.</summary>
    public async Task CheckAsync(IPEndPoint endpoint)
    {
        await StopAsync();
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(endpoint);
        Assert.True(await TrySendAsync(socket, _workload.ReadEverything()));
        Assert.InRange(_workload.CheckedCount, 50, int.MaxValue);
        // This waits until no shard has an intent or a decision.
        Assert.Equal("OK", (await CallAsync(socket, [["FLUSHALL"]]))?.Text);
    }

    public void Dispose() => _isStopping = true;

    private async Task RunAsync(IPEndPoint endpoint)
    {
        for (; !_isStopping; await Waiting.LastAsync(Pause))
        {
            using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(endpoint).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            while (socket.Connected && !_isStopping && await TrySendAsync(socket, Draw(socket)))
                await Waiting.LastAsync(ExpectsOutages ? Pause : TimeSpan.Zero);
        }
    }

    private DrawnRequest Draw(Socket socket)
    {
        lock (_workload)
            return _workload.Draw(socket);
    }

    /// <summary>Returns false if the outcome is unknown.</summary>
    private async Task<bool> TrySendAsync(Socket socket, DrawnRequest request)
    {
        var lines = request.Lines;
        var reply = await CallAsync(socket, lines.Length == 1 ? lines : [["MULTI"], .. lines, ["EXEC"]]);
        if (reply is { IsError: true, Text: var error })
        {
            Assert.True(ExpectsOutages, error);
            Assert.Matches(@"^(CLUSTERDOWN|TRYAGAIN|LOADING|BUSY|MISCONF|EXECABORT|SHARDSTORE\.)", error);
            reply = null;
        }
        lock (_workload)
        {
            request.Check(reply);
            AnsweredCount += reply is null ? 0 : 1;
        }
        return reply is not null;
    }

    private async Task<RespReply?> CallAsync(Socket socket, string[][] lines)
    {
        var (request, parser, buffer) = (new RespWriter(), new RespReplyReader(), new byte[64 << 10]);
        foreach (var line in lines)
        {
            request.WriteArrayHeader(line.Length);
            Array.ForEach(line, word => request.WriteBulk(word));
        }
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(ExpectsOutages ? 15 : 90));
        try
        {
            await socket.SendAsync(request.WrittenMemory, timeout.Token);
            var (input, left) = (ReadOnlySequence<byte>.Empty, lines.Length);
            while (await socket.ReceiveAsync(buffer, timeout.Token) is > 0 and var count)
            {
                input = new ReadOnlySequence<byte>([.. input.ToArray(), .. buffer[..count]]);
                while (!input.IsEmpty && parser.TryRead(ref input, out var reply))
                {
                    if (--left == 0)
                        return reply;
                }
            }
            return null;
        }
        catch (Exception lost) when (lost is SocketException || (ExpectsOutages && lost is OperationCanceledException))
        {
            return null;
        }
    }
}
