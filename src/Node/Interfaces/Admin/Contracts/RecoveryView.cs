namespace ShardStore.Node.Interfaces.Admin.Contracts;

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

    /// <summary>The transactions across shards that the recovery leaves incomplete, oldest first. Only GET returns
    /// them, and only until the recovery is applied.</summary>
    public IReadOnlyList<IncompleteTransactionView>? IncompleteTransactions { get; init; }

    /// <summary>That list may be wrong or lack transactions, because the logs could not be read far enough.</summary>
    public bool? IsTransactionListPartial { get; init; }
}

/// <summary>A transaction, or several that were committed together.</summary>
/// <param name="UnixMs">The time of the commit, if it is known.</param>
/// <param name="Applied">The shards that keep their part.</param>
/// <param name="Missing">The shards that lose it.</param>
public sealed record IncompleteTransactionView(
    long? UnixMs, IReadOnlyList<TransactionPartView> Applied, IReadOnlyList<TransactionPartView> Missing);

/// <summary>The keys that a transaction has read or written in one shard.</summary>
/// <param name="Shard">The shard.</param>
/// <param name="Keys">Is empty if no survivor knows them.</param>
/// <param name="HasAllKeys">The transaction has also listed, counted or deleted all keys of the shard.</param>
public sealed record TransactionPartView(int Shard, IReadOnlyList<KeyView> Keys, bool HasAllKeys);

/// <summary>The node whose replica continues. Changes that were acknowledged after that time may be lost.</summary>
public sealed record RecoveredGroupView(string Node, long LossAfterUnixMs);

/// <summary><paramref name="Survivor"/> is null if all keys of the shard are lost.</summary>
public sealed record RecoveredShardView(int Shard, int FirstSlot, int LastSlot, RecoveredGroupView? Survivor);

public sealed record RecoveryRequest(IReadOnlyList<string> Lost, bool AllowEmpty = false);
