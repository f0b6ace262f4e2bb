using System.Globalization;
using ShardStore.Cli.Tools.Demo;
using ShardStore.Scenarios.Compare;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Scenarios.Ramp;

/// <summary>`shardstore dev` as a new user starts it: nothing is set but its ports.</summary>
internal sealed class RampCluster : IAsyncDisposable
{
    public const int Nodes = 3;
    private const int PeerOffset = 100;
    private const int AdminOffset = 200;
    private static readonly TimeSpan s_afterwards = TimeSpan.FromSeconds(2);
    private readonly int _port = Ports.FreeRun(Nodes, PeerOffset, AdminOffset);
    private readonly NodeProcess _dev;
    private readonly Lazy<Task> _end;

    public RampCluster()
    {
        _dev = NodeProcess.Start("dev", "--port", Text(_port), "--admin-port", Text(_port + AdminOffset));
        NodeApis = [.. Enumerable.Range(_port + AdminOffset, Nodes).Select(port => new AdminApi([port]))];
        Use = new NodeUse(NodeApis);
        _end = new Lazy<Task>(EndAsync);
    }

    public AdminApi Api => NodeApis[0];

    public NodeUse Use { get; }

    private AdminApi[] NodeApis { get; }

    /// <summary>The number of the node that leads each shard, from the first shard on.</summary>
    public async Task<int[]> LeadersAsync()
    {
        await Waiting.UntilAsync(
            () => _dev.Output.Contains("Ctrl-C", StringComparison.Ordinal), LiveCluster.ReadyTimeout,
            () => _dev.Errors + _dev.Output);
        return [.. (await Api.ShardsAsync()).OrderBy(shard => shard.Id).Select(shard => shard.Leader![1] - '0')];
    }

    /// <summary>Returns the Unix second in which the load began, and how many requests failed.</summary>
    public async Task<(long BeganS, long Errors)> BearAsync(DemoLoadPlan plan)
    {
        using var load = new CompareLoad([.. Enumerable.Range(_port, Nodes).Select(port => $"127.0.0.1:{port}")], plan);
        // To set all keys first would be an overload of its own, before the ramp.
        await load.ConnectAsync();
        var nowMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        var beganMs = CompareRun.StepAfter(nowMs, stepSeconds: 1);
        load.BeginIn(TimeSpan.FromMilliseconds(beganMs - nowMs));
        using var over = new CancellationTokenSource();
        var watching = Use.RunAsync(over.Token);
        await load.RunAsync(over.Token);
        await Waiting.LastAsync(s_afterwards);
        await over.CancelAsync();
        await watching;
        await Use.ReadAsync();
        return (beganMs / 1000, load.FailedFrom(0));
    }

    public ValueTask DisposeAsync() => new(_end.Value);

    private async Task EndAsync()
    {
        foreach (var api in NodeApis)
            api.Dispose();
        // Not killed: it deletes its folder.
        await _dev.StopAsync();
        await _dev.DisposeAsync();
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
