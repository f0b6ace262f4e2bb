using System.Buffers;
using System.Net.Sockets;
using ShardStore.Cluster.Tests.Support;
using ShardStore.Resp;
using ShardStore.Simulation.Clients;

namespace ShardStore.Cluster.Tests.Standalone;

/// <summary>Runs the simulator's list, bank and token workloads through all nodes of a real cluster.</summary>
[Collection(nameof(StandaloneNodes))]
public sealed class SerializabilityTests
{
    private readonly StandaloneNodes _nodes;
    private readonly TransactionWorkload _workload;
    private long _stamp;
    private int _answered;

    public SerializabilityTests(StandaloneNodes nodes) =>
        (_nodes, _workload) = (nodes, new(new Random(1), () => ++_stamp, Safety.Fail) { ElementBytes = 40 });

    [Fact]
    public async Task Transactions_are_strictly_serializable_across_a_kill_a_split_and_a_merge()
    {
        using var reader = await _nodes.ConnectToEmptyAsync();
        using var stop = new CancellationTokenSource(TimeSpan.FromMinutes(4));
        var clients = Task.WhenAll(Enumerable.Range(0, 6).Select(client => RunAsync(client % 4, stop.Token)));
        await ProgressAsync();
        var key = reader.Call("keys list-*").Split('"')[1];
        var shard = await _nodes.ShardOfAsync(key);
        await _nodes.Api.ReshardAsync(new("split", [shard.Id]));
        var halves = (await _nodes.Api.ShardsAsync())
            .Where(half => half.FirstSlot == shard.FirstSlot || half.LastSlot == shard.LastSlot);
        await _nodes.Api.ReshardAsync(new("merge", [.. halves.Select(half => half.Id)]));
        await _nodes.WithoutAsync(await _nodes.LeaderOfAsync(key), async () =>
        {
            await ProgressAsync();
            await stop.CancelAsync();
        });
        await clients;

        using var last = await _nodes.Cluster.ConnectStandaloneAsync();
        Assert.True(await TrySendAsync(last.Socket, _workload.ReadEverything()));
        Assert.InRange(_workload.CheckedCount, 50, int.MaxValue);
        // This waits until no shard has an intent or a decision.
        Assert.Equal("+OK", last.Call("flushall"));
    }

    private static async Task<RespReply?> CallAsync(Socket socket, string[][] lines)
    {
        var (request, parser, buffer) = (new RespWriter(), new RespReplyReader(), new byte[64 << 10]);
        foreach (var line in lines)
        {
            request.WriteArrayHeader(line.Length);
            Array.ForEach(line, word => request.WriteBulk(word));
        }
        try
        {
            await socket.SendAsync(request.WrittenMemory);
            var (input, left) = (ReadOnlySequence<byte>.Empty, lines.Length);
            while (await socket.ReceiveAsync(buffer) is > 0 and var count)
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
        catch (SocketException)
        {
            return null;
        }
    }

    private Task ProgressAsync()
    {
        var wanted = _answered + 100;
        return Waiting.UntilAsync(() => _answered >= wanted, TimeSpan.FromMinutes(1), () => "the clients are stuck");
    }

    private async Task RunAsync(int node, CancellationToken stop)
    {
        using var client = await _nodes.Cluster.ConnectStandaloneAsync(node);
        DrawnRequest request;
        do
        {
            lock (_workload)
                request = _workload.Draw(client);
        }
        while (await TrySendAsync(client.Socket, request) && !stop.IsCancellationRequested);
    }

    /// <summary>Returns false if the node has been killed. The clients of the other nodes must see no error.</summary>
    private async Task<bool> TrySendAsync(Socket socket, DrawnRequest request)
    {
        var lines = request.Lines;
        var reply = await CallAsync(socket, lines.Length == 1 ? lines : [["MULTI"], .. lines, ["EXEC"]]);
        Assert.False(reply is { IsError: true }, $"{reply}");
        lock (_workload)
        {
            request.Check(reply);
            _answered++;
        }
        return reply is not null;
    }
}
