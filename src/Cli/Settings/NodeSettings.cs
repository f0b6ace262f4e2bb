using System.Net;
using ShardStore.Balancer;
using ShardStore.Node;
using ShardStore.Node.Hosting;
using static ShardStore.Cli.Settings.SettingKinds;

namespace ShardStore.Cli.Settings;

/// <summary>The table of a node's settings: name, unit, default, range and reason. Help text and docs come from it.
/// </summary>
public static class NodeSettings
{
    public static readonly Setting<string> Id = Name("id",
        "Unique name of this node. It is stored in the data directory and cannot be changed.");

    public static readonly Setting<string> Dir = Path("dir",
        "Data directory. It is created if it does not exist, and only one process can use it at a time.");

    public static readonly Setting<IPEndPoint> Listen = Endpoint("listen", "127.0.0.1:7001",
        "Address on which the node accepts Redis clients.");

    public static readonly Setting<IPEndPoint> StandaloneListen = Endpoint("standalone-listen", "127.0.0.1:6379",
        "Address for Redis clients without cluster support, on which the cluster looks like a single server.")
        with
    { Default = null, DefaultWords = "none" };

    public static readonly Setting<IPEndPoint> PeerListen = Endpoint("peer-listen", "127.0.0.1:7101",
        "Address on which the node accepts connections from other nodes.");

    public static readonly Setting<IPEndPoint> AdminListen = Endpoint("admin-listen", "127.0.0.1:8001",
        "Address of the admin API, the dashboard and the metrics.");

    // A web page under a name that its owner has turned to this address must not read the API as its own.
    public static readonly Setting<IReadOnlyList<string>> AdminNames = Hosts("admin-names",
        "Additional host names under which the admin API may be requested, such as the name of a reverse proxy.");

    public static readonly Setting<string> AnnounceHost = Host("announce-host",
        "Host advertised to clients in redirects. Behind NAT, use the external address.")
        with
    { DefaultWords = "the listen address, or the host name if that is a wildcard" };

    public static readonly Setting<int> AnnouncePort = Whole("announce-port", "port", 0, (1, 65535),
        "Port advertised to clients in redirects.")
        with
    { Default = null, DefaultWords = "the port of listen" };

    public static readonly Setting<int> AnnounceAdminPort = Whole("announce-admin-port", "port", 0, (1, 65535),
        "Externally reachable port of the admin API.")
        with
    { Default = null, DefaultWords = "the port of admin-listen" };

    public static readonly Setting<string> PeerAnnounceHost = Host("peer-announce-host",
        "Host advertised to other nodes. In containers, this is usually the service name.")
        with
    { DefaultWords = "the peer-listen address, or the host name if that is a wildcard" };

    public static readonly Setting<IReadOnlyList<HostPort>> Join = WithSources(HostPorts("join",
        "Peer addresses of the initial nodes of a new cluster, or a discovery source (srv:NAME or file:PATH). Use the "
        + "same value on all initial nodes."));

    // Two nodes that read a list while it grows would found two clusters.
    public static readonly Setting<int> FoundingNodes = Whole("initial-cluster-size", "nodes", 0, (1, 1000),
        "Number of nodes that bootstrap the cluster. Required when join uses srv: or file: discovery.")
        with
    { Default = null, DefaultWords = "the number of addresses in join", Alias = "founding-nodes" };

    public static readonly Setting<HostPort> Enter = WithSources(OneHostPort("join-existing",
        "Adds this node to a running cluster. Give the admin address of any member, srv:NAME or file:PATH. Cannot be "
        + "combined with join.")
        with
    { DefaultWords = "none", Alias = "enter" });

    // Every Raft group makes writes more expensive, but a split comes too late for a sudden overload.
    public static readonly Setting<int> Shards = Whole("shards", "shards", 0, (1, NodeOptions.ShardsMax),
        "Initial number of shards. If it is set, shards are split only after approval.")
        with
    {
        Default = null,
        DefaultWords = "one per event loop, and at least 4 per node if there are several, as far as memory-mb suffices",
    };

