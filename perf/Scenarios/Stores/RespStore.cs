using ShardStore.Cli.Tools.Bench;

namespace ShardStore.Scenarios.Stores;

/// <summary>How all stores that speak the Redis protocol are loaded.</summary>
internal static class RespStore
{
    /// <summary>Enough that every shard gets some.</summary>
    private const int ProbeKeys = 2_000;

    private static int s_lastSeed;

    public static Task FillAsync(IReadOnlyList<string> endpoints, KeySet keys, CancellationToken stop) =>
        LoadGenerator.FillAsync(OptionsFor(Workload.Mixed, keys, endpoints), stop);

    public static Task FillAsync(IReadOnlyList<string> endpoints, Workload load, CancellationToken stop) =>
        LoadGenerator.FillAsync(OptionsFor(load with { Command = load.Fill }, KeySet.Small, endpoints), stop);

    /// <summary>Returns when every part of the store takes writes.</summary>
    public static Task ProbeAsync(IReadOnlyList<string> endpoints, KeySet keys, CancellationToken stop) =>
        FillAsync(endpoints, keys with { Keys = ProbeKeys }, stop);

    public static Task<BenchReport> LoadAsync(
        IReadOnlyList<string> endpoints, Workload load, KeySet keys, int seconds, CancellationToken stop) =>
        LoadGenerator.RunAsync(
            OptionsFor(load, keys, endpoints) with { Seconds = seconds, Distribution = keys.Distribution }, null, stop);

    /// <summary>The same for endpoints that each serve all keys.</summary>
    public static Task<BenchReport> LoadRoundRobinAsync(
        IReadOnlyList<string> endpoints, Workload load, KeySet keys, int seconds, CancellationToken stop)
    {
        var options = OptionsFor(load, keys, endpoints) with { OneNodeEach = false, RoundRobin = true };
        return LoadGenerator.RunAsync(options with { Seconds = seconds, Distribution = keys.Distribution }, null, stop);
    }

    private static BenchOptions OptionsFor(Workload load, KeySet keys, IReadOnlyList<string> endpoints) => new()
    {
        Endpoints = endpoints,
        Connections = load.Connections,
        Pipeline = load.Pipeline,
        Reads = load.Reads,
        Command = load.Command,
        Keys = load.Command is null ? keys.Keys : load.Keys,
        ValueBytes = keys.ValueBytes,
        HasDistinctValues = keys.LimitMb is not null,
        OneNodeEach = true,
        // SADD must not find the members of the previous round. Checked values depend on the seed.
        Seed = load.Command is null ? 1 : Interlocked.Add(ref s_lastSeed, load.Connections),
        CheckReplies = load.Command is null,
        ReplyTimeoutMs = 30_000,
    };
}
