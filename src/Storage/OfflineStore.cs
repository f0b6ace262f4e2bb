namespace ShardStore.Storage;

/// <summary>Operations for a store that no event loop owns, as during a restore or a forced recovery.</summary>
public static class OfflineStore
{
    /// <summary>Blocks until the checkpoint is durable.</summary>
    public static void WriteCheckpoint(this IKeyValueStore store, CheckpointState state)
    {
        Invariant.Check(store.TryBeginCheckpoint(state), "a store outside a loop writes one checkpoint at a time");
        SpinWait.SpinUntil(() => store.PollCheckpoint() is not null);
    }
}
