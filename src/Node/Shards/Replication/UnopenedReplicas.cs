using System.Collections.Concurrent;
using System.Collections.Immutable;
using ShardStore.Storage.Log;

namespace ShardStore.Node.Shards.Replication;

/// <summary>The shard replicas that a node found in its log at startup, and whose stores it has not opened yet. To its
/// group such a replica is down, but it exists: it has voted, and must not be created again. Thread-safe.</summary>
public sealed class UnopenedReplicas
{
    private readonly ConcurrentDictionary<ulong, bool> _left;
    private int _count;

    public UnopenedReplicas(AppendLog log)
    {
        // Stream 0 is the metadata group's.
        Found = [.. log.Streams().Where(group => group != 0 && !log.State(group).IsEmpty)
            .Select(group => ReplicaIdentity.Of(group, ReplicaState.Decode(group, log.State(group))))];
        _left = new(Found.Select(identity => KeyValuePair.Create(identity.Group, true)));
        _count = Found.Length;
    }

    /// <summary>All that were found, including those that are open by now.</summary>
    public ImmutableArray<ReplicaIdentity> Found { get; }

    public int Count => Volatile.Read(ref _count);

    public string Progress => $"{Found.Length - Count} of {Found.Length} replicas have been opened";

    public bool Contains(ulong group) => Count > 0 && _left.ContainsKey(group);

    /// <summary>Called by the replica's loop.</summary>
    internal void OnOpened(ulong group)
    {
        if (_left.TryRemove(group, out _))
            Interlocked.Decrement(ref _count);
    }
}
