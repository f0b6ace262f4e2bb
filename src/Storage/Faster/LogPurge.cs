using ShardStore.Storage.Checkpoints;
using ShardStore.Storage.Segments;

namespace ShardStore.Storage.Faster;

/// <summary>Tracks the removal of all dead records that a log had at some moment. The current segment is padded to its
/// end, and the log is compacted up to there. That leaves only whole files to delete, which works on every file system,
/// and also for compressed segments.</summary>
internal sealed class LogPurge(ShardLog purged)
{
    private readonly ulong _generation = purged.Generation;

    /// <summary>Nothing below this address may remain.</summary>
    public long End { get; } = purged.Shape.SegmentBytes * ((purged.TailAddress / purged.Shape.SegmentBytes) + 1);

    /// <summary>Only a checkpoint makes the padded segment read-only. A cleared store needs no rewriting.</summary>
    public bool CanRewrite(ShardLog log) => log.Generation == _generation
        && (log.TailAddress <= End || (log.BeginAddress < End && log.ReadOnlyAddress >= End));

    public bool IsCoveredBy(CheckpointManifest? newest) =>
        newest?.Generation > _generation || (newest?.Generation == _generation && newest.BeginAddress >= End);

    public bool HasFilesIn(string store, ShardLog log) => StoreFiles.HasGenerationBelow(store, log.Generation)
        || (log.Generation == _generation
            && SegmentNames.In(log.Directory).Any(file => file.Segment * log.Shape.SegmentBytes < End));
}
