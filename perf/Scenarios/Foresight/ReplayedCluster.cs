using System.Globalization;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Scenarios.Foresight;

/// <summary>Three node processes that forecast and move nothing, and `bench --replay` on them.</summary>
internal sealed class ReplayedCluster : IAsyncDisposable
{
    /// <summary>Longer than this machine pauses: an election in the middle would be another load.</summary>
    private const int ElectionMs = 3_000;

    /// <summary>Each asks for one thing at a time: what comes in bundles costs next to nothing, and the less, the
    /// busier the machine is with other things.</summary>
    private const int Connections = 64;

    private const double ReadShare = 0.95;

    /// <summary>A read takes a node about a millisecond. With single keys most of the cost would be waking threads,
    /// which does not grow with demand.</summary>
    private const int KeysARead = 1_500;

    /// <summary>Enough for such reads in each of the 16,384 slots.</summary>
    private const int Keys = 25_000_000;

    /// <summary>More than a node of these replays ever takes. Unit: cores.</summary>
    public const double CapacityCores = 0.8;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);
    private readonly LiveCluster _cluster;
    private readonly LeaderLayout _layout;
    private readonly Lazy<Task> _end;

    private ReplayedCluster(LiveCluster cluster)
    {
        _cluster = cluster;
        Api = new AdminApi(cluster.AdminPorts);
        _layout = new LeaderLayout(Api, shard => NameOf(ReplayPlan.LeaderOf(shard)));
        _end = new Lazy<Task>(EndAsync);
    }

    public AdminApi Api { get; }

    /// <summary>The nodes take turns in leading the shards, as in every cluster that starts with nobody late.</summary>
    public static async Task<ReplayedCluster> StartAsync()
    {
        var shape = new ClusterShape
        {
            UsesProcesses = true,
            Nodes = ReplayPlan.Nodes,
            Shards = DayLoad.Shards,
            CapacityCores = CapacityCores,
            Loops = 1,
            More =
            [
                "--forecast-step-seconds", Text(ReplayPlan.StepSeconds),
                "--forecast-season-steps", Text(DayLoad.DaySteps), "--election-ms", Text(ElectionMs),
            ],
        };
        var cluster = new ReplayedCluster(await LiveCluster.StartAsync(shape));
        try
        {
            await cluster._layout.ReachAsync();
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Asked for by the run at its end, and by the session when it is interrupted: then the run fails, and
    /// must not end the process before all nodes are gone.</summary>
    public ValueTask DisposeAsync() => new(_end.Value);

    private async Task EndAsync()
    {
        Api.Dispose();
        await _cluster.DisposeAsync();
    }

    public Task<bool> IsLaidOutAsync() => _layout.HoldsAsync();

    public static string NameOf(int node) => $"n{node}";

    /// <summary>The horizon of the outlooks becomes that of the forecasts, and nothing moves.</summary>
    /// <param name="threshold">The limit of a node, as a share of its capacity.</param>
    public async Task SetPolicyAsync(double threshold)
    {
        var file = Path.Combine(_cluster.Folder, "policy.json");
        const double horizonMinutes = ReplayPlan.Horizon * ReplayPlan.StepSeconds / 60.0;
        await File.WriteAllTextAsync(file, $$"""
            {
              "format": 1, "mode": "off",
              "triggers": { "horizonMinutes": {{Text(horizonMinutes)}}, "threshold": {{Text(threshold)}} }
            }
            """);
        await CtlAsync("policy", "set", file);
    }

    public async Task ImportAsync(string history)
    {
        var file = Path.Combine(_cluster.Folder, "history.csv");
        await File.WriteAllTextAsync(file, history);
        await CtlAsync("series", "import", file);
    }

    /// <summary>An even load on all shards, like that of a replay. Unit of <paramref name="rate"/>: operations a
    /// second.</summary>
    public async Task ServeAsync(double rate, int seconds)
    {
        await using var bench = NodeProcess.Start([.. BenchWords(rate, seconds)]);
        await bench.WaitForExitAsync(TimeSpan.FromSeconds(seconds) + Patience);
        new ToolResult(bench.ExitCode, bench.Output, bench.Errors).Checked();
    }

    /// <summary>A step of the trace takes as long as one of the forecasts.</summary>
    public async Task<Replay> ReplayAsync(ReplayPlan plan)
    {
        var file = Path.Combine(_cluster.Folder, "replay.csv");
        await File.WriteAllTextAsync(file, plan.ReplayText());
        const int seconds = ReplayPlan.Steps * ReplayPlan.StepSeconds;
        var bench = NodeProcess.Start([.. BenchWords(plan.PeakOps, seconds),
            "--replay", file, "--speed", Text(DayLoad.StepSeconds / ReplayPlan.StepSeconds)]);
        await Waiting.UntilAsync(
            () => bench.Output.Contains(" ops/s", StringComparison.Ordinal) || bench.HasExited, Patience,
            () => bench.Errors);
        // Its first line comes when its first second is over.
        return new Replay(bench, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - 1_000, seconds);
    }

    /// <summary>A measure of every shard or node, at the forecast step.</summary>
    public async Task<SeriesView[]> MeasuredAsync(string kind, string metric) =>
        await Api.SeriesAsync(
            $"kind={kind}&metric={metric}&step={ReplayPlan.StepSeconds}&points={2 * ReplayPlan.Steps}");

    private string[] BenchWords(double rate, int seconds) =>
    [
        "bench", "--endpoints", string.Join(',', _cluster.Endpoints),
        "--rate", Text(rate), "--seconds", Text(seconds),
        "--keys", Text(Keys), "--multi-key-get", Text(KeysARead), "--reads", Text(ReadShare),
        "--connections", Text(Connections), "--pipeline", "1",
    ];

    private Task CtlAsync(params string[] words) => Ctl.RunAsync(_cluster.AdminPorts[0], words);

    private static string Text(double number) => number.ToString(CultureInfo.InvariantCulture);
}

/// <summary>A bench that runs. Unit of <paramref name="BeganUnixMs"/>: ms.</summary>
internal sealed record Replay(NodeProcess Bench, long BeganUnixMs, int Seconds) : IAsyncDisposable
{
    private static readonly TimeSpan EndPatience = TimeSpan.FromSeconds(30);

    /// <summary>When a step of the plan begins.</summary>
    public long At(int step) => BeganUnixMs + (step * ReplayPlan.StepSeconds * 1000L);

    /// <summary>Waits for its end; the lines that sum it up.</summary>
    public async Task<string[]> EndAsync()
    {
        await Bench.WaitForExitAsync(TimeSpan.FromSeconds(Seconds) + EndPatience);
        var lines = new ToolResult(Bench.ExitCode, Bench.Output, Bench.Errors).Checked().Split('\n');
        return [.. lines.Where(line => line.Contains("operations in", StringComparison.Ordinal)
            || line.StartsWith("errors ", StringComparison.Ordinal))];
    }

    public ValueTask DisposeAsync() => Bench.DisposeAsync();
}
