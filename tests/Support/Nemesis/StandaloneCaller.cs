using System.Net;
using System.Net.Sockets;
using ShardStore.Tests.Histories;
using ShardStore.Tests.Redis;

namespace ShardStore.Tests.Nemesis;

/// <summary>A plain client on one node's standalone port. It pipelines calls on the keys that the other callers use.
/// </summary>
internal sealed class StandaloneCaller(IPEndPoint node, SharedHistory history, KeyPlan plan, int seed)
{
    private readonly Random _random = new(seed);
    private int _lastValue;

    public int Answered { get; private set; }

    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.WaitHandle.WaitOne(100))
        {
            try
            {
                using var client = await RespClient.ConnectAsync(node).WaitAsync(TimeSpan.FromSeconds(1), stop);
                await using var closing = stop.Register(client.Dispose);
                while (!stop.WaitHandle.WaitOne(_random.Next(10, 50)))
                    Call(client, [Draw(), Draw(), Draw()]);
            }
            catch (Exception lost) when (lost is IOException or SocketException or TimeoutException
                || stop.IsCancellationRequested)
            {
                // The writes that had no reply stay in the history with an unknown outcome.
                continue;
            }
        }
    }

    private void Call(RespClient client, Operation[] operations)
    {
        foreach (var write in operations.Where(operation => operation.Kind != OperationKind.Get))
            history.Add(write);
        client.SendRaw(string.Concat(operations.Select(each =>
            $"{(each.Kind == OperationKind.Increment ? "incr" : each.Kind)} {each.Key} {each.Value}\r\n")));
        foreach (var operation in operations)
        {
            var reply = client.Read();
            if (reply == "closed" || reply[0] == '-')
                throw new IOException(reply);
            operation.Result = reply is "nil" or "+OK" ? null : reply.Trim(':', '"');
            operation.ReturnedAt = KeyPlan.NowNs;
            Answered++;
            if (operation.Kind == OperationKind.Get)
                history.Add(operation);
        }
    }

    private Operation Draw()
    {
        var (shard, isCounter) = (_random.Next(NemesisCluster.Shards), _random.Next(2) == 0);
        var kind = _random.Next(3) == 0 ? OperationKind.Get : isCounter ? OperationKind.Increment : OperationKind.Set;
        return new Operation
        {
            Key = isCounter ? plan.Counter(shard, _random.Next(KeyPlan.Counters))
                : plan.Register(shard, _random.Next(KeyPlan.Registers)),
            Kind = kind,
            Value = kind == OperationKind.Set ? $"standalone{seed}-{++_lastValue}" : null,
            CalledAt = KeyPlan.NowNs,
        };
    }
}
