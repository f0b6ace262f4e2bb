using System.Globalization;
using System.Net;
using Microsoft.Extensions.Logging;
using ShardStore.Node.Coordination.Forwarding;
using ShardStore.Node.Interfaces.Users;
using ShardStore.Node.Shards.Channels;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;
using ShardStore.Storage;

namespace ShardStore.Node.Interfaces.Server;

/// <summary>The parameters of CONFIG GET and CONFIG SET. A change either takes effect immediately or is refused with
/// the reason. Parameters that only tune Redis' internals can be read, because tools ask for them.</summary>
public sealed class ConfigValues
{
    private const int SlowLogLengthMax = 100_000;
    private const int AccessLogLengthMax = 10_000;

    private readonly SortedDictionary<string, ConfigRow> _rows = new(StringComparer.OrdinalIgnoreCase);
    private readonly Lock _gate = new();

    public ConfigValues(RespServerOptions options, LiveSettings live, AccessLog access, ServerState? server = null)
    {
        ConfigRow[] rows =
        [
            .. Fixed(options), .. Live(live, access), .. Memory(live.Memory), .. Refusing(), .. RedisOnly(),
            .. DurabilityParameters.Rows(() => server?.FollowersInMajority ?? 0), RedisVersions.Row(live),
            new("availability-zone", () => server?.Zone ?? ""),
        ];
        foreach (var row in rows)
            _rows.Add(row.Name, row);
        if (Set([.. options.Parameters], isRunning: false) is { } error)
            throw new ArgumentException(error, nameof(options));
    }

    /// <summary>The parameters of a node that was just started, for checking node options before there is one.
    /// </summary>
    public static ConfigValues Defaults() => new(
        new RespServerOptions { Listen = new IPEndPoint(IPAddress.Loopback, 0) },
        new LiveSettings(new KeyEvents(), new MemoryLimit()), new AccessLog());

    /// <summary>All names and values, sorted by name.</summary>
    public IEnumerable<KeyValuePair<string, string>> All =>
        _rows.Values.Select(row => KeyValuePair.Create(row.Name, row.Value));

    /// <summary>Sets all or, when one of them is wrong, none, as Redis 7 does. Null, or the error to answer.</summary>
    public string? Set(IReadOnlyList<KeyValuePair<string, string>> pairs, bool isRunning = true)
    {
        if (Check(pairs, isRunning) is { } error)
            return error;
        lock (_gate)
        {
            foreach (var (name, value) in pairs)
                _rows[name].Apply(value);
        }
        return null;
    }

    /// <summary>A running node keeps its number of databases, because clients may have selected any of them.</summary>
    public string? Check(IReadOnlyList<KeyValuePair<string, string>> pairs, bool isRunning = true)
    {
        var names = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        foreach (var (name, value) in pairs)
        {
            if (!_rows.TryGetValue(name, out var row))
                return $"ERR Unknown option or number of arguments for CONFIG SET - '{name}'";
            var problem = !names.Add(name) ? "duplicate parameter"
                : row.Check is null || (isRunning && row.Name == "databases") ? "can't set immutable config"
                : row.Check(value);
            if (problem is not null)
                return $"ERR CONFIG SET failed (possibly related to argument '{name}') - {problem}";
        }
        return null;
    }

