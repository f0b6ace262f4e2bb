namespace ShardStore.Node.Control.Archive;

/// <summary>Decides when a controller that has loaded the catalog may append to it. A cluster that runs on copies of
/// the disks has the same id, and must not take the repository from the original. Unless the last writer is a node of
/// this cluster, the controller therefore waits until that writer has stopped. Deterministic.</summary>
internal sealed class WriterTurn(long roundMs = BackupSeams.DefaultRoundMs)
{
    /// <summary>A former controller of this cluster can still finish the round that it has begun.</summary>
    private const int ForeignChangesMin = 2;

    private (long Sequence, long SinceMs)? _seen;
    private int _changes;

    /// <summary>More than two rounds.</summary>
    public long QuietMs => roundMs * 5 / 2;

    public bool HasRival => _changes >= ForeignChangesMin;

    /// <summary>The last writer is no running node of this cluster, and no recovery has replaced it. A cluster on
    /// copied disks cannot have heard from it either.</summary>
    public static bool MayBeInUse(ArchiveCatalog catalog, ArchiveSurvey survey, long ownProcess) =>
        catalog.Timeline == survey.Timeline && catalog.Writer != ownProcess && (catalog.Writer == 0
            || (catalog.Writer != survey.Predecessor
                && !survey.Replicas.SelectMany(all => all).Any(replica => replica.Process == catalog.Writer)));

    public bool TryTake(ArchiveCatalog catalog, ArchiveSurvey survey, long ownProcess)
    {
        if (_seen?.Sequence != catalog.Sequence)
        {
            _changes += _seen is null ? 0 : 1;
            _seen = (catalog.Sequence, survey.TimeMs);
        }
        if (MayBeInUse(catalog, survey, ownProcess)
            && survey.TimeMs - Math.Min(catalog.Versions.AtMs, _seen.Value.SinceMs) < QuietMs)
            return false;
        (_seen, _changes) = (null, 0);
        return true;
    }
}
