namespace ShardStore.Node.Control.Consensus;

/// <summary>What the order is for. Thread-safe.</summary>
internal interface IOrderedState
{
    /// <summary>The position of the newest command in the state.</summary>
    ulong Position { get; }

    /// <summary>Takes a decided command; ends when the next one may follow.</summary>
    Task ApplyAsync(ulong position, byte[] command, CancellationToken token);

    /// <summary>Ends when all that was taken is in the state, and on this node's disk.</summary>
    Task SettleAsync(CancellationToken token);

    /// <summary>Starts to fetch the state from other nodes, at least up to a position that the log no longer holds.
    /// </summary>
    void Request(ulong position);

    /// <summary>Completes when the state has reached the position.</summary>
    Task WaitForAsync(ulong position, CancellationToken token);
}
