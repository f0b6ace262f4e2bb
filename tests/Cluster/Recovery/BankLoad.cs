using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;

namespace ShardStore.Cluster.Tests.Recovery;

/// <summary>Transfers between accounts in different shards. Each also writes a receipt, so that the transfers in a
/// recovered cluster can be compared with those that clients made.</summary>
internal sealed class BankLoad : IAsyncDisposable
{
    private const int Accounts = 16;

    private readonly ConcurrentQueue<Transfer> _transfers = new();
    private readonly Task[] _clients;
    private volatile bool _isStopping;
    private int _lastId;

    public BankLoad(IEnumerable<int> ports) => _clients = [.. ports.Select((port, seed) => Task.Factory.StartNew(
        () => Run(port, new Random(seed)), CancellationToken.None, TaskCreationOptions.LongRunning,
        TaskScheduler.Default))];

    public static long NowMs => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    public IReadOnlyCollection<Transfer> Transfers => _transfers;

    public static HashSet<string> ReceiptsIn(RespClient client) =>
        [.. Regex.Matches(client.Call("KEYS receipt:*"), @"receipt:\d+").Select(match => match.Value)];

    public Task ProgressAsync()
    {
        var sinceMs = NowMs;
        return Waiting.UntilAsync(
            () => _transfers.Count(each => each.SentMs > sinceMs && each.AcknowledgedMs is not null) >= 30,
            LiveCluster.ReadyTimeout, () => "the transfers are stuck");
    }

    /// <summary>Every balance must be exactly the sum of the transfers that have a receipt.</summary>
    public void Check(RespClient client, long includesBeforeMs, long excludesAfterMs)
    {
        var (receipts, balances) = (ReceiptsIn(client), new int[Accounts]);
        foreach (var transfer in _transfers)
        {
            var isThere = receipts.Contains(transfer.Receipt);
            Safety.Check(isThere || !(transfer.AcknowledgedMs < includesBeforeMs), $"{transfer} is lost");
            Safety.Check(!isThere || transfer.SentMs <= excludesAfterMs, $"{transfer} is after {excludesAfterMs}");
            balances[transfer.From] -= isThere ? transfer.Id : 0;
            balances[transfer.To] += isThere ? transfer.Id : 0;
        }
        for (var account = 0; account < Accounts; account++)
            Safety.Reply($":{balances[account]}", client.Call($"INCRBY account:{account} 0"), $"account {account}");
    }

    public async ValueTask DisposeAsync()
    {
        _isStopping = true;
        await Task.WhenAll(_clients);
    }

    private void Run(int port, Random random)
    {
        RespClient? client = null;
        while (!_isStopping)
        {
            var transfer = new Transfer(
                Interlocked.Increment(ref _lastId), random.Next(Accounts), random.Next(Accounts), NowMs);
            var isAcknowledged = TrySend(ref client, port, transfer);
            _transfers.Enqueue(transfer with { AcknowledgedMs = isAcknowledged ? NowMs : null });
            // This only limits the rate.
            Thread.Sleep(random.Next(400));
        }
        client?.Dispose();
    }

    private static bool TrySend(ref RespClient? client, int port, Transfer transfer)
    {
        try
        {
            client ??= RespClient.ConnectAsync(port).GetAwaiter().GetResult();
            var replies = client.Pipeline(
                "MULTI", $"DECRBY account:{transfer.From} {transfer.Id}", $"INCRBY account:{transfer.To} {transfer.Id}",
                $"SET {transfer.Receipt} 1", "EXEC");
            return Safety.IsError(replies[^1]) ? throw new IOException(replies[^1]) : true;
        }
        catch (Exception failure) when (failure is IOException or SocketException or TimeoutException)
        {
            client?.Dispose();
            client = null;
            return false;
        }
    }
}

/// <summary>The id is also the amount.</summary>
internal sealed record Transfer(int Id, int From, int To, long SentMs)
{
    public long? AcknowledgedMs { get; init; }

    public string Receipt => $"receipt:{Id}";
}
