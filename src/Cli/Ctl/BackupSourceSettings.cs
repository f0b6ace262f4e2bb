using System.Globalization;
using System.Text.RegularExpressions;
using ShardStore.Cli.Backup;
using ShardStore.Cli.Settings;

namespace ShardStore.Cli.Ctl;

/// <summary>The options with which `ctl restore` and `ctl backup verify` find a backup.</summary>
internal static class BackupSourceSettings
{
    private const double AgeSecondsMax = 50 * 365 * 86_400.0;

    private static readonly Setting<string> From = SettingKinds.Path("from",
        "Directory of a backup, or the repository of a continuous backup: a directory or s3://BUCKET/PREFIX.");

    private static readonly Setting<long?> At = new(
        "at", "time", "latest, an age such as 10m or 2h, or an ISO 8601 time such as 2031-05-04T13:30:00Z",
        "Time in a continuous backup. A time without an offset is UTC.",
        text => ParseTime(text, DateTimeOffset.UtcNow))
    {
        Default = new Parsed<long?>(null),
        DefaultWords = "latest",
    };

    private static readonly Setting<string> KeyFile =
        SettingKinds.Path("key-file", "File with the key of an encrypted backup.") with { DefaultWords = "none" };

    private static readonly Setting<string> Temporary = SettingKinds.Path("temp",
        "Directory with room for the largest shard, uncompressed. A continuous backup needs room for all shards and "
        + "their log.") with
    {
        DefaultWords = "the system's temporary directory",
    };

    public static Setting[] All => [From, At, KeyFile, Temporary];

    public static BackupLocation LocationOf(SettingValues values) =>
        new(values.Get(From), values.TryGet(KeyFile, out var key) ? key : null, values.Get(At));

    public static string TemporaryDirectoryOf(SettingValues values) =>
        values.TryGet(Temporary, out var directory) ? directory : Path.GetTempPath();

    /// <summary>A bare number is rejected, because it could be an age, a year or a Unix time.</summary>
    internal static Parsed<long?>? ParseTime(string text, DateTimeOffset now)
    {
        if (Units.ParseDuration(Regex.Replace(text.Trim(), @"^-|\s*ago$", "", RegexOptions.IgnoreCase)) is { } age)
            return age <= AgeSecondsMax ? new(now.ToUnixTimeMilliseconds() - (long)(age * 1000)) : null;
        text = text.Trim().ToUpperInvariant();
        if (text == "LATEST")
            return new(null);
        // The compact form becomes the extended one, and `date -Ins` writes a decimal comma.
        text = Regex.Replace(text, @"^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)", "$1-$2-$3T$4:$5:$6");
        text = text.Replace(',', '.').Replace(" UTC", "Z", StringComparison.Ordinal);
        return Regex.IsMatch(text, @"^\d{4}-\d\d-\d\d")
            && DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            ? new(time.ToUnixTimeMilliseconds()) : null;
    }
}
