using ShardStore.Node.Control.Archive;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Interfaces.Admin.Views;

namespace ShardStore.Node.Interfaces.Admin;

/// <summary>The alerts about the continuous backup.</summary>
internal static class BackupAlerts
{
    private const long GapShownMs = 3_600_000;

    public static IEnumerable<AlertView> Of(ClusterReading reading)
    {
        var alerts = reading.Backup is { } backup ? Of(backup, reading.UnixMs) : [];
        return reading.ConfiguredBackupProblem is { } problem
            ? alerts.Append(New("backupNotRunning", "error", problem)) : alerts;
    }

    public static IEnumerable<AlertView> Of(ArchiveProgress backup, long nowMs)
    {
        var (location, ageMs) = (backup.Settings.Location, backup.AgeMs(nowMs));
        if (backup.HasDiverged)
        {
            yield return New("backupDiverged", "error", backup.Problem!);
        }
        else if (ageMs > ContinuousBackup.AgeMsMax)
        {
            var state = backup.Windows.Count == 0
                ? $"no time is known to be restorable from {location}"
                : $"the newest time that can be restored from {location} is {Phrases.Duration(ageMs / 1000)} old";
            var text = backup.Problem is null ? state : $"{state}: {backup.Problem}";
            yield return New("backupBehind", "error", text) with
            {
                Value = ageMs / 1000.0,
                Limit = ContinuousBackup.AgeMsMax / 1000.0,
            };
        }
        else if (backup.Problem is { } problem)
        {
            yield return New("backupFailing", "warning", problem);
        }
        if (backup.Windows is [.., var before, var last] && before.ToUnixMs > backup.Settings.StartedMs
            && nowMs - last.FromUnixMs < GapShownMs)
        {
            var gap = new RestoreWindow(before.ToUnixMs + 1, last.FromUnixMs - 1);
            yield return New("backupGap", "warning", $"the times from {gap} cannot be restored from {location}");
        }
    }

    private static AlertView New(string kind, string severity, string text) =>
        new() { Kind = kind, Severity = severity, Text = text, SinceUnixMs = 0 };
}
