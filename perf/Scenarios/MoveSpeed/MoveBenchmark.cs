using ShardStore.Client;
using ShardStore.Tests.Nodes;

namespace ShardStore.Scenarios.MoveSpeed;

/// <summary>How fast a large shard moves without the policy's limit, beside a plain copy of its files, and what other
/// clients notice of a move with that limit. Each round measures all of it on the same three nodes.</summary>
internal static class MoveBenchmark
{
    private const int Shard = 1;
    private const string Speed = "Move MB/s";
    private const string CopySpeed = "Plain copy MB/s";
    private const string Before = "p99 ms before";
    private const string During = "p99 ms during a move";
    private const string Name = "moves";

    /// <summary>Two replicas, so that there is always a node to move to.</summary>
    private static readonly ClusterShape s_shape = new() { Nodes = 3, Shards = 3, Replicas = 2, OnDisk = true };

    public static Benchmark Of(int megabytes, int rounds) =>
        new(Name, new Scenario(Name, run => PlayAsync(run, megabytes, rounds)) { Cluster = s_shape }) { Judge = Judge };

    private static void Judge(Results results)
    {
        results.Expect(
            results.Median(Name, Speed) >= Math.Min(200, 0.7 * results.Median(Name, CopySpeed)),
            "a move reaches 200 MB/s, or 70% of a plain copy");
        results.Expect(
            results.Median(Name, During) <= Math.Max(25, 2 * results.Median(Name, Before)),
            "a move at most doubles the p99, or leaves it below 25 ms");
    }

    private static async Task PlayAsync(Run run, int megabytes, int rounds)
    {
        await using (var client = await ShardStoreClient.ConnectAsync(
            new ClientOptions { Endpoints = run.Cluster.Nodes.Endpoints, Deadline = TimeSpan.FromSeconds(60) }))
            await MoveFilling.RunAsync(client, Shard, s_shape.Shards, megabytes * 1_000_000L);
        // The first move also compiles its code.
        await MoveAsync(run);
        for (var round = 1; round <= rounds; round++)
        {
            await run.Api.SetPolicyAsync("""{"format":1,"limits":{"bytesPerSecondMax":100000000000}}""");
            var leader = run.Cluster.Nodes.DirOf((await run.Api.ShardAsync(Shard)).Leader![1] - '1');
            var files = Directory.GetDirectories(Path.Combine(leader, "shards"), $"g{Shard:d5}-*").Single();
            run.Record(CopySpeed, PlainCopy.Measure(files, run.Cluster.Nodes.Folder).MbPerSecond);
            var move = await MoveAsync(run);
            run.Record(Speed, move.View.BytesTotal / 1e6 / move.Seconds);
            await run.Api.SetPolicyAsync("""{"format":1}""");
            await using var load = run.Start(
                run.Cluster.Clients with { Keys = 1_000, ValueBytes = 1_000, Connections = 12, Pipeline = 1 });
            await run.WaitAsync(2);
            run.Record(Before, (await load.MeasureAsync(run, 10)).MsP99);
            await MoveAsync(run);
            run.Record(During, load.Take().MsP99);
            run.Expect(load.Errors.Count == 0, "no request fails");
        }
    }

    private static async Task<Move> MoveAsync(Run run)
    {
        var move = await run.Cluster.MoveAsync(Shard, shard => shard.Leader!);
        await move.WaitEndAsync();
        run.Expect(move.View.Stage == "Done", $"the move finishes: {move}");
        return move;
    }
}
