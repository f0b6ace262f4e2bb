namespace ShardStore.Balancer;

/// <summary>A decision to start or stop spreading a shard's reads evenly over its voters.</summary>
public sealed record ReadSpread(ShardId Shard, bool IsOn, string Explanation);
