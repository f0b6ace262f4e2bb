using ShardStore.Node;

namespace ShardStore.Cli.Settings;

/// <summary>The settings that enable encryption at rest.</summary>
public static class EncryptionSettings
{
    private static readonly Setting<string> s_keyFile = SettingKinds.Path("encryption-key-file",
        "File with the master key that encrypts the data directory. Further lines may hold previous keys. It is "
        + "reloaded every second.") with
    { DefaultWords = "no encryption" };

    private static readonly Setting<string> s_keyCommand = new("encryption-key-command", "command", "a shell command",
        "Shell command that prints what the key file would contain, such as a KMS or Vault client. It is run again "
        + "every minute.",
        text => string.IsNullOrWhiteSpace(text) ? null : new Parsed<string>(text))
    { DefaultWords = "none" };

    public static IReadOnlyList<Setting> All { get; } = [s_keyFile, s_keyCommand];

    internal static EncryptionOptions? Read(SettingValues values)
    {
        var command = values.TryGet(s_keyCommand, out var text) ? text : null;
        if (!values.TryGet(s_keyFile, out var path))
            return command is null ? null : new EncryptionOptions(null, command);
        if (command is not null)
            throw new UsageException(values.Refusal(s_keyFile, $"cannot be combined with --{s_keyCommand.Name}"));
        var directory = Path.TrimEndingDirectorySeparator(Path.GetFullPath(values.Get(NodeSettings.Dir)));
        return Path.GetFullPath(path) is var file && !file.StartsWith(directory + '/', StringComparison.Ordinal)
            ? new EncryptionOptions(file, null)
            : throw new UsageException(values.Refusal(s_keyFile, "must be outside the data directory"));
    }
}
