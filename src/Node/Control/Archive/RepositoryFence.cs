using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Archive.Objects;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Network.Transport;

namespace ShardStore.Node.Control.Archive;

/// <summary>Stops a node that a recovery has declared lost. Such nodes can form a majority without ever reaching a
/// survivor, but the survivors list them in the repository. A node looks there when it starts, and whenever the backup
/// has a problem, which it has once the survivors use the repository.</summary>
internal sealed class RepositoryFence(ContinuousBackup backup, IClock clock, string diskId)
{
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(4);

    /// <summary>A node that joins waits for the first check as soon as it learns of a backup.</summary>
    private static readonly TimeSpan s_firstPeriod = TimeSpan.FromMilliseconds(500);

    private volatile bool _hasTried;

    /// <summary>The node does not yet know whether it may serve its data.</summary>
    public bool IsPending => !_hasTried && backup.Progress is not null;

    public async Task RunAsync(Action<IOException> onLost, CancellationToken stop)
    {
        for (var isChecked = false; ; await Polling.NextAsync(_hasTried ? s_period : s_firstPeriod, stop))
        {
            if (backup.Progress is not { } progress
                || (isChecked && progress.Problem is null && !progress.IsBehind(clock.WallMs)))
                continue;
            var head = await TryReadHeadAsync(progress.Settings, stop);
            if (head?.Notes?.LostDisks.Contains(diskId) == true)
            {
                onLost(new($"according to the backup in {progress.Settings.Location}, {PeerGreeting.LostRefusal}"));
                return;
            }
            (isChecked, _hasTried) = (head is not null, true);
        }
    }

    private static async Task<RepositoryHead?> TryReadHeadAsync(BackupSettings settings, CancellationToken stop)
    {
        try
        {
            using var repository = Repository.Open(settings.Location, settings.KeyFile);
            return await repository.TryReadHeadAsync(stop);
        }
        // The controller reports an unavailable repository, which must not keep a node from serving.
        catch (RepositoryException)
        {
            return null;
        }
    }
}
