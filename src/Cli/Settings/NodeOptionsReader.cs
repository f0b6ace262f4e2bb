using System.Net;
using ShardStore.Node;
using ShardStore.Node.Hosting;
using ShardStore.Node.Network.Tls;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Cli.Settings;

/// <summary>Makes <see cref="NodeOptions"/> from what was given, and refuses what does not go together.</summary>
public static class NodeOptionsReader
{
    private const int DaySeconds = 86_400;

    /// <param name="commandLine">Setting names without dashes, and their text.</param>
    /// <param name="environment">Looks up a variable; null when it is not set.</param>
    /// <param name="configPath">Null: no configuration file.</param>
    public static NodeOptions Read(
        IReadOnlyDictionary<string, string> commandLine, Func<string, string?> environment, string? configPath) =>
        Read(ValuesOf(commandLine, environment, configPath), environment);

    internal static NodeOptions Read(SettingValues values, Func<string, string?> environment) =>
        Build(values) with { Scaling = ScalingSettings.Read(values, environment) };

    internal static SettingValues ValuesOf(
        IReadOnlyDictionary<string, string> commandLine, Func<string, string?> environment, string? configPath)
    {
        configPath ??= environment("SHARDSTORE_CONFIG") is { Length: > 0 } path ? path : null;
        var file = configPath is null ? null : ConfigFile.Read(configPath, NodeSettings.All);
        return new SettingValues(commandLine, environment, file);
    }

    internal static NodeOptions Build(SettingValues values)
    {
        var tls = TlsSettings.Read(values);
        var listen = ListenAddress(
            values, NodeSettings.Listen, isGuarded: values.Get(NodeSettings.Listen).Equals(tls.Listen),
            ("TLS", "give clients --tls-listen"));
        var peerListen = ListenAddress(
            values, NodeSettings.PeerListen, isGuarded: tls.Peers == TlsDemand.Yes,
            ("TLS", "set --tls-peers yes"));
        var adminListen = ListenAddress(
            values, NodeSettings.AdminListen, isGuarded: tls.Admin && AccessSettings.IsClosed(values),
            ("TLS and a login", "set --tls-admin and --password-file"));
        CheckApart(values, listen, peerListen, adminListen);
        var capacityCores = values.TryGet(NodeSettings.CapacityCores, out var cores) ? cores : DefaultCores();
        return WithinLoops(values, new NodeOptions
        {
            Id = values.Get(NodeSettings.Id),
            Dir = Path.GetFullPath(values.Get(NodeSettings.Dir)),
            Listen = listen,
            StandaloneListen = StandaloneAddress(values, tls),
            PeerListen = peerListen,
            AdminListen = adminListen,
            AdminNames = values.Get(NodeSettings.AdminNames),
            Announce = new HostPort(
                Announced(values, NodeSettings.AnnounceHost, listen),
                Given(values, NodeSettings.AnnouncePort) ?? listen.Port),
            AnnounceAdminPort = Given(values, NodeSettings.AnnounceAdminPort) ?? adminListen.Port,
            PeerAnnounce = new HostPort(
                Announced(values, NodeSettings.PeerAnnounceHost, peerListen), peerListen.Port),
            Join = values.Get(NodeSettings.Join),
            FoundingNodes = Founders(values),
            Enter = Entered(values),
            Shards = Given(values, NodeSettings.Shards),
            Replicas = values.Get(NodeSettings.Replicas),
            ControlPlane = values.Get(NodeSettings.ControlPlane),
            Zone = Zone(values),
            Region = values.TryGet(NodeSettings.Region, out var region) ? region : null,
            CapacityCores = capacityCores,
            CapacityDiskMb = values.TryGet(NodeSettings.CapacityDiskMb, out var disk) ? disk : 0,
            CapacityDiskReads = values.TryGet(NodeSettings.CapacityDiskReads, out var reads) ? reads : 0,
            CapacityNetworkMb = values.TryGet(NodeSettings.CapacityNetworkMb, out var network) ? network : 0,
            Loops = Loops(values, capacityCores),
            MemoryMb = Given(values, NodeSettings.MemoryMb) ?? DefaultMemoryMb(),
            ClientMb = values.Get(NodeSettings.ClientMb),
            ClientsMb = Given(values, NodeSettings.ClientsMb) ?? (DefaultMemoryMb() / 2),
            ForecastStepSeconds = values.Get(NodeSettings.ForecastStepSeconds),
            ForecastSeasonSteps = SeasonSteps(values, values.Get(NodeSettings.ForecastStepSeconds)),
            Balancer = values.Get(NodeSettings.Balancer),
            ModelPath = values.TryGet(NodeSettings.Model, out var model) ? Path.GetFullPath(model) : null,
            ElectionMs = values.Get(NodeSettings.ElectionMs),
            HeartbeatMs = HeartbeatMs(values),
            LeaseReads = values.Get(NodeSettings.ReadMode) == ReadMode.Lease,
            CheckpointMb = values.Get(NodeSettings.CheckpointMb),
            DiskReserveMb = values.Get(NodeSettings.DiskReserveMb),
            ScrubMbPerSecond = values.Get(NodeSettings.ScrubMbPerSecond),
            AllowRemote = values.Get(NodeSettings.AllowRemote),
            Tls = tls,
            Encryption = EncryptionSettings.Read(values),
            Access = AccessSettings.Read(values, tls),
            Surroundings = SurroundingsSettings.Read(values),
            Backup = ContinuousBackupSettings.Read(values),
            Standby = StandbySettings.Read(values),
            LogLevel = ServerSettings.ReadLogLevel(values),
            Parameters = ServerSettings.ReadParameters(values),
            Demands = Demands(values),
        });
    }

