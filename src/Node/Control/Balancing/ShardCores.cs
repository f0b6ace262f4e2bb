using System.Numerics.Tensors;
using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Control.Balancing;

/// <summary>The most CPU that a shard needs in each hour of the forecast season, in cores.</summary>
/// <param name="Range">Its slots.</param>
/// <param name="Leader">What its leader needs.</param>
/// <param name="Follower">What each follower needs.</param>
internal sealed record ShardCores(ShardRange Range, float[] Leader, float[] Follower)
{
    /// <summary>A week includes the busiest day.</summary>
    private const int Seasons = 7;

    public static ShardCores Idle(ShardRange range) =>
        new(range, new float[SlotHistory.Hours], new float[SlotHistory.Hours]);

    /// <summary>Takes the recent seasons from the history, and announced events from the forecast.</summary>
    public static ShardCores Of(ShardRange range, LoadKeeper loads, ControllerRound? round, long nowMs)
    {
        var (cores, costs) = (Idle(range), round?.Snapshot.Costs ?? CostModel.Prior);
        var (stepMs, firstMs) = (1000L * loads.StepSeconds, nowMs - (Seasons * loads.SeasonMs));
        var (ops, writes, cpu) = (
            Read(LoadMeasure.Ops), Read(new(LoadMetric.WritesPerSecond)), Read(new(LoadMetric.CpuMicrosPerSecond)));
        var sums = (Ops: 0.0, Leader: 0.0, Follower: 0.0);
        foreach (var (step, rate) in ops.Values.Index().Where(each => float.IsFinite(each.Item)))
        {
            var atMs = ops.StartUnixMs + (step * stepMs);
            var written = Math.Min(rate, float.MaxNumber(0, writes.At(atMs)));
            var demand = new Balancer.ShardDemand(rate - written, written, 0);
            var leader = double.MaxNumber(costs.LeaderCores(demand), cpu.At(atMs) / 1e6);
            Raise(atMs, leader, costs.FollowerCores(demand));
            sums = (sums.Ops + rate, sums.Leader + leader, sums.Follower + costs.FollowerCores(demand));
        }
        var forecast = sums.Ops > 0 ? round?.ForecastOf(range.Id) : null;
        for (var step = 0; step < forecast?.Steps; step++)
        {
            var share = forecast.At(step + 1, 0.5) / sums.Ops;
            Raise(nowMs + (long)(1000 * step * forecast.StepSeconds), share * sums.Leader, share * sums.Follower);
        }
        return cores;

        LoadSeries Read(LoadMeasure measure) => loads.Series(
            new MeasureKey(SeriesKind.Shard, range.Id, measure), loads.StepSeconds, firstBucket: firstMs / stepMs);

        void Raise(long atMs, double leader, double follower)
        {
            var hour = SlotHistory.HourOf(atMs, loads.SeasonMs);
            cores.Leader[hour] = Math.Max(cores.Leader[hour], (float)leader);
            cores.Follower[hour] = Math.Max(cores.Follower[hour], (float)follower);
        }
    }

    /// <summary>What so many replicas need together.</summary>
    public float[] Total(int replicas)
    {
        var total = new float[Leader.Length];
        TensorPrimitives.MultiplyAdd(Follower, replicas - 1, Leader, total);
        return total;
    }
}
