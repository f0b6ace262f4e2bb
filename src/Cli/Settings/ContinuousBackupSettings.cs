using ShardStore.Node;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Cli.Settings;

/// <summary>The settings with which a node starts the continuous backup itself.</summary>
public static class ContinuousBackupSettings
{
    private static readonly Setting<string> s_to = SettingKinds.Path("backup-to",
        "Repository of a continuous backup that the node starts. It raises an alert while that backup does not run. "
        + "Set it on all nodes.") with
    { DefaultWords = "none" };

    private static readonly Setting<int> s_retention = Retention("backup-retention");

    private static readonly Setting<string> s_keyFile = SettingKinds.Path("backup-key-file",
        "File with the key that encrypts the repository. The backup does not start while it is missing.") with
    { DefaultWords = "unchanged; at first no encryption" };

    public static IReadOnlyList<Setting> All { get; } = [s_to, s_retention, s_keyFile];

    /// <summary>A number without a unit is rejected, because it could mean seconds or days.</summary>
    internal static Setting<int> Retention(string name) => new(
        name, "duration", "a duration from 60s to 3650d with the unit s, min, h, d or w, such as 12h, 30d or 2w",
        "How long every time stays restorable.",
        text => Units.ParseDuration(text) is { } seconds
            && seconds is >= ContinuousBackupRequest.RetentionSecondsMin
                and <= ContinuousBackupRequest.RetentionSecondsMax
            ? new Parsed<int>((int)Math.Round(seconds)) : null)
    {
        DefaultWords = "unchanged; at first 7d",
    };

    internal static string LocationOf(string text) =>
        text.Contains("://", StringComparison.Ordinal) ? text : Path.GetFullPath(text);

    internal static ContinuousBackupOptions? Read(SettingValues values)
    {
        int? retention = values.TryGet(s_retention, out var seconds) ? seconds : null;
        var keyFile = values.TryGet(s_keyFile, out var path) ? Path.GetFullPath(path) : null;
        if (values.TryGet(s_to, out var to))
            return new ContinuousBackupOptions(LocationOf(to), retention, keyFile);
        return retention is null && keyFile is null ? null : throw new UsageException(
            values.Refusal(keyFile is null ? s_retention : s_keyFile, $"requires --{s_to.Name}"));
    }
}
