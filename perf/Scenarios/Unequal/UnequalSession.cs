using ShardStore.Balancer;
using ShardStore.Tests.Nodes;

namespace ShardStore.Scenarios.Unequal;

/// <summary>Four node processes with kernel CPU limits, of which the first differs from the others.</summary>
internal sealed class UnequalSession(string trial, TextWriter output) : IAsyncDisposable
{
    public const int Nodes = 4;
    public const int Shards = 16;
    public const double Cores = 0.3;

    public static readonly string[] Trials = ["entry", "quota", "slow"];

    private readonly CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;

    /// <summary>True if the trial has met its goals.</summary>
    public Task<bool> RunAsync()
    {
        var running = RunTrialAsync();
        _running = running;
        return running;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task<bool> RunTrialAsync()
    {
        if (CpuLimit.Missing() is { } missing)
            throw new InvalidOperationException(missing);
        CpuLimit[] limits =
            [.. Enumerable.Range(0, Nodes).Select(node => CpuLimit.Make($"shardstore-{Environment.ProcessId}-{node}"))];
        try
        {
            await using var cluster = await LiveCluster.StartAsync(Shape());
            using var api = new AdminApi(cluster.AdminPorts);
            await new LeaderLayout(api, shard => $"n{((shard - 1) % Nodes) + 1}").ReachAsync();
            await api.SetPolicyAsync(PolicyDocument.Write(trial == "entry" ? EntryTrial.Policy : ShareTrial.Policy));
            foreach (var (node, limit) in limits.Index())
            {
                limit.Add(cluster.ProcessOf(node).Id);
                limit.Set(node == 0 && trial == "quota" ? Cores / 2 : Cores);
            }
            return trial == "entry"
                ? await new EntryTrial(api, output).RunAsync(cluster.StandalonePorts[0], _stop.Token)
                : await new ShareTrial(api, output).RunAsync(cluster.Endpoints, _stop.Token);
        }
        finally
        {
            Array.ForEach(limits, limit => limit.Dispose());
        }
    }

    private ClusterShape Shape() => new()
    {
        UsesProcesses = true,
        HasStandalonePorts = true,
        Nodes = Nodes,
        Shards = Shards,
        CapacityCores = Cores,
        Loops = 1,
        More =
        [
            "--election-ms", "3000", "--forecast-step-seconds", $"{(trial == "entry" ? EntryTrial.StepSeconds : 10)}",
            "--forecast-season-steps", $"{EntryTrial.DaySeconds / EntryTrial.StepSeconds}",
        ],
        // Code that is not optimized stands in for a slower processor.
        OfFirst = (trial == "slow" ? ["env", "DOTNET_ReadyToRun=0", "DOTNET_JITMinOpts=1"] : [], []),
    };
}
