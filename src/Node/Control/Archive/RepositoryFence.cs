using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Network.Transport;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Control.Archive;

/// <summary>Stops a node that a recovery has declared lost. Such nodes can form a majority without ever reaching a
/// survivor, but the survivors list them in the repository. A node looks there when it starts, and whenever the backup
/// has a problem, which it has once the survivors use the repository. It learns in the same way that a standby has been
/// promoted.</summary>
internal sealed class RepositoryFence(ReplicaHost host, BackupSeams seams, string diskId)
{
    /// <summary>A backup that is older than so many rounds may have been superseded.</summary>
    private const int RoundsMax = 3;

    private volatile bool _hasTried;
    private bool _isChecked;
    private long _nextMicros;

    /// <summary>The node knows as well as it can whether it may serve its data. Any thread may read this.</summary>
    public bool HasTried => _hasTried;

    /// <summary>Receives the backup whose repository says that a standby has been promoted.</summary>
    public required Action<BackupSettings> OnSuperseded { get; init; }

    public void Tick(long nowMicros, ArchiveProgress progress)
    {
        if (nowMicros < _nextMicros)
            return;
        var isDue = !_isChecked || progress.Problem is not null
            || progress.AgeMs(host.Clock.WallMs) > RoundsMax * seams.RoundMs;
        _nextMicros = isDue ? long.MaxValue : nowMicros + seams.RoundMicros;
        if (!isDue)
            return;
        var session = new RepositorySession(host.Background, seams, progress.Settings);
        var (location, head) = (progress.Settings.Location, default(RepositoryHead));
        // The controller reports an unavailable repository, which must not keep a node from serving.
        session.Run(async (repository, stop) => head = await repository.TryReadHeadAsync(stop), _ =>
        {
            session.Close();
            if (head?.PromotedBy is not null)
                OnSuperseded(progress.Settings);
            if (head?.Notes?.LostDisks.Contains(diskId) != true)
                (_isChecked, _hasTried, _nextMicros) = (head is not null, true, host.NowMicros + seams.RoundMicros);
            else
                seams.OnLost(new($"according to the backup in {location}, {PeerGreeting.LostRefusal}"));
        });
    }
}
