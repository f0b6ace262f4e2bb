using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Replication;
using ShardStore.Raft;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>Tells the closed shards of one loop where their content comes from: from the parents while the split or
/// merge runs, and from another replica afterwards. Owned by the loop.</summary>
/// <param name="meta">The loop's view of the metadata.</param>
/// <param name="handOver">Gives a leadership away; the number counts the attempts.</param>
public sealed class ChildKeeper(MetaLink meta, Action<ReplicaGroup, int> handOver)
{
    private readonly Dictionary<ulong, (long SinceMicros, int Attempts)> _unready = [];

    public void Tick(long nowMicros)
    {
        var (record, groups) = (meta.Record, meta.Host.TickedGroups);
        if (record.Reshard is null)
            _unready.Clear();
        for (var i = 0; i < groups.Count; i++)
        {
            if (groups[i] is not { CopyIn: { } copy } group || !record.Shards.TryGetValue((int)group.Id, out var shard))
                continue;
            if (record.Reshard is { } reshard && reshard.Children.Contains(shard.Range()))
            {
                var isCommitted = reshard.Stage > ReshardStage.Copying;
                copy.Start(
                    shard.Range(), [.. reshard.Parents.Select(range => range.Id)], isCommitted, reshard.Children);
                HandOverIfUnready(group, copy, nowMicros);
            }
            else if (record.IsCurrent)
            {
                copy.GiveUp();
            }
        }
    }

    /// <summary>A leader that has to make its copy again would keep clients waiting, although another replica may
    /// have one. The attempts become rarer in case none has.</summary>
    private void HandOverIfUnready(ReplicaGroup group, CopyTarget copy, long nowMicros)
    {
        var (sinceMicros, attempts) = _unready.GetValueOrDefault(group.Id, (nowMicros, 0));
        var patienceMicros = (meta.Host.Options.Raft.ElectionTimeoutMs * 250L) << Math.Min(attempts, 6);
        if (!copy.IsCommitted || copy.IsCaughtUp || group.Raft.Role != RaftRole.Leader)
        {
            sinceMicros = nowMicros;
        }
        else if (nowMicros - sinceMicros > patienceMicros)
        {
            handOver(group, attempts++);
            sinceMicros = nowMicros;
        }
        _unready[group.Id] = (sinceMicros, attempts);
    }
}
