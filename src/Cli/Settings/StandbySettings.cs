using ShardStore.Node;

namespace ShardStore.Cli.Settings;

/// <summary>The settings with which a new cluster starts as a standby.</summary>
public static class StandbySettings
{
    private static readonly Setting<string> s_of = SettingKinds.Path("standby-of",
        "Repository of a continuous backup that a new cluster follows as a standby. Set it on all initial nodes. It "
        + "is ignored once the cluster exists.") with
    { DefaultWords = "none" };

    private static readonly Setting<string> s_keyFile =
        SettingKinds.Path("standby-key-file", "File with the key of that repository.") with
        { DefaultWords = "no encryption" };

    public static IReadOnlyList<Setting> All { get; } = [s_of, s_keyFile];

    internal static StandbyOptions? Read(SettingValues values)
    {
        var keyFile = values.TryGet(s_keyFile, out var path) ? Path.GetFullPath(path) : null;
        if (!values.TryGet(s_of, out var of))
        {
            return keyFile is null ? null
                : throw new UsageException(values.Refusal(s_keyFile, $"requires --{s_of.Name}"));
        }
        var location = ContinuousBackupSettings.LocationOf(of);
        return location.TrimEnd('/') != ContinuousBackupSettings.Read(values)?.Location.TrimEnd('/')
            ? new StandbyOptions(location, keyFile)
            : throw new UsageException(values.Refusal(s_of, "must differ from --backup-to, which the cluster starts "
                + "after its promotion"));
    }
}
