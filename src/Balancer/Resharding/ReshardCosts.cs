using ShardStore.Balancer.Learning;

namespace ShardStore.Balancer;

/// <summary>What a split or merge takes. Every replica copies its own data into the new shards.</summary>
internal static class ReshardCosts
{
    public const double BytesPerSecond = 50e6;
    public const double CpuSecondsPerByte = 4e-9;

    /// <summary>Creating, sealing and opening the groups, whatever their size.</summary>
    public const double StagesSeconds = 5;

    public static double CopySeconds(double bytes) => bytes / BytesPerSecond;

    public static double Seconds(double bytes) => CopySeconds(bytes) + StagesSeconds;

    /// <summary>The effort of a split, before the policy's weight.</summary>
    public static double Points(ShardLoad shard, int pieces) =>
        ObjectiveParts.EffortOf((double)shard.SizeBytes * shard.Replicas.Length, 0, 0)
        + (ObjectiveParts.PointsPerShard * (pieces - 1));
}
