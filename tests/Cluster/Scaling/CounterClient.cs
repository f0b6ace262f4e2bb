using System.Net.Sockets;
using ShardStore.Tests;
using ShardStore.Tests.Redis;

namespace ShardStore.Cluster.Tests.Scaling;

/// <summary>A plain client of one standalone port, without redirects or retries. It increments counters on all shards,
/// so a reply reveals any lost or repeated write.</summary>
internal sealed class CounterClient
{
    public const double PauseSeconds = 0.15;

    private readonly long[] _counts = new long[40];
    private readonly Task _running;
    private volatile bool _isStopping;
    private volatile bool _mayDisconnect;
    private int _next;

    public CounterClient(int port) => _running = Task.Run(() => RunAsync(port));

    /// <summary>Its own node is about to be killed.</summary>
    public void ExpectDisconnect() => _mayDisconnect = true;

    public async Task<long> StopAsync()
    {
        _isStopping = true;
        await _running.WaitAsync(Waiting.EndTimeout);
        return _counts.Sum();
    }

    private async Task RunAsync(int port)
    {
        // The increment that was in progress when the node died may or may not have been applied.
        var doubts = new int[_counts.Length];
        for (RespClient? client = null; ; await Waiting.LastAsync(TimeSpan.FromSeconds(PauseSeconds)))
        {
            var isNew = client is null;
            try
            {
                client ??= await RespClient.ConnectAsync(port);
                var isLast = _isStopping;
                for (var left = isLast ? _counts.Length : 1; left > 0; left--)
                    Increment(client, port, doubts);
                _mayDisconnect &= !isNew;
                if (!isLast)
                    continue;
                client.Dispose();
                return;
            }
            catch (Exception failure) when (_mayDisconnect && failure is IOException or SocketException)
            {
                doubts[_next] += client is null ? 0 : 1;
                client?.Dispose();
                client = null;
            }
        }
    }

    private void Increment(RespClient client, int port, int[] doubts)
    {
        _next = (_next + 1) % _counts.Length;
        var reply = client.Call($"INCR counter:{port}:{_next}");
        if (_mayDisconnect && Safety.IsError(reply))
            throw new IOException(reply);
        Assert.StartsWith(":", reply, StringComparison.Ordinal);
        var added = long.Parse(reply[1..]) - _counts[_next];
        Safety.Check(added >= 1 && added <= 1 + doubts[_next], $"INCR returned {reply} after {_counts[_next]}");
        (_counts[_next], doubts[_next]) = (_counts[_next] + added, 0);
    }
}