    /// <summary>Cores without an event loop serve no requests, so counting them would hide an overload.</summary>
    private static NodeOptions WithinLoops(SettingValues values, NodeOptions options) =>
        values.TryGet(NodeSettings.CapacityCores, out _) ? options : options with
        {
            CapacityCores = Math.Min(options.CapacityCores, options.Loops),
            CapacityCoresMax = Math.Min(Environment.ProcessorCount, options.Loops),
        };

    internal static SettingDemands Demands(SettingValues values) => new()
    {
        Shards = Given(values, NodeSettings.Shards),
        Replicas = Given(values, NodeSettings.Replicas),
        ElectionMs = Given(values, NodeSettings.ElectionMs),
        ControlPlane = values.TryGet(NodeSettings.ControlPlane, out var controlPlane) ? controlPlane : null,
    };

    private static int? Founders(SettingValues values)
    {
        var join = values.Get(NodeSettings.Join);
        var source = join.FirstOrDefault(member => member is HostPortSource);
        if (!values.TryGet(NodeSettings.FoundingNodes, out var count))
        {
            return source is null ? null : throw new UsageException(values.Refusal(
                NodeSettings.Join,
                    $"needs --{NodeSettings.FoundingNodes.Name}, because {source} may not list all initial nodes yet"));
        }
        if (values.TryGet(NodeSettings.Enter, out _))
            throw new UsageException(values.Refusal(NodeSettings.FoundingNodes,
                "cannot be combined with --join-existing"));
        return source is not null || count == Math.Max(1, join.Count) ? count : throw new UsageException(values.Refusal(
            NodeSettings.FoundingNodes, $"must be {Math.Max(1, join.Count)}, as many as --join lists"));
    }

    private static HostPort? Entered(SettingValues values)
    {
        if (!values.TryGet(NodeSettings.Enter, out var member))
            return null;
        if (values.Get(NodeSettings.Join).Count > 0)
        {
            throw new UsageException(
                values.Refusal(NodeSettings.Enter, "cannot be combined with --join, which bootstraps a new cluster"));
        }
        return member;
    }

