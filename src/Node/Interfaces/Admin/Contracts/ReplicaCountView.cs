using System.Text.Json.Serialization;

namespace ShardStore.Node.Interfaces.Admin.Contracts;

/// <summary>GET /api/v1/replicas: the replica count, and how far the shards are from it.</summary>
public sealed record ReplicaCountView
{
    public required int Count { get; init; }

    /// <summary>The count, or the number of nodes if that is smaller: a node holds one replica of a shard.</summary>
    public required int EffectiveCount { get; init; }

    public required int ShardCount { get; init; }

    /// <summary>Shards with fewer replicas than the effective count, whether their nodes are up or not.</summary>
    public required int ShardsBelow { get; init; }

    public required int ShardsAbove { get; init; }

    /// <summary>Why the missing replicas cannot be added until an operator acts.</summary>
    public string? Problem { get; init; }
}

/// <summary>PUT /api/v1/replicas.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record ReplicaCountRequest(int Count);
