using ShardStore.Storage.Faster;
using ShardStore.Storage.Files;

namespace ShardStore.Storage.Checkpoints;

/// <summary>A checkpoint on its way to disk: flush of the log, sync, check of the new pages, manifest. All of it runs
/// in the background; the owner asks <see cref="Work"/> now and then.</summary>
internal sealed class CheckpointRun
{
    private readonly string _directory;
    private readonly CheckpointManifest? _before;

    private CheckpointRun(string directory, ShardLog log, CheckpointManifest? before)
    {
        _directory = directory;
        Log = log;
        _before = before;
        Work = Task.FromException<CheckpointManifest>(new InvalidOperationException("the run was not started"));
    }

    public ShardLog Log { get; }
    public Task<CheckpointManifest> Work { get; private set; }

    /// <summary>When this returns the checkpoint's content is fixed.</summary>
    public static CheckpointRun Begin(string directory, ShardLog log, CheckpointManifest? before,
        CheckpointState state, (StoreCounters Counters, DatabaseMap? Map, byte[] Deletions, long[]? Sizes) content)
    {
        CheckpointRun run = new(directory, log, before);
        long begin = log.BeginAddress;
        Guid token = log.BeginCheckpoint(out long tail);
        CheckpointManifest draft = new()
        {
            Number = (before?.Number ?? 0) + 1,
            Generation = log.Generation,
            Token = token,
            State = state,
            Counters = content.Counters.Snapshot(),
            Map = content.Map,
            Deletions = content.Deletions,
            DatabaseBytes = content.Sizes,
            PageBytes = log.Shape.PageBytes,
            SegmentBytes = log.Shape.SegmentBytes,
            IndexBytes = log.Shape.IndexBytes,
            BeginAddress = begin,
            TailAddress = tail,
            FasterMetadata = [],
            PageCrcs = [],
        };
        run.Work = Task.Run(() => run.Complete(draft));
        return run;
    }

    private async Task<CheckpointManifest> Complete(CheckpointManifest draft)
    {
        byte[] metadata = await Log.CompleteCheckpoint(draft.Token).ConfigureAwait(false);
        return await SyncThreads.RunAsync(() => MakeDurable(draft, metadata)).ConfigureAwait(false);
    }

    private CheckpointManifest MakeDurable(CheckpointManifest draft, byte[] metadata)
    {
        bool isUrgent = Log.Device.IsWritingThrough;
        Log.SyncUntil(draft.TailAddress);
        CheckpointManifest? sameLog = _before?.Generation == draft.Generation ? _before : null;
        CheckpointManifest manifest = draft with
        {
            FasterMetadata = metadata,
            PageCrcs = Log.Device.Checksums.OfCheckpoint(draft.FirstByte, draft.TailAddress),
        };
        // Until the manifest is written, even a shard's only replica can rebuild the new pages from the Raft log.
        if (!isUrgent)
            PageChecks.VerifyFrom(Log, manifest, sameLog?.TailAddress ?? 0);
        try
        {
            if (_before is null)
            {
                LibC.SyncDirectory(DurableFile.ParentOf(_directory));
                LibC.SyncDirectory(_directory);
            }
            StoreFiles.WriteManifest(_directory, manifest, Log.Shape.Key);
        }
        catch (IOException failure)
        {
            Log.Device.Fail(failure);
            throw;
        }
        return manifest;
    }
}
