using System.Diagnostics;
using ShardStore.Cluster.Tests.Life;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Tests;
using ShardStore.Tests.Load;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Placement;

/// <summary>A real cluster whose balancer is on, under a steady load that the SDK checks.</summary>
internal sealed class PlacementScene : IAsyncDisposable
{
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(90);

    /// <summary>So much that no node is ever overloaded, however busy the machine is: every move is for placement.
    /// </summary>
    public const int Cores = 16;

    private readonly List<EnteredNode> _joined = [];
    private readonly int _shards;
    private CheckedLoad? _load;

    private PlacementScene(LiveCluster cluster, int shards) =>
        (Cluster, _shards, Api) = (cluster, shards, new AdminApi(cluster.AdminPorts));

    public LiveCluster Cluster { get; }
    public AdminApi Api { get; }

    public static async Task<PlacementScene> StartAsync(ClusterShape shape)
    {
        var cluster = await LiveCluster.StartAsync(shape with { Balancer = "predictive", CapacityCores = Cores });
        return new PlacementScene(cluster, shape.Shards);
    }

    public async Task StartLoadAsync()
    {
        var pause = TimeSpan.FromMilliseconds(10 * _shards);
        var shape = new LoadShape { Shards = _shards, WorkersAShard = 1, Pause = pause };
        _load = await CheckedLoad.StartAsync(Cluster.Endpoints, shape);
        await _load.WaitServedAsync(Patience);
        _load.ResetGaps();
    }

    public EnteredNode Join(string name, int[]? ports = null)
    {
        var node = new EnteredNode(Cluster, name, Cluster.AdminPorts[0], ports)
        {
            Balancer = "predictive",
            Cores = Cores,
        };
        _joined.Add(node);
        node.Start();
        return node;
    }

    public Task<string> CtlAsync(params string[] words) => Ctl.RunAsync(Cluster.AdminPorts[0], words);

    /// <summary>Waits until the nodes are as wanted and nothing moves. Returns how long that took.</summary>
    public async Task<TimeSpan> UntilNodesAsync(Func<NodeView[], bool> areRight)
    {
        var (waited, seen) = (Stopwatch.StartNew(), "");
        await Waiting.UntilAsync(
            async () =>
            {
                // The counts of a node include the extra replica of a move, so no move may overlap their reading.
                var before = await Api.MigrationsAsync();
                var nodes = await Api.NodesAsync();
                var moves = await Api.MigrationsAsync();
                seen = $"{Describe(nodes)}; last moves: "
                    + string.Join(", ", moves.TakeLast(5).Select(move => $"{move.Kind} {move.Stage} {move.Problem}"));
                return areRight(nodes) && before.All(move => move.EndedUnixMs is not null)
                    && moves.Select(move => move.Id).SequenceEqual(before.Select(move => move.Id));
            },
            Patience, () => $"{seen}\n{Cluster.Errors()}");
        return waited.Elapsed;
    }

    /// <summary>Waits until that many nodes share the leaders and the replicas to within one of even.</summary>
    public Task<TimeSpan> UntilEvenAsync(int count, int replicas = 3) => UntilNodesAsync(nodes =>
        nodes.Where(node => node.State == "active").ToArray() is var active && active.Length == count
        && active.Sum(node => node.ReplicasHeld) == _shards * replicas
        && active.All(node => Math.Abs(node.ShardsLed - ((double)_shards / count)) <= 1
            && Math.Abs(node.ReplicasHeld - ((double)_shards * replicas / count)) <= 1));

    /// <summary>The controller's node lists the shards, and may apply the end of a move later than the node that has
    /// reported it.</summary>
    public async Task UntilVotersAsync(int count)
    {
        int[] voters = [];
        await Waiting.UntilAsync(
            async () =>
            {
                voters = [.. (await Api.ShardsAsync()).Select(shard => shard.Replicas.Count(one => one.IsVoter))];
                return voters.Length == _shards && voters.All(found => found == count);
            },
            Patience, () => $"the shards have {string.Join(", ", voters)} voters");
    }

    /// <summary>Stops the load, and requires that no call has failed and no write is lost.</summary>
    public async Task<string> EndLoadAsync()
    {
        await _load!.WaitServedAsync(Patience);
        var counts = await _load.StopAsync();
        Assert.Empty(await _load.ReadBackAsync(Cluster.Endpoints));
        Assert.True(
            counts is { Unknown: 0, NotDone: 0, FailedReads: 0 }, $"{counts}: {string.Join("; ", _load.Problems)}");
        return $"{counts}, longest gap {_load.LongestGap.TotalMilliseconds:0} ms";
    }

    public async ValueTask DisposeAsync()
    {
        Api.Dispose();
        await using var cluster = Cluster;
        if (_load is not null)
            await _load.DisposeAsync();
        await Task.WhenAll(_joined.Select(node => node.DisposeAsync().AsTask()));
    }

    private static string Describe(NodeView[] nodes) => string.Join(
        ", ", nodes.Select(node => $"{node.Name} ({node.State}) leads {node.ShardsLed} of {node.ReplicasHeld}"));
}
