using ShardStore.Storage.Log;

namespace ShardStore.Node.Replication;

/// <summary>The checkpoints of a node that is stopping, after its loops and its log thread have ended.</summary>
internal static class FinalCheckpoints
{
    public static void Begin(IEnumerable<ReplicaGroup> groups, AppendLog log)
    {
        // Recovery discards a corrupt last batch of the log as torn, so that batch must not hold a checkpoint's last
        // entry. This one only repeats what the log already says.
        var batch = new LogBatch();
        foreach (var group in groups)
        {
            if (group.Checkpoints.TryBeginLast() && batch.Count == 0)
                batch.SetState(group.Id, log.State(group.Id).Span);
        }
        try
        {
            log.Commit(batch);
        }
        catch (LogSpaceException)
        {
            // The checkpoints are valid without it.
        }
    }
}
