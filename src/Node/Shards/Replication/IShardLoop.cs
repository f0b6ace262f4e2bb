using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Shards.Requests;

namespace ShardStore.Node.Shards.Replication;

/// <summary>What forwarding needs from its event loop.</summary>
public interface IRequestLoop
{
    event Action<long>? Ticked;

    ReplicaHostOptions Options { get; }

    long NowMicros { get; }

    WriteAdmission Admission { get; }

    CommandFailures Failures { get; }

    void Post(Action work);

    ulong NextSeed();
}

/// <summary>What serving a shard needs in addition.</summary>
public interface IShardLoop : IRequestLoop
{
    IClock Clock { get; }

    bool IsOutOfTime { get; }

    IBackground Background { get; }

    CorruptionRegistry Damage { get; }

    MemoryLimit Memory { get; }

    IDiskSpace Space { get; }

    Mailbox Mailbox { get; }

    void MarkDirty(ReplicaGroup group);
}

/// <summary>The part of a loop's turn that serves client requests.</summary>
public interface IRequestServer
{
    bool HasWorkLeft { get; }

    /// <summary>The number of requests that wait for a leader or for eviction, and are retried at each tick.</summary>
    int HeldNow { get; }

    /// <summary>
    /// Whether a lock or a waiting request of the group depends on ticks to notice that its time is over.
    /// </summary>
    bool HasDeadlines(ReplicaGroup group);

    /// <summary>Returns the node that leads a shard as far as this node knows, or 0.</summary>
    int LeaderOf(int shardId);

    void OnGroupAdded(ReplicaGroup group);

    void OnGroupRemoved(ReplicaGroup group);

    /// <summary>Some held requests can be served now, and should not wait for the next tick.</summary>
    void RetryHeld();

    void Tick(long nowMicros, IReadOnlyList<ReplicaGroup> groups);

    void Turn();
}
