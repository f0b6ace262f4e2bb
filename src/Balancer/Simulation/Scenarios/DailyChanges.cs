namespace ShardStore.Balancer.Simulation;

/// <summary>Groups of shards that take turns at a daily job which does not change their request rate. The cluster is
/// sized for one group's job.</summary>
internal static class DailyChanges
{
    private const int Groups = 6;

    /// <summary>The part of its turn in which a group writes large values.</summary>
    private const double JobPart = 0.75;

    /// <summary>A full queue is this many times the size of an empty one.</summary>
    private const double QueueFactor = 4;

    /// <summary>The part of its turn in which a queue fills, and also the part in which it drains.</summary>
    private const double QueueRampPart = 1 / 24.0;

    /// <summary>The part of all disks that the data takes at its peak.</summary>
    private const double DiskFill = 0.72;

    private static readonly RequestMix s_usual = new(0.05, ShardTraits.BytesPerOp, 10);
    private static readonly RequestMix s_job = new(1, 4096, 4096);

    private static readonly RequestMix s_mean = new(
        Mean(s_usual.WriteShare, s_job.WriteShare), Mean(s_usual.Bytes, s_job.Bytes),
        Mean(s_usual.WrittenBytes, s_job.WrittenBytes));

    /// <summary>The cluster is sized for the mean mix of all shards during a job.</summary>
    public static ClusterRules RulesForLargeWrites(ClusterRules rules) =>
        rules with { ReadShare = (1 - s_mean.WriteShare, 1 - s_mean.WriteShare) };

    public static (ClusterDesign, ShardChanges) LargeWrites(ClusterDesign design, DemandTable demand)
    {
        var shards = Array.ConvertAll(
            design.Shards, shard => shard with { Bytes = s_mean.Bytes, WrittenBytes = s_mean.WrittenBytes });
        var mixes = Rows(demand, (_, turn) => turn < JobPart ? s_job : s_usual);
        return (design with { Shards = shards }, new ShardChanges(mixes, new float[]?[shards.Length]));
    }

    public static (ClusterDesign, ShardChanges) Queues(ClusterDesign design, DemandTable demand)
    {
        var sizes = Rows(demand, (shard, turn) => (float)(design.Shards[shard].SizeBytes
            * double.Lerp(1, QueueFactor, Math.Clamp(Math.Min(turn, 1 - turn) / QueueRampPart, 0, 1))));
        var peak = Enumerable.Range(0, demand.SeasonSteps)
            .Max(step => sizes.Select((row, shard) => (double)row[step] * design.Placement[shard].Length).Sum());
        var disk = new ResourceAmounts(0, 0, peak / design.Nodes / DiskFill, 0);
        return (design with { Capacities = [.. Enumerable.Repeat(disk, design.Nodes)] },
            new ShardChanges(new RequestMix[]?[sizes.Length], sizes));
    }

    private static double Mean(double usual, double job) => double.Lerp(usual, job, 1.0 / Groups);

    /// <summary>A value for each shard and step, from the number of turns since the shard's own turn began.</summary>
    private static T[][] Rows<T>(DemandTable demand, Func<int, double, T> value) =>
    [
        .. Enumerable.Range(0, demand.Shards).Select(shard => Enumerable.Range(0, demand.Steps + 1)
            .Select(step => value(shard, (((double)step * Groups / demand.SeasonSteps) + shard) % Groups)).ToArray()),
    ];
}
