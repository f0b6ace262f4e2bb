using System.Collections.Concurrent;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>Opens the <see cref="UnopenedReplicas"/> of a node one by one, so that each shard serves as soon as its own
/// store is open. The caller provides the threads.</summary>
public sealed class ReplicaOpener(ReplicaHosts hosts)
{
    private readonly ConcurrentQueue<ReplicaIdentity> _waiting = new(hosts.Unopened.Found);
    private readonly ConcurrentQueue<RecoveredReplica>[] _opened =
        [.. hosts.All.Select(_ => new ConcurrentQueue<RecoveredReplica>())];

    private HashSet<ulong> _onlyReplicas = [];

    /// <summary>Called before the first store is opened. A replica that has lost its manifest does not know whether
    /// there are others from which it can be repaired.</summary>
    public void NoteMetadata(MetaState metadata) => _onlyReplicas =
        [.. hosts.Unopened.Found.Where(each => IsOnlyReplica(each, metadata)).Select(each => each.Group)];

    /// <summary>Opens a store on the calling thread, and returns the loop that has to call <see cref="AddOpened"/>.
    /// Returns null if none is left, and throws if a shard's only replica is corrupt.</summary>
    public ReplicaHost? OpenNext()
    {
        if (!_waiting.TryDequeue(out var identity))
            return null;
        var host = hosts.Of(identity.Group);
        var replica = new ReplicaFactory(host).Recover(identity);
        if (replica is { Store.OpenFailure: { } corruption, Start.Configuration.Voters.IsEmpty: true }
            && _onlyReplicas.Contains(identity.Group))
            throw corruption;
        _opened[host.Options.Loop].Enqueue(replica);
        return host;
    }

    /// <summary>Must be called on that loop, or before it runs.</summary>
    public void AddOpened(ReplicaHost host)
    {
        while (_opened[host.Options.Loop].TryDequeue(out var replica))
            new ReplicaFactory(host).AddShard(replica);
    }

    /// <summary>After the last turn: closes the stores that were opened too late for it.</summary>
    public void CloseUnused()
    {
        foreach (var replica in _opened.SelectMany(replicas => replicas))
            replica.Store.Dispose();
    }

    /// <summary>The metadata may lack a recent shard until its group has a leader again.</summary>
    private static bool IsOnlyReplica(ReplicaIdentity identity, MetaState metadata) =>
        metadata.Shards.TryGetValue((int)identity.Group, out var shard)
            ? shard.Replicas is [var only] && only.ReplicaId == identity.Replica.Value
            : CheckedConfiguration.Decode(identity.Directory, identity.FoundingConfiguration.Span).Voters.Length == 1;
}
