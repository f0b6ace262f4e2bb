namespace ShardStore.Balancer;

/// <summary>What was measured from the nodes of one zone to those of another, or to others of the same zone. Where only
/// one direction is listed, the planner assumes the other to be the same.</summary>
/// <param name="From">The name of the sending zone.</param>
/// <param name="To">The name of the receiving zone.</param>
/// <param name="RoundTripMicros">The network's own delay, without the time that busy nodes add.</param>
/// <param name="BytesPerSecond">What one copy can reach; 0 if it has not been measured yet.</param>
public readonly record struct ZoneLink(string From, string To, double RoundTripMicros, double BytesPerSecond);
