using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using ShardStore.Node.Interfaces.Server;
using ShardStore.Node.Shards.Requests;

namespace ShardStore.Cli.Settings;

/// <summary>Startup values for what CONFIG SET can change, so that it survives a restart. The parameters keep their
/// Redis names, and CONFIG SET's own checks validate them.</summary>
internal static class ServerSettings
{
    public static readonly Setting<LogLevel> LogLevel = new(
        "log-level", "level", "one of " + LogLevelSwitch.Names, "Lowest level of the messages that are logged.",
        text => LogLevelSwitch.Parse(text) is { } level ? new Parsed<LogLevel>(level) : null)
    {
        DefaultWords = "info; warning for dev without --processes",
    };

    private static readonly Dictionary<string, string> s_defaults = ConfigValues.Defaults().All.ToDictionary();

    private static readonly Setting<string>[] s_parameters =
    [
        Parameter("maxmemory", "bytes", "a number of bytes, such as 500mb or 2gb",
            "Size of the keys and values on a node above which it evicts or refuses writes; 0 means no limit."),
        Parameter("maxmemory-policy", "policy", "one of " + EvictionPolicy.Names,
            "Which keys are evicted at maxmemory. Use the same policy on all nodes."),
        Parameter("databases", "count", $"a whole number from 1 to {Storage.Databases.CountMax}",
            "Number of databases that clients can select. Use the same value on all nodes."),
        Parameter("split-transactions", "yes or no", "yes or no",
            "Whether the standalone port gives up atomicity across shards for speed, in MULTI, MGET, MSET and DEL."),
        Parameter("pipeline-order", "order", "one of strict, writes, shard",
            "The order that pipelined commands keep across shards on the standalone port."),
        Parameter("redis-version", "version", "auto, or a version from 7.0 to 8.0",
            "Redis version that the node reports, for programs that depend on an older one."),
        Parameter("notify-keyspace-events", "letters", "any of the letters KEAg$lshzxetmdn, such as Ex or KEA",
            "Keyspace notifications to publish. The letters have the same meaning as in Redis."),
        Parameter("timeout", "s", "a whole number from 0 to 2147483647",
            "Idle time after which a client is disconnected, unless it is a subscriber; 0 means never."),
        Parameter("client-output-buffer-limit", "limits", "pubsub, hard limit, soft limit and seconds, with spaces",
            "Unread output after which a subscriber is disconnected.") with { DefaultWords = "pubsub 32mb 8mb 60" },
        Parameter("slowlog-log-slower-than", "microseconds", "a whole number from -1",
            "Commands that take at least this long are added to the slow log; -1 disables the log."),
        Parameter("slowlog-max-len", "entries", "a whole number from 0 to 100000", "Maximum length of the slow log."),
        Parameter("latency-monitor-threshold", "ms", "a whole number from 0",
            "LATENCY records commands that take at least this long; 0 disables the monitor."),
        Parameter("acllog-max-len", "entries", "a whole number from 0 to 10000", "Maximum length of the ACL log."),
    ];

    public static IReadOnlyList<Setting> All { get; } = [LogLevel, .. s_parameters];

    public static LogLevel? ReadLogLevel(SettingValues values) => values.TryGet(LogLevel, out var level) ? level : null;

    /// <summary>Only the parameters that were given.</summary>
    public static IReadOnlyDictionary<string, string> ReadParameters(SettingValues values)
    {
        var given = ImmutableDictionary<string, string>.Empty;
        foreach (var setting in s_parameters)
        {
            if (values.TryGet(setting, out var text))
                given = given.Add(setting.Name, text);
        }
        return given;
    }

    private static Setting<string> Parameter(string name, string unit, string allowed, string help) =>
        new(name, unit, allowed, help,
            text => ConfigValues.Defaults().Set([new(name, text)], isRunning: false) is null
                ? new Parsed<string>(text) : null)
        {
            DefaultWords = s_defaults[name] is { Length: > 0 } value ? value : "none",
        };
}
