using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Replication;
using ShardStore.Raft;
using ShardStore.Storage;

namespace ShardStore.Node.Control.Standby;

/// <summary>Turns a replayed store into that of a Raft replica: it ends the transactions, raises the versions and
/// writes a checkpoint that names the founders. Every founder does the same, and a restart repeats it.</summary>
internal static class SeedCompletion
{
    /// <summary>Returns null, and deletes what the node has, unless that is the promoted content.</summary>
    public static IKeyValueStore? Run(ReplayStores stores, ShardRecord shard, ReplayedShard? replayed)
    {
        var directory = ReplicaIdentity.SeedDirectoryOf(shard.Id);
        IKeyValueStore? store;
        try
        {
            store = TryComplete(stores, directory, shard, replayed);
        }
        catch (StorageCorruptException)
        {
            // The replica reports that it has no store, and gets one from its leader.
            store = null;
        }
        if (store is null)
            stores.Delete(directory);
        return store;
    }

    private static IKeyValueStore? TryComplete(
        ReplayStores stores, string directory, ShardRecord shard, ReplayedShard? replayed)
    {
        var (seed, store) = (shard.Seed!, replayed is { IsBroken: false } ? replayed.Store : null);
        if (store is null)
        {
            stores.Close(directory);
            if (!stores.Engine.Exists(directory))
                return null;
            store = stores.Open(directory, out var state);
            if (state is not { AppliedTerm: 0 })
                return state is { AppliedTerm: ShardSeed.Term } && state.AppliedIndex == seed.BaseIndex ? store : null;
        }
        if (store.ContentHash != seed.ContentHash)
            return null;
        var replay = new LogReplay(new ShardStateMachine(store, seed.ClockMs), seed.Index);
        // The shard's successors begin after the time of the promotion.
        replay.Shard.Lifecycle.Unseal();
        replay.Resolve(seed.Committed);
        if (seed.VersionFloor > 0)
            replay.TryApply(ShardLifecycle.EncodeVersionFloor(seed.VersionFloor));
        var founders = ConfigurationCodec.Encode(BootstrapLayout.FoundingConfiguration(shard));
        store.WriteCheckpoint(new CheckpointState(seed.BaseIndex, ShardSeed.Term, founders, seed.ClockMs));
        return store;
    }
}
