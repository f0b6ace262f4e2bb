using ShardStore.Storage.Log;

namespace ShardStore.Node.Shards.Replication;

/// <summary>The checkpoints of a node that is stopping, after its loops and its log thread have ended.</summary>
internal static class FinalCheckpoints
{
    private const int DiskBlockBytes = 4096;

    public static void Begin(IEnumerable<ReplicaGroup> groups, AppendLog log)
    {
        var logged = groups.Where(group => !log.State(group.Id).IsEmpty).ToList();
        var due = logged.FindAll(group => group.Checkpoints.NeedsFinal());
        if (logged.Count > 0 && TrySeal(log, logged[0].Id))
            due.ForEach(group => group.Checkpoints.BeginFinal());
    }

    /// <summary>Recovery discards corrupt batches as torn unless an intact one follows. This appends one at a distance
    /// that a corrupt block cannot span, and only repeats what the log already says. False if the disk is full.
    /// </summary>
    internal static bool TrySeal(AppendLog log, ulong group)
    {
        var (gap, last) = (new LogBatch(), new LogBatch());
        while (gap.Bytes < DiskBlockBytes)
            gap.SetState(group, log.State(group).Span);
        last.SetState(group, log.State(group).Span);
        try
        {
            log.Commit(gap);
            log.Commit(last);
            return true;
        }
        catch (LogSpaceException)
        {
            return false;
        }
    }
}
