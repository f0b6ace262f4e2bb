using System.Diagnostics.CodeAnalysis;
using ShardStore.Client;
using ShardStore.Node;

namespace ShardStore.Cli.Settings;

/// <summary>What was given for each setting, and where: the command line wins over the environment, that over the
/// configuration file, and that over the default. Nothing is parsed before it is asked for.</summary>
public sealed class SettingValues(
    IReadOnlyDictionary<string, string> commandLine, Func<string, string?> environment, ConfigFile? file)
{
    /// <summary>The value given or the default; throws <see cref="UsageException"/> for what is not allowed, and when
    /// a setting without default is missing.</summary>
    public T Get<T>(Setting<T> setting)
    {
        if (TryGet(setting, out var value))
            return value;
        if (setting.Default is { } standard)
            return standard.Value;
        throw new UsageException($"--{setting.Name} is missing; specify {setting.Allowed}");
    }

    /// <summary>False when nothing was given.</summary>
    public bool TryGet<T>(Setting<T> setting, [MaybeNullWhen(false)] out T value)
    {
        value = default;
        if (Find(setting) is not { } found)
            return false;
        var parsed = setting.Parse(found.Text)
            ?? throw new UsageException(Refusal(setting, $"must be {setting.Allowed}"));
        value = parsed.Value;
        return true;
    }

    /// <summary>A file that can be made, checked before work that may take long; null when none is given.</summary>
    public string? FileToWrite(Setting<string> setting)
    {
        if (!TryGet(setting, out var path))
            return null;
        var folder = Path.GetDirectoryName(Path.GetFullPath(path));
        if (Directory.Exists(path) || !Directory.Exists(folder))
            throw new UsageException(Refusal(setting, "must be a file in an existing directory"));
        return path;
    }

    /// <summary>"--name 'value' (from where) …", for checks that need more than the value.</summary>
    public string Refusal(Setting setting, string rule) => $"{Named(setting)}: {rule}";

    /// <summary>"--name 'value' (from where)".</summary>
    public string Named(Setting setting) => Find(setting) is { } found
        ? $"--{found.Name} '{OneLine(Credentials.Hide(found.Text))}' ({found.Source})"
        : $"--{setting.Name} (default {setting.DefaultText})";

    private (string Name, string Text, string Source)? Find(Setting setting)
    {
        foreach (var name in setting.Names)
        {
            if (commandLine.TryGetValue(name, out var text))
                return (name, text, "from the command line");
        }
        foreach (var name in setting.Names)
        {
            if (environment(Setting.VariableOf(name)) is { Length: > 0 } variable)
                return (name, variable, $"from {Setting.VariableOf(name)}");
        }
        return file?.Find(setting.Name) is { } written ? (setting.Name, written, $"from {file.Path}") : null;
    }

    private static string OneLine(string text) =>
        (text.Length > 200 ? text[..200] + "…" : text).ReplaceLineEndings(" ");
}
