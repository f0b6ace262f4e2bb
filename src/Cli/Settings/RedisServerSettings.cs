using System.Globalization;
using System.Net;
using Microsoft.Extensions.Logging;
using ShardStore.Node;
using static ShardStore.Cli.Settings.SettingKinds;

namespace ShardStore.Cli.Settings;

/// <summary>The options of redis-server that tools pass, and how they become the settings of a node.</summary>
internal static class RedisServerSettings
{
    private const string DefaultId = "store";
    private const string NoEffect = "Has no effect, because every write is on disk before it is acknowledged.";

    private static readonly Setting<int> Port = Whole("port", "port", 6379, (1, 65535),
        "Standalone port. It is opened on the address of the cluster port.");

    private static readonly Setting<string> RequirePass = new("requirepass", "password", "any text",
        "Password of the default user. A new one replaces the stored one. Can also be set with SHARDSTORE_REQUIREPASS.",
        text => new Parsed<string>(text))
    { DefaultWords = "the stored password, if there is one" };

    private static readonly Setting<string> DbFileName = SettingKinds.Path("dbfilename",
        "RDB file in --dir that is loaded at the first start, and that SAVE writes.") with
    { Default = new Parsed<string>("dump.rdb") };

    private static readonly Setting<string> AppendOnly = Ignored("appendonly", NoEffect, "yes", "no");

    /// <summary>These options, and those that begin with one and a dash, concern only how Redis does its work.
    /// </summary>
    private static readonly string[] s_tuning =
    [
        "active-defrag", "active-expire-effort", "activedefrag", "activerehashing", "always-show-logo", "aof",
        "appenddirname", "appendfilename", "auto-aof", "dynamic-hz", "hash-max", "hz", "ignore-warnings", "io-threads",
        "lazyfree", "lfu", "list-compress-depth", "list-max", "logfile", "maxclients", "maxmemory-samples",
        "no-appendfsync-on-rewrite", "pidfile", "rdb", "rdbchecksum", "rdbcompression", "repl", "set-max",
        "stop-writes-on-bgsave-error", "stream-node-max", "supervised", "tcp-backlog", "tcp-keepalive", "zset-max",
    ];

    private static readonly Setting<string>[] s_ignored =
    [
        new("save", "seconds changes", "pairs of whole numbers, or an empty string", NoEffect,
            text => text.Split(' ', StringSplitOptions.RemoveEmptyEntries) is var words && words.Length % 2 == 0
                && words.All(word => uint.TryParse(word, CultureInfo.InvariantCulture, out _))
                ? new Parsed<string>(text) : null)
        { DefaultWords = "none" },
        AppendOnly,
        Ignored("appendfsync", NoEffect, "always", "everysec", "no"),
        Ignored("daemonize", "The node always runs in the foreground.", "no"),
        Ignored("cluster-enabled", "The standalone port never redirects.", "no"),
    ];

    private static readonly Setting<LogLevel> LogLevel =
        ServerSettings.LogLevel with { Name = "loglevel", DefaultWords = "info" };

    /// <summary>Settings of a node that have the same name and meaning in Redis.</summary>
    private static readonly Setting[] s_shared =
    [
        NodeSettings.Dir,
        .. ServerSettings.All.Where(setting => setting.Name
            is "maxmemory" or "maxmemory-policy" or "databases" or "notify-keyspace-events" or "timeout"
            or "slowlog-log-slower-than" or "slowlog-max-len" or "latency-monitor-threshold" or "acllog-max-len"),
    ];

    public static IReadOnlyList<Setting> All { get; } =
    [
        Port, RequirePass, RedisBinding.Bind, RedisBinding.ProtectedMode, DbFileName, .. s_ignored, LogLevel,
        .. s_shared,
    ];

    public static bool IsTuning(string option) =>
        Array.Exists(s_tuning, name => option == name || option.StartsWith(name + '-', StringComparison.Ordinal));

    public static RedisDirectory DirectoryOf(IReadOnlyDictionary<string, string> given, NodeOptions node)
    {
        var redis = new SettingValues(given, name => null, file: null);
        var isAppendOnly = redis.TryGet(AppendOnly, out var word) && word[0] is ('y' or 'Y');
        return new RedisDirectory(node.Dir, redis.Get(DbFileName), isAppendOnly);
    }

    public static NodeOptions Read(
        IReadOnlyDictionary<string, string> given, IEnumerable<string> tuning, Func<string, string?> environment)
    {
        // Kubernetes sets SHARDSTORE_PORT to a URL if there is a service of that name.
        var redis = new SettingValues(given, name => name == RequirePass.Variable ? environment(name) : null, null);
        var translated = given.Where(pair => s_shared.Any(setting => setting.Name == pair.Key)).ToDictionary();
        var node = NodeOptionsReader.ValuesOf(translated, environment, configPath: null);
        if (redis.TryGet(LogLevel, out _))
            translated[ServerSettings.LogLevel.Name] = given[LogLevel.Name];
        if (!node.TryGet(NodeSettings.Id, out _))
            translated[NodeSettings.Id.Name] = DefaultId;
        var hasPassword = (redis.TryGet(RequirePass, out var password) && password.Length > 0)
            || AccessSettings.IsClosed(node);
        var bound = RedisBinding.Translate(redis, node, hasPassword, translated);
        if (StandaloneAddress(redis, node, bound) is { } standalone)
            translated[NodeSettings.StandaloneListen.Name] = standalone.ToString();
        var options = NodeOptionsReader.Read(node, environment);
        return options with
        {
            Access = WithPassword(options.Access, redis),
            RedisServer = new RedisServerOptions(
                [.. s_ignored.Where(each => redis.TryGet(each, out _)).Select(each => each.Name), .. tuning])
            {
                SavePath = System.IO.Path.Combine(options.Dir, redis.Get(DbFileName)),
            },
        };
    }

    /// <summary>Null if the node's own settings name the standalone port, so that one with TLS gets no plaintext port
    /// beside it.</summary>
    private static IPEndPoint? StandaloneAddress(SettingValues redis, SettingValues node, IPAddress? bound)
    {
        var isSet = node.TryGet(NodeSettings.StandaloneListen, out var own)
            || node.TryGet(TlsSettings.StandaloneListen, out _);
        if (isSet && !redis.TryGet(Port, out _))
            return own is null || bound is null ? null : new IPEndPoint(bound, own.Port);
        var port = redis.Get(Port);
        Setting<IPEndPoint>[] others = [NodeSettings.Listen, NodeSettings.PeerListen, NodeSettings.AdminListen];
        return others.FirstOrDefault(other => node.Get(other).Port == port) is { } taken
            ? throw new UsageException(redis.Refusal(Port, $"must differ from the port of {taken.Variable}"))
            : new IPEndPoint(bound ?? node.Get(NodeSettings.Listen).Address, port);
    }

    private static AccessOptions WithPassword(AccessOptions access, SettingValues redis)
    {
        if (!redis.TryGet(RequirePass, out var password) || password.Length == 0)
            return access;
        return access is { PasswordFile: null, UsersFile: null }
            ? access with { Password = password }
            : throw new UsageException($"--{RequirePass.Name}: cannot be combined with "
                + $"{AccessSettings.PasswordFile.Variable} or {AccessSettings.UsersFile.Variable}; remove one of them");
    }

    private static Setting<string> Ignored(string name, string help, params string[] words) =>
        new(name, "word", "one of " + string.Join(", ", words), help,
            text => words.Contains(text, StringComparer.OrdinalIgnoreCase) ? new Parsed<string>(text) : null)
        { DefaultWords = "none" };
}
