namespace ShardStore.Node.Interfaces.Admin.Contracts;

/// <summary>GET /api/v1/shards/{shard}/replicas. The state is inSync, behind, unreachable or unknown.</summary>
public sealed record ReplicaHealthView(string Node, bool IsVoter, string State, long LagEntries);
