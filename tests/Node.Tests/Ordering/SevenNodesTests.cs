using System.Buffers;
using System.IO.Hashing;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Hosting;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Tests;

namespace ShardStore.Node.Tests.Ordering;

/// <summary>A cluster with the history of many shards, while those who decide leave one after the other.</summary>
[Collection(Telemetry.MeasuredAlone.Name)]
public sealed class SevenNodesTests(ITestOutputHelper output)
{
    private const int Nodes = 7;
    private const int ShardsOnRecord = 1_000;
    private const int StepSeconds = 300;

    /// <summary>A turn that computes for longer holds up shards.</summary>
    private const long StallMicros = 500_000;

    private readonly long _nowSeconds = DateTimeOffset.UtcNow.ToUnixTimeSeconds();

    /// <summary>A cluster keeps 15 days, which cost minutes of CPU. CI spends them on the default control plane.
    /// </summary>
    [LongTheory]
    [InlineData(ControlPlaneKind.DotNext, 15)]
    [InlineData(ControlPlaneKind.Builtin, 1)]
    [SoakRow(ControlPlaneKind.Builtin, 15)]
    public async Task Voters_are_replaced_one_by_one_with_a_long_history_and_no_loop_stalls(
        ControlPlaneKind kind, int days)
    {
        var steps = days * 86_400 / StepSeconds;
        // Otherwise, the result would depend on whether an earlier test has loaded the JSON serializers.
        CodeWarmUp.Run();
        await using var nodes = await OrderedNodes.StartAsync(Nodes, others: 1, kind);
        var began = Environment.TickCount64;
        await nodes.ChangeAsync(steps, step => new AppendHistory(BatchOf(steps - step)));
        output.WriteLine($"{kind}: {steps} steps of {ShardsOnRecord} shards, {BatchOf(1).Length} bytes each, in "
            + $"{Environment.TickCount64 - began} ms");
        began = Environment.TickCount64;
        await nodes.StartAsync(Nodes + 1);
        output.WriteLine($"{kind}: a node entered in {Environment.TickCount64 - began} ms");
        for (var node = 1; node <= 3; node++)
        {
            began = Environment.TickCount64;
            await ReplaceAsync(nodes, node);
            output.WriteLine($"{kind}: n{node} left in {Environment.TickCount64 - began} ms");
        }
        var (longest, where) = nodes.SlowTurns.DefaultIfEmpty().Max();
        output.WriteLine($"{kind}: {nodes.SlowTurns.Count} slow turns, at most {longest / 1000} ms of CPU {where}");
        var last = new SeriesKey(SeriesKind.Shard, ShardsOnRecord, LoadMetric.CpuMicrosPerSecond);
        foreach (var node in nodes.Running)
        {
            Assert.Equal(steps, await OrderedNodes.ReadAsync(node, CountBatches));
            // A node merges its history for 5 ms per tick, so a busy machine slows it down considerably.
            await Waiting.UntilAsync(
                () => !node.Loads.IsCatchingUp, TimeSpan.FromMinutes(6), () => $"{node.Options.Id} lacks history");
            // The oldest steps have become too old meanwhile.
            Assert.InRange(node.Loads.Series(last, StepSeconds).Values.Count(float.IsFinite), steps - 3, steps);
        }
        Assert.True(longest < StallMicros, $"a turn took {longest / 1000} ms {where}");
    }

    /// <summary>Drained, removed and stopped, and somebody else votes in its place.</summary>
    private static async Task ReplaceAsync(OrderedNodes nodes, int node)
    {
        await nodes.EnsureAsync(new SetDraining(node, true), state => state.Nodes[node].Draining);
        await OrderedNodes.UntilAsync(
            () => nodes.Running.All(any => any.Core.Routing.Map.Shards.All(
                shard => shard.Replicas.All(copy => copy.Node != node))),
            () => $"n{node} still holds copies; moves: "
                + string.Join('\n', nodes[node].Core.Meta.State.Migrations.Values) + nodes.Failures);
        await nodes.RemoveAsync(node);
        await nodes.WaitReadyAsync();
        var voters = Array.Empty<int>();
        await OrderedNodes.UntilAsync(
            () =>
            {
                var leader = nodes.Running.Select(any => any.Core.Meta.Consensus).FirstOrDefault(any => any.IsLeader);
                voters = [.. leader?.Members.Voters ?? []];
                return !voters.Contains(node) && voters.Length == leader?.VotersMax;
            },
            () => $"voters are {string.Join(", ", voters)}{nodes.Failures}");
    }

    /// <summary>A batch that was proposed again after an election counts once.</summary>
    private static int CountBatches(MetaGroup meta) =>
        meta.Machine.ReadHistory().Where(IsOurs).Select(batch => XxHash128.HashToUInt128(batch)).Distinct().Count();

    /// <summary>The controller adds a batch each minute, of the few shards that really run.</summary>
    private static bool IsOurs(byte[] batch) => batch.Length > ShardsOnRecord * LoadMeasure.OfShards.Count;

    /// <summary>As a controller writes it: each measure of each shard in one step.</summary>
    private byte[] BatchOf(int stepsAgo)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var writer = new LoadBatchWriter(bytes);
        writer.Head(_nowSeconds + (20 * 86_400));
        int[] ids = [.. Enumerable.Range(1, ShardsOnRecord)];
        foreach (var measure in LoadMeasure.OfShards)
        {
            writer.Block(new LoadBlock
            {
                Kind = SeriesKind.Shard,
                Metric = measure.Whole,
                WidthSeconds = StepSeconds,
                FirstBucket = (_nowSeconds / StepSeconds) - stepsAgo,
                Buckets = 1,
                Ids = ids,
                Codes = [.. ids.Select(id => LoadCode.Of((id * 37 % 1_000) + stepsAgo))],
            });
        }
        return bytes.WrittenSpan.ToArray();
    }
}
