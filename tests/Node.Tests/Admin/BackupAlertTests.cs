using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Archive;
using ShardStore.Node.Interfaces.Admin;

namespace ShardStore.Node.Tests.Admin;

public sealed class BackupAlertTests
{
    private const long StartedMs = 1_790_000_000_000;

    [Theory]
    [InlineData(60_000, null, "")]
    [InlineData(60_000, "the store does not answer", "backupFailing")]
    [InlineData(60_001, null, "backupBehind")]
    [InlineData(60_001, "the store does not answer", "backupBehind")]
    public void A_backup_is_behind_a_minute_after_its_newest_restorable_time(long ageMs, string? problem, string kind)
    {
        const long newestMs = StartedMs + 500_000;
        var settings = new BackupSettings("/backup", RetentionMs: 86_400_000, KeyFile: null, StartedMs);
        var progress = new ArchiveProgress(settings, [new(StartedMs, newestMs)], new Dictionary<int, ulong>())
        {
            Problem = problem,
        };
        Assert.Equal(kind, string.Join(' ', BackupAlerts.Of(progress, newestMs + ageMs).Select(alert => alert.Kind)));
    }
}
