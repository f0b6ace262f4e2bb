using System.Collections.Immutable;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>Tells the meta group who leads, so that every node, also one without a replica, redirects clients right.
/// Reports gather for a tick: a node's restart is one command, not one a shard.</summary>
public sealed class LeaderReporter(ReplicaHost host, MetaLink meta)
{
    /// <summary>A report whose answer does not come is made again: it may have gone to a leader that died,
    /// and a node without a replica sends clients to the dead one until then.</summary>
    private const long RetryMicros = 250_000;
    private long _retryMicros;

    public void Tick(long nowMicros)
    {
        if (nowMicros < _retryMicros)
            return;
        ImmutableArray<LeaderReport>.Builder? news = null;
        for (var i = 0; i < host.TickedGroups.Count; i++)
        {
            var group = host.TickedGroups[i];
            if (group.Id == BootstrapLayout.MetaGroup || !group.IsReadyLeader)
                continue;
            var term = group.Raft.Term.Value;
            if (!meta.Record.Shards.TryGetValue((int)group.Id, out var shard) || shard.LeaderTerm >= term)
                continue;
            news ??= ImmutableArray.CreateBuilder<LeaderReport>();
            news.Add(new LeaderReport((int)group.Id, host.Options.Node, term));
        }
        if (news is null)
            return;
        _retryMicros = nowMicros + RetryMicros;
        meta.Propose(new ReportLeaders(news.ToImmutable()), _ => _retryMicros = 0);
    }
}
