namespace ShardStore.Node.Interfaces.Admin.Contracts;

/// <summary>GET /api/v1/backups: when each shard was last sent to a backup client.</summary>
public sealed record BackupsView
{
    /// <summary>The shards that a node has sent since it started, the least recent first.</summary>
    public required IReadOnlyList<ShardBackupView> Shards { get; init; }

    /// <summary>Nodes that are not included, because they are down or did not respond.</summary>
    public required IReadOnlyList<string> MissingNodes { get; init; }
}

/// <summary><paramref name="Bytes"/> is null if the client already had the current contents.</summary>
public sealed record ShardBackupView(int Shard, string Node, long UnixMs, long? Bytes);

/// <summary>POST /api/v1/cuts/{id}: whether the stage is complete, and this node's shards in the cut.</summary>
public sealed record CutView(bool IsComplete, IReadOnlyList<int> Shards);