    private static IEnumerable<ConfigRow> Fixed(RespServerOptions options) =>
        new Dictionary<string, string>
        {
            ["cluster-enabled"] = "yes",
            ["cluster-require-full-coverage"] = "no",
            ["cluster-preferred-endpoint-type"] = "ip",
            ["enable-debug-command"] = "no",
            ["protected-mode"] = "no",
            ["maxclients"] = options.Limits.ConnectionsMax.ToString(CultureInfo.InvariantCulture),
            ["tcp-backlog"] = options.Limits.Backlog.ToString(CultureInfo.InvariantCulture),
            ["tcp-keepalive"] = options.Limits.KeepAliveSeconds.ToString(CultureInfo.InvariantCulture),
            ["proto-max-bulk-len"] = ReplicaHostOptions.CommandBytesMax.ToString(CultureInfo.InvariantCulture),
            ["client-query-buffer-limit"] =
                options.Limits.Request.RequestBytesMax.ToString(CultureInfo.InvariantCulture),
            // Never told. CONFIG SET changes the default user.
            ["requirepass"] = "",
            ["dir"] = Path.GetDirectoryName(options.SavePath) ?? "",
            ["dbfilename"] = Path.GetFileName(options.SavePath) ?? "",
            ["bind"] = options.Listen.Address.ToString(),
            ["port"] = options.Listen.Port.ToString(CultureInfo.InvariantCulture),
        }.Select(pair => ConfigRow.Fixed(pair.Key, pair.Value));

    private static IEnumerable<ConfigRow> Live(LiveSettings live, AccessLog access) =>
    [
        ConfigRow.Number("databases", (1, Databases.CountMax), () => live.DatabaseCount,
            value => live.DatabaseCount = (int)value),
        ConfigRow.Number("timeout", (0, int.MaxValue), () => live.IdleSecondsMax,
            value => live.IdleSecondsMax = (int)value),
        ConfigRow.Of("pipeline-order", () => live.PipelineOrder.ToString().ToLowerInvariant(),
            static text => text.ToLowerInvariant() is "shard" or "queues" or "writes" or "strict"
                ? null : "argument must be 'strict', 'writes' or 'shard'",
            // Earlier releases had "queues", whose order is part of "writes".
            text => live.PipelineOrder = Enum.TryParse<PipelineOrder>(text, ignoreCase: true, out var order)
                ? order : PipelineOrder.Writes),
        ConfigRow.Of("split-transactions", () => live.SplitsTransactions ? "yes" : "no",
            static text => text.ToLowerInvariant() is "yes" or "no" ? null : "argument must be 'yes' or 'no'",
            text => live.SplitsTransactions = text.Equals("yes", StringComparison.OrdinalIgnoreCase)),
        live.Log is { } log
            ? ConfigRow.Of("loglevel", () => LogLevelSwitch.NameOf(log.Level),
                static text => LogLevelSwitch.Parse(text) is null
                    ? $"argument(s) must be one of the following: {LogLevelSwitch.Names}" : null,
                text => log.Level = LogLevelSwitch.Parse(text) ?? LogLevel.Information)
            : ConfigRow.Only("loglevel", "notice", "the program that hosts this node controls its logging"),
        ConfigRow.Of("notify-keyspace-events", () => KeyEventLetters.Write(live.Events.Kinds),
            static text => KeyEventLetters.TryParse(text, out _) ? null
                : "Invalid event class character. Use 'Ag$lshzxeKEtmdn'.",
            text => live.Events.Kinds = KeyEventLetters.TryParse(text, out var kinds) ? kinds : default),
        .. ((string[])["slowlog-log-slower-than", "commandlog-execution-slower-than"]).Select(name =>
            ConfigRow.Number(name, (-1, long.MaxValue), () => live.SlowMicrosMin, value => live.SlowMicrosMin = value)),
        .. ((string[])["slowlog-max-len", "commandlog-slow-execution-max-len"]).Select(name => ConfigRow.Number(
            name, (0, SlowLogLengthMax), () => live.SlowLogLengthMax, value => live.SlowLogLengthMax = (int)value)),
        .. Sizes("request", live.LargeRequestLog),
        .. Sizes("reply", live.LargeReplyLog),
        ConfigRow.Number("acllog-max-len", (0, AccessLogLengthMax), () => access.LengthMax,
            value => access.LengthMax = (int)value),
        ConfigRow.Number("latency-monitor-threshold", (0, long.MaxValue), () => live.LatencyMsMin,
            value => live.LatencyMsMin = value),
        .. ((string[])["busy-reply-threshold", "lua-time-limit"]).Select(name =>
            ConfigRow.Number(name, (0, long.MaxValue), () => live.BusyMsMin, value => live.BusyMsMin = value)),
        ConfigRow.Of("client-output-buffer-limit", () => OutputLimits.Write(live.Subscribers),
            text => OutputLimits.TryParse(text, live.Subscribers, out _),
            text =>
            {
                OutputLimits.TryParse(text, live.Subscribers, out var subscribers);
                live.Subscribers = subscribers;
            }),
    ];

