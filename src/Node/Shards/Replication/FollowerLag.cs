using ShardStore.Node.Shards.Requests;
using ShardStore.Raft;

namespace ShardStore.Node.Shards.Replication;

/// <summary>Reports since when the followers of a loop have entries that they have not applied. Such an entry may be a
/// deletion that its leader has already acknowledged, so a full node must not refuse a later write yet. Nothing is
/// tracked while the node has room. Owned by the loop.</summary>
internal sealed class FollowerLag(MemoryLimit memory, int loop)
{
    /// <summary>An entry that takes longer probably lacks a majority. It is shorter than a request may be held.
    /// </summary>
    public const long AwaitedMicrosMax = 1_000_000;

    private readonly Queue<(ReplicaGroup Group, LogIndex Index, long SinceMicros)> _unapplied = new();

    public void OnProcessed(ReplicaGroup group, long nowMicros)
    {
        if (group.Raft.LastIndex > group.Raft.AppliedIndex && group.Raft.Role == RaftRole.Follower
            && memory.IsExhausted && group.Shard is not null)
            _unapplied.Enqueue((group, group.Raft.LastIndex, nowMicros));
    }

    public void Report(long nowMicros)
    {
        if (_unapplied.Count == 0)
            return;
        while (_unapplied.TryPeek(out var oldest) && (oldest.Group.Stopped
            || oldest.Group.Raft.AppliedIndex >= oldest.Index || nowMicros - oldest.SinceMicros > AwaitedMicrosMax))
            _unapplied.Dequeue();
        memory.ReportUnapplied(loop, _unapplied.TryPeek(out var first) ? first.SinceMicros : long.MaxValue);
    }
}
