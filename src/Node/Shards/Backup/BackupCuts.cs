using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Routing;
using ShardStore.Node.Shards.Serving;
using ShardStore.Raft;

namespace ShardStore.Node.Shards.Backup;

/// <summary>A client takes all nodes through these stages, and starts each one only when all have completed the
/// previous one. The snapshots then show the cluster as it was between Pause and Resume.</summary>
public enum CutStage
{
    /// <summary>Takes ordinary checkpoints, so that those of the cut are small.</summary>
    Prepare,

    /// <summary>Chooses the shards that the node leads, and waits until none of them writes a checkpoint.</summary>
    Hold,

    /// <summary>Pauses writes, waits for those in progress, and starts the checkpoints.</summary>
    Pause,

    /// <summary>Resumes writes, and opens the checkpoints once they are durable.</summary>
    Resume,

    Release,
}

public sealed record CutProgress(bool IsComplete, IReadOnlyList<int> Shards, string? Failure = null)
{
    public static CutProgress Failed(string reason) => new(false, [], reason);

    public static CutProgress Of(IReadOnlyCollection<CutProgress> parts) => new(
        parts.All(part => part.IsComplete), [.. parts.SelectMany(part => part.Shards)],
        parts.FirstOrDefault(part => part.Failure is not null)?.Failure);
}

/// <summary>The consistent cuts of a loop's shards. A cut exists only in memory, and ends when its client stops asking
/// for it. Owned by the loop.</summary>
internal sealed class BackupCuts(RequestDispatcher requests, IClusterView cluster)
{
    private const int CutsMax = 4;
    private const long IdleMicrosMax = 30_000_000;

    private readonly Dictionary<long, Cut> _cuts = [];

    private IEnumerable<ShardRequests> Led => requests.Shards.Where(static shard => shard.Group.AcceptsWrites);

    /// <summary>Starts a stage, or continues it. A cut that fails is released.</summary>
    public CutProgress Advance(long id, CutStage stage)
    {
        if (stage == CutStage.Prepare && !_cuts.ContainsKey(id))
        {
            if (_cuts.Count >= CutsMax)
                return CutProgress.Failed($"this node already takes part in {CutsMax} backups");
            _cuts[id] = new Cut([.. Led.Select(static shard => (shard.Group, shard.Group.Checkpoints.Applied))]);
        }
        var progress = stage == CutStage.Release ? new CutProgress(true, [])
            : _cuts.TryGetValue(id, out var cut) ? Advance(cut, stage)
            : CutProgress.Failed($"cut {id} has ended, or was never prepared on this node");
        if (stage == CutStage.Release || progress.Failure is not null)
            Release(id);
        return progress;
    }

    /// <summary>Each snapshot can be taken once, so that its disk space is freed as soon as it has been sent.</summary>
    public BackupAnswer Take(long id, int shardId, KnownContent known)
    {
        var shard = _cuts.GetValueOrDefault(id)?.Shards.Find(each => each.Entry.Id == shardId);
        if (shard?.TakeSnapshot() is not { } snapshot)
            return new(BackupAnswerKind.NotNow) { Reason = $"this node lacks shard {shardId} of cut {id}" };
        var answer = new BackupAnswer(BackupAnswerKind.Unchanged)
        {
            Shard = shard.Entry,
            ConfirmedIndex = snapshot.State.AppliedIndex,
            ContentHash = snapshot.ContentHash,
        };
        if (!known.Has(answer.ContentHash))
            return answer with { Kind = BackupAnswerKind.Opened, Source = snapshot };
        snapshot.Dispose();
        return answer;
    }

    public void Tick(long nowMicros)
    {
        foreach (var (id, cut) in _cuts)
        {
            if (nowMicros - cut.UsedMicros > IdleMicrosMax)
                Release(id);
        }
    }

    private CutProgress Advance(Cut cut, CutStage stage)
    {
        if (stage != cut.Stage && stage != cut.Stage + 1)
            return CutProgress.Failed($"the stage {stage} cannot follow {cut.Stage}".ToLowerInvariant());
        foreach (var shard in stage == CutStage.Hold && cut.Stage == CutStage.Prepare ? Led : [])
        {
            if (cluster.Map.Shard((int)shard.Group.Id) is { } entry)
                cut.Shards.Add(new ShardCut(shard, entry));
        }
        (cut.Stage, cut.UsedMicros) = (stage, requests.Loop.NowMicros);
        if (stage == CutStage.Prepare)
            return Prepare(cut);
        var complete = cut.Shards.Count(shard => shard.Advance(stage));
        return new CutProgress(
            complete == cut.Shards.Count, cut.Shards.ConvertAll(static shard => shard.Entry.Id),
            cut.Shards.Find(static shard => shard.Failure is not null)?.Failure);
    }

    private CutProgress Prepare(Cut cut)
    {
        cut.Unprepared.RemoveAll(
            static each => !each.Group.AcceptsWrites || each.Group.Checkpoints.Checkpointed >= each.Index);
        foreach (var (group, _) in cut.Unprepared.Where(static each => !each.Group.Checkpoints.IsRunning))
        {
            if (!group.Applier.IsBusy && !group.Checkpoints.HasRoom)
                return CutProgress.Failed($"the disk of shard {group.Id} has no room for a checkpoint");
            group.Checkpoints.Want();
            requests.Loop.MarkDirty(group);
        }
        return new CutProgress(cut.Unprepared.Count == 0, []);
    }

    private void Release(long id)
    {
        if (_cuts.Remove(id, out var cut))
            cut.Shards.ForEach(static shard => shard.Dispose());
    }

    private sealed class Cut(List<(ReplicaGroup Group, LogIndex Index)> unprepared)
    {
        public List<(ReplicaGroup Group, LogIndex Index)> Unprepared => unprepared;

        public List<ShardCut> Shards { get; } = [];

        public CutStage Stage { get; set; }

        public long UsedMicros { get; set; }
    }
}