    private static IEnumerable<ConfigRow> Sizes(string kind, SizeLog log) =>
    [
        ConfigRow.Number($"commandlog-{kind}-larger-than", (-1, long.MaxValue), () => log.BytesMin,
            value => log.BytesMin = value),
        ConfigRow.Number($"commandlog-large-{kind}-max-len", (0, SlowLogLengthMax), () => log.LengthMax,
            value => log.LengthMax = (int)value),
    ];

    private static IEnumerable<ConfigRow> Memory(MemoryLimit memory) =>
    [
        ConfigRow.Of("maxmemory", () => memory.BytesMax.ToString(CultureInfo.InvariantCulture),
            static text => ConfigRow.TryBytes(text, out _) ? null : "argument must be a memory value",
            text => memory.BytesMax = ConfigRow.TryBytes(text, out var bytes) ? bytes : 0),
        ConfigRow.Of("maxmemory-policy", () => memory.Policy.Name,
            static text => EvictionPolicy.Find(text) is null
                ? $"argument(s) must be one of the following: {EvictionPolicy.Names}" : null,
            text => memory.Policy = EvictionPolicy.Find(text)!),
        ConfigRow.Number("maxmemory-samples", (1, 64), () => memory.Samples, value => memory.Samples = (int)value),
        ConfigRow.Number("lfu-log-factor", (0, int.MaxValue), () => memory.LfuLogFactor,
            value => memory.LfuLogFactor = (int)value),
        ConfigRow.Number("lfu-decay-time", (0, int.MaxValue), () => memory.LfuDecayMinutes,
            value => memory.LfuDecayMinutes = (int)value),
    ];

    private static IEnumerable<ConfigRow> Refusing() =>
    [
        ConfigRow.Only("replica-read-only", "yes", "replicas accept writes only from their leader"),
        ConfigRow.Only("slave-read-only", "yes", "replicas accept writes only from their leader"),
        ConfigRow.Only("stream-node-max-entries", "100", "it is fixed, because all replicas must trim alike"),
        ConfigRow.Only("hll-sparse-max-bytes", "3000", "it is fixed, because all replicas must store the same bytes"),
        ConfigRow.Only("cluster-node-timeout", "15000", "restart all nodes with a different --election-ms instead"),
    ];

    private static IEnumerable<ConfigRow> RedisOnly() =>
        new Dictionary<string, string>
        {
            ["hz"] = "10",
            ["activedefrag"] = "no",
            ["lazyfree-lazy-expire"] = "no",
            ["lazyfree-lazy-user-del"] = "no",
            ["lazyfree-lazy-user-flush"] = "no",
            ["hash-max-listpack-entries"] = "512",
            ["list-max-listpack-size"] = "-2",
            ["set-max-intset-entries"] = "512",
            ["zset-max-listpack-entries"] = "128",
            ["hash-max-ziplist-entries"] = "512",
            ["hash-max-listpack-value"] = "64",
            ["hash-max-ziplist-value"] = "64",
            ["list-max-ziplist-size"] = "-2",
            ["zset-max-ziplist-entries"] = "128",
            ["zset-max-listpack-value"] = "64",
            ["zset-max-ziplist-value"] = "64",
            ["active-expire-effort"] = "1",
        }.Select(pair => ConfigRow.Only(
            pair.Key, pair.Value, "this parameter tunes Redis internals and would have no effect in ShardStore"));
}
