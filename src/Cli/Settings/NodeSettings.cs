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
        "Name of this node: unique, stored with the data, never changed.");

    public static readonly Setting<string> Dir = Path("dir",
        "Directory of this node's data. One process at a time; made when it does not exist.");

    public static readonly Setting<IPEndPoint> Listen = Endpoint("listen", "127.0.0.1:7001",
        "Where Redis clients connect.");

    public static readonly Setting<IPEndPoint> PeerListen = Endpoint("peer-listen", "127.0.0.1:7101",
        "Where other nodes connect.");

    public static readonly Setting<IPEndPoint> AdminListen = Endpoint("admin-listen", "127.0.0.1:8001",
        "Where the admin API and the dashboard are served.");

    // A web page under a name that its owner has turned to this address must not read the API as its own.
    public static readonly Setting<IReadOnlyList<string>> AdminNames = Hosts("admin-names",
        "Further names that the admin API is called by, as of a proxy.");

    public static readonly Setting<string> AnnounceHost = Host("announce-host",
        "Host that clients are told to dial in redirects; behind NAT the one outside.")
        with
    { DefaultWords = "the listen address; the machine's name when that is a wildcard" };

    public static readonly Setting<int> AnnouncePort = Whole("announce-port", "port", 0, (1, 65535),
        "Port that clients are told to dial.")
        with
    { Default = null, DefaultWords = "the port of listen" };

    public static readonly Setting<int> AnnounceAdminPort = Whole("announce-admin-port", "port", 0, (1, 65535),
        "Port of the admin API as seen from outside.")
        with
    { Default = null, DefaultWords = "the port of admin-listen" };

    public static readonly Setting<string> PeerAnnounceHost = Host("peer-announce-host",
        "Host that other nodes are told to dial; in containers the service name, which clients do not know.")
        with
    { DefaultWords = "the peer-listen address; the machine's name when that is a wildcard" };

    public static readonly Setting<IReadOnlyList<HostPort>> Join = WithSources(HostPorts("join",
        "Peer addresses of the founding nodes, or where they stand: srv:NAME, file:PATH. The same on all of them."));

    // Two nodes that read a list while it grows would found two clusters.
    public static readonly Setting<int> FoundingNodes = Whole("founding-nodes", "nodes", 0, (1, 1000),
        "How many nodes found the cluster. Needed where join tells only where they stand.")
        with
    { Default = null, DefaultWords = "as many as join lists" };

    public static readonly Setting<HostPort> Enter = WithSources(OneHostPort("enter",
        "Admin address of any member, srv:NAME or file:PATH: enter that cluster, which exists already. Not with join.")
        with
    { DefaultWords = "none: a founding node" });

    // 48 divides evenly among 2, 3, 4, 6 and 8 nodes, and leaves each something to give away.
    public static readonly Setting<int> Shards = Whole("shards", "shards", 48, (1, 4096),
        "Shards of a new cluster. Counts only when it is founded.");

    // Three survive the loss of one; seven is where every write waits for too many disks.
    public static readonly Setting<int> Replicas = Whole("replicas", "copies", 3, (1, 7),
        "Copies of every shard of a new cluster.");

    public static readonly Setting<ControlPlaneKind> ControlPlane = Choice("control-plane", ControlPlaneKind.Builtin,
        "What orders the changes of a new cluster's own state: members, placement, policy, load history.");

    public static readonly Setting<string> Zone = Name("zone",
        "Failure zone; copies of a shard are spread over zones.")
        with
    { Default = new Parsed<string>("default") };

    public static readonly Setting<double> CapacityCores = Number("capacity-cores", "cores", (0.05, 1024),
        "CPU this node may use. Utilization is a share of it.")
        with
    { DefaultWords = "all cores of the machine or container" };

    public static readonly Setting<double> CapacityDiskMb = Number("capacity-disk-write-mb", "MiB/s", (0.1, 1_048_576),
        "What this node's disk can write. The balancer keeps it below the threshold.")
        with
    { DefaultWords = "no limit" };

    public static readonly Setting<double> CapacityNetworkMb = Number("capacity-network-mb", "MiB/s", (0.1, 1_048_576),
        "What its network can carry, in and out together.")
        with
    { DefaultWords = "no limit" };

    // Nothing stored depends on it: a node may come back with another number.
    public static readonly Setting<int> Loops = Whole("loops", "loops", 0, (1, NodeOptions.LoopsMax),
        "Threads that serve this node's shards, each its own part of them.")
        with
    { Default = null, DefaultWords = "capacity-cores, rounded up" };

    public static readonly Setting<int> MemoryMb = Whole("memory-mb", "MiB", 0, (16, 1_048_576),
        "Memory of all shard stores of this node together; what does not fit is read from disk.")
        with
    { Default = null, DefaultWords = "a quarter of the memory of the machine or container" };

    // A pipeline of some hundred thousand small requests, written before the first reply is read.
    public static readonly Setting<int> ClientMb = Whole("client-mb", "MiB", 64, (1, 65_536),
        "Requests and unread replies that one client may have in memory; beyond it, it is not read from.");

    public static readonly Setting<int> ClientsMb = Whole("clients-mb", "MiB", 0, (1, 1_048_576),
        "The same of all clients together; beyond it those that read nothing are closed.")
        with
    { Default = null, DefaultWords = "an eighth of the memory of the machine or container" };

    // Five minutes is the grid of most public load traces, and of the shipped model.
    public static readonly Setting<int> ForecastStepSeconds = Whole("forecast-step-seconds", "s", 300, (1, 86_400),
        "Width of one forecast step.");

    // A replay that runs faster than the clock has shorter days.
    public static readonly Setting<int> ForecastSeasonSteps = Whole("forecast-season-steps", "steps", 0, (1, 86_400),
        "Forecast steps after which load tends to repeat itself; 1 = it never does. The same on all nodes.")
        with
    { Default = null, DefaultWords = "a day" };

    public static readonly Setting<BalancerMode> Balancer = Choice("balancer", BalancerMode.Predictive,
        "Who decides on moves.");

    public static readonly Setting<string> Model = Path("model",
        "Forecast model (ONNX).")
        with
    { DefaultWords = "the one shipped with the program" };

    // Ten missed heartbeats: a slow disk or a busy machine must not look like a dead leader.
    public static readonly Setting<int> ElectionMs = Whole("election-ms", "ms", 1000, (100, 60_000),
        "Silence from a leader before an election.");

    public static readonly Setting<int> HeartbeatMs = Whole("heartbeat-ms", "ms", 100, (10, 10_000),
        "Time between a leader's signs of life; at most a third of election-ms.");

    // Bounds both the log to replay after a crash and the bytes rewritten for checkpoints.
    public static readonly Setting<int> CheckpointMb = Whole("checkpoint-mb", "MiB", 64, (1, 65_536),
        "Log written by a shard before its store is checkpointed.");

    // Four log segments: one may be made just before the refusal, and a quarter is left for votes and compaction.
    public static readonly Setting<int> DiskReserveMb = Whole("disk-reserve-mb", "MiB", 256, (128, 1_048_576),
        "Disk space kept free: with less, writes are refused, while reads and deletes go on.");

    // A terabyte in three days, and a tenth of what a slow disk reads in a second.
    public static readonly Setting<int> ScrubMbPerSecond = Whole("scrub-mb-per-second", "MiB/s", 4, (0, 1024),
        "How fast checkpoints and log are read again to find and repair what was damaged at rest; 0 = not at all.");

    public static readonly Setting<bool> AllowRemote = Flag("allow-remote",
        "Allow addresses that other machines can reach without TLS: only in a trusted network.");

    public static IReadOnlyList<Setting> All { get; } =
    [
        Id, Dir, Listen, PeerListen, AdminListen, AdminNames, AnnounceHost, AnnouncePort, AnnounceAdminPort,
        PeerAnnounceHost, Join, FoundingNodes, Enter, Shards, Replicas, ControlPlane, Zone, CapacityCores,
        CapacityDiskMb, CapacityNetworkMb, Loops,
        MemoryMb, ClientMb, ClientsMb, ForecastStepSeconds, ForecastSeasonSteps, Balancer, Model, ElectionMs,
        HeartbeatMs, CheckpointMb, DiskReserveMb, ScrubMbPerSecond, AllowRemote, .. TlsSettings.All,
        .. AccessSettings.All, .. SurroundingsSettings.All,
    ];

    private static Setting<HostPort> WithSources(Setting<HostPort> setting) => setting with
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
