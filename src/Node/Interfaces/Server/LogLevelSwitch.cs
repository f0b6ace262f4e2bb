using Microsoft.Extensions.Logging;

namespace ShardStore.Node.Interfaces.Server;

/// <summary>The lowest level that a process logs. CONFIG SET loglevel changes it at run time.</summary>
public sealed class LogLevelSwitch(LogLevel level)
{
    /// <summary>Redis' names come first, because CONFIG GET reports the first name of a level.</summary>
    private static readonly (string Name, LogLevel Level)[] s_names =
    [
        ("debug", LogLevel.Debug), ("verbose", LogLevel.Debug), ("notice", LogLevel.Information),
        ("info", LogLevel.Information), ("warning", LogLevel.Warning), ("error", LogLevel.Error),
        ("nothing", LogLevel.None),
    ];

    private volatile LogLevel _level = level;

    public static string Names => string.Join(", ", s_names.Select(pair => pair.Name));

    public LogLevel Level
    {
        get => _level;
        set => _level = value;
    }

    public static string NameOf(LogLevel level) => s_names.First(pair => pair.Level >= level).Name;

    /// <summary>Null for an unknown name.</summary>
    public static LogLevel? Parse(string name) => s_names
        .Where(pair => pair.Name.Equals(name.Trim(), StringComparison.OrdinalIgnoreCase))
        .Select(pair => (LogLevel?)pair.Level).FirstOrDefault();
}
