using System.CommandLine;
using System.Net.NetworkInformation;
using ShardStore.Cli.Dev;
using ShardStore.Cli.Settings;
using ShardStore.Node;
using static ShardStore.Cli.Settings.SettingKinds;

namespace ShardStore.Cli;

/// <summary>`dev`: a whole cluster on this machine.</summary>
internal static class DevVerb
{
    /// <summary>Peers talk on the client port plus this, as in the examples of `node`.</summary>
    public const int PeerPortOffset = 100;

    private const int ReplicasUsual = 3;
    private const int RedisPort = 6379;

    private static readonly Setting<int> Nodes =
        Whole("nodes", "nodes", 3, (1, DevOptions.NodesMax), "Number of nodes.");

    private static readonly Setting<int> Replicas = NodeSettings.Replicas
        with
    { Default = null, DefaultWords = "3, or as many as there are nodes" };

    private static readonly Setting<string> Dir = SettingKinds.Path("dir", "Directory for the nodes' data.")
        with
    { DefaultWords = "a temporary directory that is deleted on exit" };

    private static readonly Setting<int> Port = Whole("port", "port", 7001, (1, 65_400),
        "Client port of the first node. The other nodes use the following ports.");

    private static readonly Setting<int> AdminPort = Whole("admin-port", "port", 8001, (1, 65_500),
        "Admin port of the first node. The other nodes use the following ports.");

    private static readonly Setting<int> StandalonePort = Whole("standalone-port", "port", 0, (0, 65_500),
        "Standalone port of the first node, or 0 for none. The other nodes use the following ports.")
        with
    { Default = null, DefaultWords = "6379 on the first node, if it is free and the other ports are the defaults" };

    private static readonly Setting<bool> Processes = Flag("processes",
        "Run each node in its own process. Automatic scaling can then start and stop nodes.");

    private static readonly Setting<string> PasswordFile = SettingKinds.Path("password-file",
        "File that contains the default user's password for a new cluster.")
        with
    { DefaultWords = "none (no password is required)" };

    private static readonly Setting<bool> Tls = Flag("tls",
        "Use TLS on all ports, with certificates that are generated in the cluster's directory.");

    // Five minutes a step are right for a day's work, but nobody tries a program for hours to see it forecast.
    private static readonly Setting<int> ForecastStep = NodeSettings.ForecastStepSeconds
        with
    { Default = new Parsed<int>(10) };

    public static Command Build(IHosts hosts, Func<string, string?> environment)
    {
        var verb = new Command("dev", "Run a whole cluster on this machine, for evaluation and development.");
        var options = new SettingOptions(verb,
        [
            Nodes, NodeSettings.Shards, Replicas, NodeSettings.ControlPlane, Dir, Port, AdminPort, Processes,
            StandalonePort, NodeSettings.Balancer,
            ForecastStep, NodeSettings.ForecastSeasonSteps, NodeSettings.CapacityCores, NodeSettings.Loops,
            NodeSettings.MemoryMb, NodeSettings.ElectionMs, NodeSettings.HeartbeatMs, NodeSettings.CheckpointMb,
            PasswordFile, Tls, .. ServerSettings.All,
        ]);
        verb.SetAction((parsed, stop) => hosts.RunDevAsync(
            Read(new SettingValues(options.Given(parsed), environment, file: null)), stop));
        return verb;
    }

    private static DevOptions Read(SettingValues values)
    {
        var nodes = values.Get(Nodes);
        var capacityCores = values.TryGet(NodeSettings.CapacityCores, out var cores)
            ? cores
            : NodeOptionsReader.DefaultCores() / nodes;
        var options = new DevOptions
        {
            Nodes = nodes,
            Shards = values.TryGet(NodeSettings.Shards, out var shards) ? shards : null,
            Replicas = values.TryGet(Replicas, out var replicas) ? replicas : Math.Min(ReplicasUsual, nodes),
            ControlPlane = values.Get(NodeSettings.ControlPlane),
            Dir = values.TryGet(Dir, out var dir) ? System.IO.Path.GetFullPath(dir) : null,
            Port = values.Get(Port),
            AdminPort = values.Get(AdminPort),
            StandalonePorts = StandalonePortsOf(values, nodes),
            Processes = values.Get(Processes),
            Balancer = values.Get(NodeSettings.Balancer),
            ForecastStepSeconds = values.Get(ForecastStep),
            ForecastSeasonSteps = NodeOptionsReader.SeasonSteps(values, values.Get(ForecastStep)),
            CapacityCores = capacityCores,
            Loops = NodeOptionsReader.Loops(values, capacityCores),
            MemoryMb = values.TryGet(NodeSettings.MemoryMb, out var memoryMb)
                ? memoryMb
                : Math.Max(16, NodeOptionsReader.DefaultMemoryMb() / nodes),
            ElectionMs = values.Get(NodeSettings.ElectionMs),
            HeartbeatMs = values.Get(NodeSettings.HeartbeatMs),
            CheckpointMb = values.Get(NodeSettings.CheckpointMb),
            PasswordFile = PasswordFileOf(values),
            Tls = values.Get(Tls),
            LogLevel = ServerSettings.ReadLogLevel(values),
            Parameters = ServerSettings.ReadParameters(values),
            Demands = NodeOptionsReader.Demands(values),
        };
        if (options.Replicas > nodes)
            throw new UsageException(values.Refusal(
                Replicas, $"must be at most --nodes {nodes}, because a node holds only one replica of a shard"));
        CheckPortsApart(values, AdminPort, (nodes, options.Port, options.AdminPort));
        return options;
    }

    private static int[] StandalonePortsOf(SettingValues values, int nodes)
    {
        if (values.TryGet(StandalonePort, out var first))
            return first == 0 ? [] : [.. Enumerable.Range(first, nodes)];
        var isDefault = values.Get(Port) == Port.Default?.Value && values.Get(AdminPort) == AdminPort.Default?.Value;
        return isDefault && IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners()
            .All(listener => listener.Port != RedisPort) ? [RedisPort] : [];
    }

    private static string? PasswordFileOf(SettingValues values)
    {
        if (!values.TryGet(PasswordFile, out var path))
            return null;
        return File.Exists(path)
            ? System.IO.Path.GetFullPath(path)
            : throw new UsageException(values.Refusal(PasswordFile,
                "no such file; it must contain the password on a single line"));
    }

    /// <summary>Refuses an admin port among those that the nodes themselves use.</summary>
    internal static void CheckPortsApart(
        SettingValues values, Setting adminPort, (int Nodes, int Port, int AdminPort) given)
    {
        var ends = given.AdminPort + given.Nodes;
        foreach (var first in new[] { given.Port, given.Port + PeerPortOffset })
        {
            if (given.AdminPort < first + given.Nodes && first < ends)
            {
                throw new UsageException(values.Refusal(adminPort, given.Nodes == 1
                    ? $"must differ from the client port {given.Port} and the peer port {given.Port + PeerPortOffset}"
                    : $"must leave room for {given.Nodes} ports from {first}, which the nodes themselves use"));
            }
        }
    }
}
