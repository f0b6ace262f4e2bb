namespace ShardStore.Balancer;

/// <summary>The rate of the requests across shards that use both of two shards. If the two are the same, it is the rate
/// of all such requests that use this shard.</summary>
public readonly record struct JointUse(ShardId One, ShardId Other, double PerSecond);
