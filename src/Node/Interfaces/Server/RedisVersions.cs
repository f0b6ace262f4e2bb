using ShardStore.Engine;

namespace ShardStore.Node.Interfaces.Server;

/// <summary>The values of redis-version.</summary>
internal static class RedisVersions
{
    private const string Automatic = "auto";

    /// <summary>What the releases before 1.4.0 report.</summary>
    public static Version Oldest { get; } = new(7, 0, 15);

    public static ConfigRow Row(LiveSettings live) => ConfigRow.Of(
        "redis-version", () => live.RedisVersion?.ToString() ?? Automatic,
        static text => Parse(text) is not null || text.Equals(Automatic, StringComparison.OrdinalIgnoreCase)
            ? null : $"argument must be '{Automatic}' or a version from 7.0 to {ShardCommands.RedisVersion}",
        text => live.RedisVersion = Parse(text));

    /// <summary>Clients expect three numbers, so 7.0 stands for what older releases report, and 7.2 for 7.2.0.
    /// </summary>
    private static Version? Parse(string text) =>
        !Version.TryParse(text.Contains('.') ? text : text + ".0", out var given) || given.Revision >= 0
            || given.Major < Oldest.Major || given > ShardCommands.RedisVersion ? null
        : given.Build >= 0 ? given
        : given < Oldest ? Oldest : new Version(given.Major, given.Minor, 0);
}