    // Three survive the loss of one; seven is where every write waits for too many disks.
    public static readonly Setting<int> Replicas = Whole("replicas", "replicas", 3, (1, 7),
        "Number of replicas of each shard in a new cluster. `ctl replicas` changes it later.");

    public static readonly Setting<ControlPlaneKind> ControlPlane = Choice("control-plane", ControlPlaneKind.DotNext,
        "Consensus implementation for the cluster metadata (members, placement, policy and load history). It is fixed "
        + "when the cluster is bootstrapped.");

    public static readonly Setting<string> Zone = Name("zone",
        "Failure zone of this node. The replicas of a shard are spread across zones.")
        with
    { Default = new Parsed<string>(ZoneNames.Default) };

    public static readonly Setting<string> Region = Name("region",
        "Region of this node's zone. Replicas are spread across regions first. Zone names must be unique across "
        + "regions, so a node without a zone uses its region as one.")
        with
    { DefaultWords = "none" };

    public static readonly Setting<double> CapacityCores = Number("capacity-cores", "cores", (0.05, 1024),
        "CPU capacity of this node. CPU utilization is reported as a fraction of it. A lower container quota replaces "
        + "it.")
        with
    { DefaultWords = "all cores of the machine or container that event loops can use" };

    public static readonly Setting<double> CapacityDiskMb = Number("capacity-disk-write-mb", "MiB/s", (0.1, 1_048_576),
        "Write throughput of this node's disk. The balancer keeps disk writes below the policy's threshold.")
        with
    { DefaultWords = "no limit" };

    public static readonly Setting<int> CapacityDiskReads = Whole("capacity-disk-reads", "keys/s", 0, (1, 100_000_000),
        "Random reads that this node's disk sustains. The balancer keeps the reads of keys that are not in memory "
        + "below the policy's threshold.")
        with
    { DefaultWords = "no limit" };

    public static readonly Setting<double> CapacityNetworkMb = Number("capacity-network-mb", "MiB/s", (0.1, 1_048_576),
        "Network throughput of this node, inbound and outbound combined.")
        with
    { DefaultWords = "no limit" };

    // Nothing stored depends on it: a node may come back with another number.
    public static readonly Setting<int> Loops = Whole("event-loops", "threads", 0, (1, NodeOptions.LoopsMax),
        "Number of event loop threads. Each thread serves a subset of the node's shards.")
        with
    { Default = null, DefaultWords = "capacity-cores, rounded up, with 64 MiB of heap for each", Alias = "loops" };

    public static readonly Setting<int> MemoryMb = Whole("memory-mb", "MiB", 0, (16, 1_048_576),
        "Memory for the shards of this node, shared among them by use. Data that does not fit is read from disk.")
        with
    { Default = null, DefaultWords = "a quarter of the memory of the machine or container" };

    // A pipeline of some hundred thousand small requests, written before the first reply is read.
    public static readonly Setting<int> ClientMb = Whole("client-mb", "MiB", 64, (1, 65_536),
        "Buffer limit for the requests and unread replies of one client. Above it, the node stops reading from that "
        + "client.");

    public static readonly Setting<int> ClientsMb = Whole("clients-mb", "MiB", 0, (1, 1_048_576),
        "Buffer limit for all clients together. Above it, clients that do not read their replies are disconnected.")
        with
    { Default = null, DefaultWords = "an eighth of the memory of the machine or container" };

    // Five minutes is the grid of most public load traces, and of the shipped model.
    public static readonly Setting<int> ForecastStepSeconds = Whole("forecast-step-seconds", "s", 300, (1, 86_400),
        "Length of one forecast step.");

    // A replay that runs faster than the clock has shorter days.
    public static readonly Setting<int> ForecastSeasonSteps = Whole("forecast-season-steps", "steps", 0, (1, 86_400),
        "Length of the load's seasonal cycle in forecast steps, or 1 if there is none. Must be the same on all nodes.")
        with
    { Default = null, DefaultWords = "one day" };

    public static readonly Setting<BalancerMode> Balancer = Choice("balancer", BalancerMode.Predictive,
        "Balancing mode: by forecast (predictive), by measured load (reactive) or none (off).");

    public static readonly Setting<string> Model = Path("model",
        "Forecast model file in ONNX format.")
        with
    { DefaultWords = "the bundled model" };

