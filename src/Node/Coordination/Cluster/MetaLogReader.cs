using ShardStore.Node.Shards.Replication;
using ShardStore.Raft;
using ShardStore.Storage.Log;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>Reads the commands in the meta group's log.</summary>
internal sealed class MetaLogReader(AppendLog log, ReplicaGroup group)
{
    private const long BytesMax = 16L << 20;

    /// <summary>Those behind what is applied, oldest first.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> ReadPending()
    {
        var last = group.Raft.LastIndex;
        var entries = new List<LogEntry>();
        var adapter = new RaftLogAdapter(log, group.Id);
        for (var next = group.Raft.AppliedIndex.Next; next <= last; next = entries[^1].Index.Next)
        {
            entries.Clear();
            if (adapter.Read(next, last, BytesMax, entries) == 0)
                yield break;
            foreach (var entry in entries)
            {
                if (entry.Kind == EntryKind.Command)
                    yield return entry.Payload;
            }
        }
    }
}
