using ShardStore.Balancer;
using ShardStore.Resp;
using ShardStore.Tests.Nodes;

namespace ShardStore.Scenarios.Balancing;

/// <summary>Four nodes under the default policy, of which the first runs short of something other than CPU.</summary>
internal static class ScarcityBenchmark
{
    private const string OverLimit = "Seconds over the limit";
    private const int Nodes = 4;
    private const int Shards = 12;
    private const int Seconds = 150;
    private const int ValueBytes = 32 << 10;

    public static Benchmark Of(IReadOnlyList<Shortage> shortages) => new(
        "scarce", [.. shortages.SelectMany(each => new[] { Under(each, "reactive"), Under(each, "predictive") })])
    {
        Judge = results => results.Expect(
            shortages.All(each => results.Median($"{each.Name}, predictive", OverLimit)
                <= results.Median($"{each.Name}, reactive", OverLimit)),
            "predictive balancing is nowhere over a limit for longer than reactive balancing"),
    };

    private static Scenario Under(Shortage shortage, string balancer) =>
        new($"{shortage.Name}, {balancer}", run => PlayAsync(run, shortage))
        {
            Cluster = new ClusterShape
            {
                Nodes = Nodes,
                Shards = Shards,
                Loops = 1,
                MemoryMb = shortage.Resource == Resource.Memory ? 4096 : 64,
                CheckpointMb = shortage.Fills ? 8 : 64,
                Balancer = balancer,
                OnDisk = true,
                More = ["--disk-reserve-mb", $"{Shortage.DiskReserveMb}", .. Testbed.SlowElections],
                OfFirst = (shortage.Wrapper, shortage.Options),
            },
            Prepare = shortage.Resource != Resource.DiskSpace ? null
                : async empty => empty.Own(await SmallDisk.MountAsync(empty.DirOf(0), shortage.Mebibytes)),
        };

    /// <summary>One slot in each shard that the first node leads.</summary>
    /// <param name="mebibytesAt">Of all of them together, per second.</param>
    private static Load Start(Run run, Shortage shortage, bool reads, Func<double, double> mebibytesAt) => run.Start(
    [
        .. Enumerable.Range(0, Shards / Nodes).Select(led => RangeDemand.Part(led * Nodes, Shards).First)
            .Select(slot => run.Cluster.Clients with
            {
                Keys = (shortage.Fills ? 60_000L : 8) * HashSlot.Count,
                Reads = reads ? 1 : 0,
                ValueBytes = ValueBytes,
                HasDistinctValues = true,
                Connections = 4,
                Demand = new RangeDemand(
                    (slot, slot), at => mebibytesAt(at) * Shortage.Mebibyte / ValueBytes * Nodes / Shards),
            }),
    ]);

    private static async Task PlayAsync(Run run, Shortage shortage)
    {
        var reads = shortage.Resource == Resource.Network;
        if (reads)
        {
            await using (Start(run, shortage, reads: false, _ => shortage.Demand.First))
                await run.WaitAsync(3);
        }
        var (beganS, shares) = (Run.UnixSeconds, new List<double>());
        var load = Start(
            run, shortage, reads,
            at => double.Lerp(shortage.Demand.First, shortage.Demand.Last, (at - beganS) / Seconds));
        await run.SecondsUntilAsync(Seconds, async () =>
        {
            shares.Add(shortage.ShareOf((await run.Api.NodesAsync()).Single(node => node.Number == 1).Utilization!));
            return false;
        });
        // A single second may be a checkpoint.
        double[] smoothed = [.. shares.Skip(2).Select((_, first) => Results.Median(shares.GetRange(first, 3)))];
        var moves = await run.Cluster.MovesAsync();
        run.Record(OverLimit, smoothed.Count(share => share > shortage.Limit));
        run.Record("Highest use %", 100 * smoothed.Max());
        run.Record("Moves", moves.Length);
        run.Record("MB copied", moves.Sum(move => move.BytesMoved) / 1e6);
        run.Record("Errors", load.Take().Errors);
    }
}