    // Ten missed heartbeats: a slow disk or a busy machine must not look like a dead leader.
    public static readonly Setting<int> ElectionMs = Whole("election-ms", "ms", 1000, (100, 60_000),
        "Election timeout: how long a follower waits to hear from its leader before it starts an election.");

    public static readonly Setting<int> HeartbeatMs = Whole("heartbeat-ms", "ms", 100, (10, 10_000),
        "Interval between a leader's heartbeats. It can be at most a third of election-ms. For the dotnext control "
        + "plane, it is at least a fifth of election-ms.");

    public static readonly Setting<ReadMode> ReadMode = Choice("read-mode", Settings.ReadMode.Quorum,
        "How a leader confirms that a read is current. quorum asks a majority of the replicas. lease saves that round "
        + "trip, but can return stale data after the node's virtual machine was paused. log is the same as quorum.");

    // Bounds both the log to replay after a crash and the bytes rewritten for checkpoints.
    public static readonly Setting<int> CheckpointMb = Whole("checkpoint-mb", "MiB", 64, (1, 65_536),
        "Amount of data that a shard writes before it is checkpointed. All shards of a node together may write four "
        + "times as much.");

    // Four log segments: one may be made just before the refusal, and a quarter is left for votes and compaction.
    public static readonly Setting<int> DiskReserveMb = Whole("disk-reserve-mb", "MiB", 256, (128, 1_048_576),
        "Free disk space to reserve. Below it, the node rejects writes but still serves reads and deletes.");

    // A terabyte in three days, and a tenth of what a slow disk reads in a second.
    public static readonly Setting<int> ScrubMbPerSecond = Whole("scrub-mb-per-second", "MiB/s", 4, (0, 1024),
        "Rate at which checkpoints and the log are reread to detect and repair corruption. 0 disables scrubbing.");

    public static readonly Setting<bool> AllowRemote = Flag("allow-remote",
        "Allow listening on non-loopback addresses without TLS and authentication. Use it only in a trusted network.");

    public static IReadOnlyList<Setting> All { get; } =
    [
        Id, Dir, Listen, StandaloneListen, PeerListen, AdminListen, AdminNames,
        AnnounceHost, AnnouncePort, AnnounceAdminPort,
        PeerAnnounceHost, Join, FoundingNodes, Enter, Shards, Replicas, ControlPlane, Zone, Region, CapacityCores,
        CapacityDiskMb, CapacityDiskReads, CapacityNetworkMb, Loops,
        MemoryMb, ClientMb, ClientsMb, ForecastStepSeconds, ForecastSeasonSteps, Balancer, Model, ElectionMs,
        HeartbeatMs, ReadMode, CheckpointMb, DiskReserveMb, ScrubMbPerSecond, AllowRemote, .. TlsSettings.All,
        .. AccessSettings.All, .. SurroundingsSettings.All, .. ScalingSettings.All, .. ServerSettings.All,
        .. ContinuousBackupSettings.All, .. StandbySettings.All, .. EncryptionSettings.All,
    ];

    internal static Setting<HostPort> WithSources(Setting<HostPort> setting) => setting with
    {
        Allowed = $"{setting.Allowed}, {HostPortSource.Forms}",
        Parse = text => HostPortSource.Parse(text.Trim()) is { } source
            ? new Parsed<HostPort>(source)
            : setting.Parse(text),
    };

    /// <summary>Each member of the list is an address or a source.</summary>
    private static Setting<IReadOnlyList<HostPort>> WithSources(Setting<IReadOnlyList<HostPort>> setting) =>
        setting with
        {
            Allowed = $"{setting.Allowed}, {HostPortSource.Forms}",
            Parse = text =>
            {
                var found = new List<HostPort>();
                foreach (var item in text.Split(',', StringSplitOptions.TrimEntries))
                {
                    if (HostPortSource.Parse(item) is { } source)
                        found.Add(source);
                    else if (setting.Parse(item) is { } addresses)
                        found.AddRange(addresses.Value);
                    else
                        return null;
                }
                return new Parsed<IReadOnlyList<HostPort>>(found);
            },
        };
}
