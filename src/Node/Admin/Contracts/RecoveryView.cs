namespace ShardStore.Node.Admin.Contracts;

/// <summary>GET and POST /api/v1/recovery: what a recovery from a lost majority still has to do.</summary>
/// <param name="Lost">The lost nodes that are still members.</param>
/// <param name="Survivors">The other members.</param>
/// <param name="Metadata">Null if the cluster metadata has a majority.</param>
/// <param name="Shards">The shards that have lost their majority.</param>
public sealed record RecoveryView(
    IReadOnlyList<string> Lost, IReadOnlyList<string> Survivors, RecoveredGroupView? Metadata,
    IReadOnlyList<RecoveredShardView> Shards)
{
    /// <summary>No work remains, and every shard has a leader.</summary>
    public bool IsComplete { get; init; }

    public bool FinalizesUpgrade { get; init; }

    /// <summary>The location of the continuous backup, which may contain later writes than the survivors.</summary>
    public string? Backup { get; init; }
}

/// <summary>The node whose replica continues. Changes that were acknowledged after that time may be lost.</summary>
public sealed record RecoveredGroupView(string Node, long LossAfterUnixMs);

/// <summary><paramref name="Survivor"/> is null if all keys of the shard are lost.</summary>
public sealed record RecoveredShardView(int Shard, int FirstSlot, int LastSlot, RecoveredGroupView? Survivor);

public sealed record RecoveryRequest(IReadOnlyList<string> Lost, bool AllowEmpty = false);
