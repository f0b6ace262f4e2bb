using ShardStore.Storage.Log;

namespace ShardStore.Node.Shards.Replication;

/// <summary>The checkpoints of a node that is stopping, after its loops and its log thread have ended.</summary>
internal static class FinalCheckpoints
{
    public static void Begin(IEnumerable<ReplicaGroup> groups, AppendLog log)
    {
        var due = groups.Where(group => group.Checkpoints.NeedsFinal()).ToList();
        if (due.Count > 0 && TryRewriteState(due[0], log))
            due.ForEach(group => group.Checkpoints.BeginFinal());
    }

    /// <summary>Recovery discards a corrupt last batch of the log as torn, so that batch must not hold a checkpoint's
    /// last entry. This one only repeats what the log already says. False if the disk is full.</summary>
    private static bool TryRewriteState(ReplicaGroup group, AppendLog log)
    {
        var batch = new LogBatch();
        batch.SetState(group.Id, log.State(group.Id).Span);
        try
        {
            log.Commit(batch);
            return true;
        }
        catch (LogSpaceException)
        {
            return false;
        }
    }
}
