using System.Diagnostics;
using ShardStore.Balancer;
using ShardStore.Client;
using ShardStore.Tests.Load;
using ShardStore.Tests.Nodes;
using static System.FormattableString;

namespace ShardStore.Scenarios.Scarcity;

/// <summary>Four fresh nodes under the default policy, the first of which runs short of something.</summary>
internal sealed class ScarcityRun(Shortage shortage, string balancer)
{
    private const int Nodes = 4;
    private const int Shards = 12;
    private const int Seconds = 150;
    private const int ValueBytes = 32 << 10;
    private const int KeysAShard = 8;
    private static readonly TimeSpan s_pace = TimeSpan.FromMilliseconds(50);

    private readonly List<double> _shares = [];
    private int _errors;

    /// <summary>Each is the middle of three seconds: one alone may be a checkpoint.</summary>
    public int SecondsOver => Smoothed.Count(share => share > shortage.Limit);

    private IEnumerable<double> Smoothed =>
        _shares.Skip(2).Select((_, first) => _shares.GetRange(first, 3).Order().ElementAt(1));

    /// <summary>Returns its figures in words.</summary>
    public async Task<string> RunAsync(CancellationToken stop)
    {
        await using var cluster = await LiveCluster.StartAsync(
            new ClusterShape
            {
                UsesProcesses = true,
                Nodes = Nodes,
                Shards = Shards,
                Loops = 1,
                MemoryMb = shortage.Resource == Resource.Memory ? 4096 : 64,
                CheckpointMb = shortage.Fills ? 8 : 64,
                Balancer = balancer,
                OnDisk = true,
                More = ["--disk-reserve-mb", $"{Shortage.DiskReserveMb}", "--election-ms", "3000"],
                OfFirst = (shortage.Wrapper, shortage.Options),
            },
            MountAsync);
        using var api = new AdminApi(cluster.AdminPorts);
        await new LeaderLayout(api, shard => $"n{((shard - 1) % Nodes) + 1}").ReachAsync();
        await using var client = await ShardStoreClient.ConnectAsync(
            new ClientOptions { Endpoints = cluster.Endpoints }, stop);
        var beganMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        await Task.WhenAll(AskAsync(client, stop), WatchAsync(api, stop));
        var moves = (await api.MigrationsAsync()).Where(move => move.PolicyVersion is not null).ToArray();
        var firstS = moves.Min(move => (long?)(move.StartedUnixMs - beganMs) / 1000);
        var first = firstS is null ? "" : $", the first after {firstS} s";
        return Invariant($"{shortage.Name}, {balancer}: {SecondsOver} s over the limit, {Smoothed.Max():P0} at most; ")
            + $"{moves.Length} moves of {moves.Sum(move => move.BytesMoved) / Shortage.Mebibyte} MiB{first}; "
            + $"{_errors} errors\n  every 10 s: "
            + string.Join(' ', Smoothed.Chunk(10).Select(shares => Invariant($"{100 * shares.Average():0}")));
    }

    private async Task MountAsync(LiveCluster cluster)
    {
        if (shortage.Resource == Resource.DiskSpace)
            cluster.Own(await SmallDisk.MountAsync(cluster.DirOf(0), shortage.Mebibytes));
    }

    private async Task WatchAsync(AdminApi api, CancellationToken stop)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromSeconds(1));
        while (_shares.Count < Seconds && await pace.WaitForNextTickAsync(stop))
            _shares.Add(shortage.ShareOf((await api.NodesAsync()).Single(node => node.Number == 1).Utilization!));
    }

    /// <summary>Open loop: requests go out when they are due, whatever became of those before.</summary>
    private async Task AskAsync(ShardStoreClient client, CancellationToken stop)
    {
        // No compression makes it smaller.
        var value = new byte[ValueBytes];
        new Random(1).NextBytes(value);
        string[] tags = [.. Enumerable.Range(0, Shards / Nodes)
            .Select(led => CheckedLoad.KeysOf(led * Nodes, Shards, "tag", 1).Single())];
        var (keys, requests) = (KeysAShard * tags.Length, new List<Task>());
        using var pace = new PeriodicTimer(s_pace);
        for (var time = Stopwatch.StartNew(); time.Elapsed.TotalSeconds < Seconds;)
        {
            await pace.WaitForNextTickAsync(stop);
            var seconds = time.Elapsed.TotalSeconds;
            var mean = double.Lerp(shortage.Demand.First, shortage.Demand.Last, seconds / Seconds / 2);
            for (var next = requests.Count; next < mean * seconds * Shortage.Mebibyte / ValueBytes; next++)
            {
                var key = $"{{{tags[next % tags.Length]}}}{(shortage.Fills ? next : next % keys)}";
                var isRead = shortage.Resource == Resource.Network && next >= keys;
                requests.Add(CountAsync(isRead
                    ? client.GetAsync(key, cancellationToken: stop).AsTask()
                    : client.SetAsync(key, value, cancellationToken: stop).AsTask()));
            }
        }
        await Task.WhenAll(requests);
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