    /// <summary>As many as are given; else one for each core, if the memory suffices.</summary>
    internal static int Loops(SettingValues values, double capacityCores) =>
        Given(values, NodeSettings.Loops) ?? (int)Math.Clamp(Math.Ceiling(capacityCores), 1, DefaultLoopsMax());

    public static double DefaultCores() => NodeCapacity.CoresOf(CgroupLimits.Read());

    private static int DefaultLoopsMax() => DefaultCounts.LoopsMax(NodeCapacity.OfThisProcess(0).MemoryBytes);

    /// <summary>A quarter leaves room for the log cache, the runtime and the page cache.</summary>
    public static int DefaultMemoryMb()
    {
        var bytes = NodeCapacity.OfThisProcess(0).MemoryBytes / 4;
        return (int)Math.Clamp(bytes >> 20, 64, 65_536);
    }

    /// <summary>A day unless something else is given.</summary>
    internal static int SeasonSteps(SettingValues values, int stepSeconds) =>
        Given(values, NodeSettings.ForecastSeasonSteps) ?? (DaySeconds / stepSeconds);

    /// <param name="values">What was given.</param>
    /// <param name="setting">Of the address.</param>
    /// <param name="isGuarded">Whoever connects there has to prove who they are.</param>
    /// <param name="guard">What others could connect without, and how to have it.</param>
    private static IPEndPoint ListenAddress(
        SettingValues values, Setting<IPEndPoint> setting, bool isGuarded, (string Name, string Remedy) guard)
    {
        var endpoint = values.Get(setting);
        return isGuarded || IPAddress.IsLoopback(endpoint.Address) || values.Get(NodeSettings.AllowRemote)
            ? endpoint
            : throw new UsageException(values.Refusal(setting, $"other machines could connect without {guard.Name}; "
                + $"{guard.Remedy}, use a loopback address such as 127.0.0.1, or --allow-remote in a trusted network"));
    }

    private static IPEndPoint? StandaloneAddress(SettingValues values, TlsOptions tls) =>
        !values.TryGet(NodeSettings.StandaloneListen, out var address) ? null : ListenAddress(
            values, NodeSettings.StandaloneListen, isGuarded: address.Equals(tls.StandaloneListen),
            ("TLS", "give clients --standalone-tls-listen"));

    private static void CheckApart(SettingValues values, IPEndPoint listen, IPEndPoint peer, IPEndPoint admin)
    {
        if (peer.Equals(listen))
            throw new UsageException(values.Refusal(NodeSettings.PeerListen, $"must differ from --listen {listen}"));
        if (admin.Equals(listen) || admin.Equals(peer))
            throw new UsageException(values.Refusal(
                NodeSettings.AdminListen, $"must differ from --listen {listen} and --peer-listen {peer}"));
    }

    private static string Announced(SettingValues values, Setting<string> setting, IPEndPoint listen)
    {
        if (values.TryGet(setting, out var host))
            return host;
        var isWildcard = listen.Address.Equals(IPAddress.Any) || listen.Address.Equals(IPAddress.IPv6Any);
        return isWildcard ? Dns.GetHostName() : listen.Address.ToString();
    }

    private static int HeartbeatMs(SettingValues values)
    {
        var heartbeatMs = values.Get(NodeSettings.HeartbeatMs);
        var electionMs = values.Get(NodeSettings.ElectionMs);
        return heartbeatMs * 3 <= electionMs
            ? heartbeatMs
            : throw new UsageException(values.Refusal(
                NodeSettings.HeartbeatMs, $"must be at most a third of --election-ms {electionMs}"));
    }

    private static string Zone(SettingValues values) =>
        !values.TryGet(NodeSettings.Zone, out _) && values.TryGet(NodeSettings.Region, out var region)
            ? region
            : values.Get(NodeSettings.Zone);

    private static int? Given(SettingValues values, Setting<int> setting) =>
        values.TryGet(setting, out var value) ? value : null;
}
