namespace ShardStore.Storage.Checkpoints;

/// <summary>The snapshots and scrubs that read a store's checkpoints. The store keeps the files of a snapshot until it
/// has been read, whereas a scrub skips what the store no longer needs. Used by the store's owner.</summary>
internal sealed class CheckpointReaders
{
    private readonly List<SegmentFiles> _snapshots = [];
    private readonly List<CheckpointScrub> _scrubs = [];

    public bool HasSnapshots => _snapshots.Count > 0;

    public void Add(SegmentFiles snapshot) => _snapshots.Add(snapshot);

    public void Add(CheckpointScrub scrub) => _scrubs.Add(scrub);

    /// <summary>Returns true if a snapshot has ended since the last call.</summary>
    public bool ForgetEnded()
    {
        _scrubs.RemoveAll(static scrub => scrub.IsDisposed);
        return _snapshots.RemoveAll(static files => files.IsDisposed) > 0;
    }

    public bool Need(string generation) => _snapshots.Exists(files => files.Directory == generation);

    public bool Need(string generation, int segment) =>
        _snapshots.Exists(files => files.Directory == generation && files.Covers(segment));

    /// <summary>Must be called before anything is deleted that this checkpoint does not need.</summary>
    public void OnCheckpoint(CheckpointManifest newest) => _scrubs.ForEach(scrub => scrub.SkipAllBut(newest));

    /// <summary>The store's directory may be deleted next.</summary>
    public void OnClosed()
    {
        _scrubs.ForEach(static scrub => scrub.SkipAllBut(null));
        _snapshots.ForEach(static files => files.KeepAll());
    }
}
