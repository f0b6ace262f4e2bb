using System.Numerics.Tensors;

namespace ShardStore.Balancer;

/// <summary>What every shard takes of one resource, as leader and as follower, at its present mix
/// and size. <see cref="CostOutlook"/> has the later ones.</summary>
internal sealed class ShardCosts
{
    /// <summary>Attribution may lower the model's cost by that factor; beyond it the sample is taken for a
    /// glitch.</summary>
    private const double AttributionFactorMax = 20;

    private static readonly ShardDemand s_evenMix = new(1, 1, 0);

    private readonly double[] _leader;
    private readonly double[] _follower;
    private readonly Func<ShardLoad, (double Leader, double Follower)> _price;

    private ShardCosts(ShardLoad[] shards, Func<ShardLoad, (double Leader, double Follower)> price)
    {
        (_leader, _follower, _price) = (new double[shards.Length], new double[shards.Length], price);
        for (var i = 0; i < shards.Length; i++)
            (_leader[i], _follower[i]) = price(shards[i]);
    }

    public int Count => _leader.Length;

    /// <summary>What the costs have been scaled by.</summary>
    public double Factor { get; private set; } = 1;

    /// <summary>Cores per op: the cost model at the shard's own mix of reads and writes, corrected by CPU that was
    /// attributed to it.</summary>
    public static ShardCosts OfCpu(ShardLoad[] shards, CostModel model) =>
        new(shards, shard => CoresPerOp(shard.Demand, shard.AttributedCpuCores, model));

    /// <summary>Bytes of an op, or those of a replica where the resource is filled.</summary>
    public static ShardCosts OfBytes(ShardLoad[] shards, Resource resource) => new(shards, shard =>
    {
        var ops = Math.Max(1, shard.Demand.OpsPerSecond);
        var (served, written) = (shard.Demand.BytesPerSecond / ops, shard.WrittenBytesPerSecond / ops);
        var missed = shard.DiskReadsPerSecond / ops;
        return resource switch
        {
            Resource.Network => (served + ((shard.Replicas.Length - 1) * written), written),
            Resource.DiskWrites => (written, written),
            // A follower has to read only the keys that are written.
            Resource.DiskReads => (missed, missed * shard.Demand.WritesPerSecond / ops),
            _ => (shard.SizeBytes, shard.SizeBytes),
        };
    });

    public double Of(int shard, ReplicaRole role) =>
        role == ReplicaRole.Leader ? _leader[shard] : role == ReplicaRole.Follower ? _follower[shard] : 0;

    public (double Leader, double Follower) Unscaled(ShardLoad shard) => _price(shard);

    public void Scale(double factor)
    {
        Factor *= factor;
        TensorPrimitives.Multiply(_leader, factor, _leader);
        TensorPrimitives.Multiply(_follower, factor, _follower);
    }

    /// <summary>Of one shard, before any scaling.</summary>
    /// <param name="asked">What clients ask of it now.</param>
    /// <param name="attributedCores">CPU that the leader attributed to it; null where it could not.</param>
    /// <param name="model">What an op costs without knowing the shard.</param>
    public static (double Leader, double Follower) CoresPerOp(
        ShardDemand asked, double? attributedCores, CostModel model)
    {
        var demand = asked.OpsPerSecond > 0 ? asked : s_evenMix;
        var leader = model.LeaderCores(demand) / demand.OpsPerSecond;
        var follower = model.FollowerCores(demand) / demand.OpsPerSecond;
        // Below one op a second the attributed CPU is housekeeping, not the price of an op.
        if (attributedCores is not { } attributed || asked.OpsPerSecond < 1)
            return (leader, follower);
        var measured = Math.Max(attributed / asked.OpsPerSecond, leader / AttributionFactorMax);
        return (measured, leader > 0 ? measured * follower / leader : 0);
    }
}
