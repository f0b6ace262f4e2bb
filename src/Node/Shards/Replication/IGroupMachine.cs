using ShardStore.Storage;

namespace ShardStore.Node.Shards.Replication;

/// <summary>What a group's log drives: a shard's data or the cluster's own state. Deterministic; used by the loop
/// only. Everything it must keep is in <see cref="Store"/>, so checkpoints and snapshots are the same for both.
/// </summary>
public interface IGroupMachine
{
    IKeyValueStore Store { get; }

    /// <summary>The highest leader's clock applied, carried in checkpoints. Unix milliseconds.</summary>
    long ClockMs { get; }

    /// <summary>By how much the machine's time is ahead of the clock, because clocks were wrong.</summary>
    long AheadMs => 0;

    /// <summary>Whether an entry may be applied off the loop, while the loop stays away from the machine.</summary>
    bool MayRunInBackground { get; }

    /// <summary>Applies a command entry and, where the proposer waits here, answers it. False when
    /// <paramref name="isOutOfTime"/> was true before the end: the next call, with the same entry, goes on.</summary>
    bool Apply(ulong index, ReadOnlySpan<byte> payload, IProposal? waiting, Func<bool>? isOutOfTime = null);

    /// <summary>Another machine of this kind over another store, for entries that are to be in it before it takes the
    /// place of this one's.</summary>
    IGroupMachine Beside(IKeyValueStore store, long clockMs);

    /// <summary>The store was replaced by a snapshot: forget everything derived from the old one.</summary>
    void OnStoreReplaced(IKeyValueStore store, long clockMs);
}
