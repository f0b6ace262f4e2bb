using System.Collections.Immutable;
using System.Net;
using Microsoft.Extensions.Logging;
using ShardStore.Balancer;

namespace ShardStore.Node;

/// <summary>A host name or address and a port, as peers or clients dial it.</summary>
public record HostPort(string Host, int Port)
{
    public override string ToString() => Host.Contains(':') ? $"[{Host}]:{Port}" : $"{Host}:{Port}";
}

/// <summary>
/// Every setting of a node, validated. Units are in the names; defaults, ranges and reasons stand in one table,
/// Cli/Settings/NodeSettings.cs, which the help text and the limits page come from too.
/// </summary>
public sealed record NodeOptions
{
    public const int LoopsMax = 64;

    public const int ShardsMax = 4096;

    /// <summary>Unique and for ever the same; stored with the data, and a directory refuses another id.</summary>
    public required string Id { get; init; }

    public required string Dir { get; init; }

    /// <summary>RESP clients.</summary>
    public required IPEndPoint Listen { get; init; }

    /// <summary>RESP clients that expect a single server; null if there is no such port.</summary>
    public IPEndPoint? StandaloneListen { get; init; }

    /// <summary>The addresses on which clients connect without TLS.</summary>
    internal IEnumerable<IPEndPoint> PlaintextListen =>
        new[] { Listen, StandaloneListen }.Except([Tls.Listen, Tls.StandaloneListen]).OfType<IPEndPoint>();

    /// <summary>Other nodes.</summary>
    public required IPEndPoint PeerListen { get; init; }

    /// <summary>Admin HTTP API and dashboard.</summary>
    public required IPEndPoint AdminListen { get; init; }

    /// <summary>What clients are told to dial: in MOVED, CLUSTER SLOTS and the shard map. Behind NAT (containers) this
    /// is the address outside, with the mapped ports.</summary>
    public required HostPort Announce { get; init; }

    public required int AnnounceAdminPort { get; init; }

    /// <summary>What other nodes are told to dial. Not the same network as the clients' when in containers.</summary>
    public required HostPort PeerAnnounce { get; init; }

    /// <summary>Peer addresses of the founding members, the own one included, or where they are found. Empty: a cluster
    /// of one.</summary>
    public required IReadOnlyList<HostPort> Join { get; init; }

    /// <summary>Given wherever the founding members stand elsewhere; else null, or as many as are listed.</summary>
    public int? FoundingNodes { get; init; }

    /// <summary>Admin address of a member of the cluster to enter, or where such are found; null for a founding node.
    /// </summary>
    public HostPort? Enter { get; init; }

    /// <summary>Further names by which the admin API may be called.</summary>
    public IReadOnlyList<string> AdminNames { get; init; } = [];

    /// <summary>Counts only when the cluster is bootstrapped. Null gives one shard for each event loop.</summary>
    public required int? Shards { get; init; }

    /// <summary>Copies of every shard; as <see cref="Shards"/>.</summary>
    public required int Replicas { get; init; }

    /// <summary>As <see cref="Shards"/>; a node that enters takes what the cluster has.</summary>
    public ControlPlaneKind ControlPlane { get; init; } = ControlPlaneKind.DotNext;

    public required string Zone { get; init; }
    public string? Region { get; init; }
    public required double CapacityCores { get; init; }

    /// <summary>How far the capacity follows a container's CPU limit upward; null if it is configured.</summary>
    public double? CapacityCoresMax { get; init; }

    /// <summary>What its disk can write and its network carry. Unit: MiB/s; 0: no limit.</summary>
    public double CapacityDiskMb { get; init; }

    /// <summary>The keys per second that the node can read from disk, or 0 for no limit.</summary>
    public int CapacityDiskReads { get; init; }
    public double CapacityNetworkMb { get; init; }

    /// <summary>Threads that serve the shards, each its own part of them.</summary>
    public int Loops { get; init; } = 1;

    /// <summary>Memory for all shard stores of the node together.</summary>
    public required int MemoryMb { get; init; }

    /// <summary>Requests and unread replies that one client may have in memory.</summary>
    public int ClientMb { get; init; } = 64;

    /// <summary>The same of all clients together.</summary>
    public int ClientsMb { get; init; } = 1024;

    public required int ForecastStepSeconds { get; init; }

    /// <summary>Steps after which load tends to repeat itself; 1: never. A replay that runs faster than the clock says
    /// how long its day is.</summary>
    public required int ForecastSeasonSteps { get; init; }

    public long ForecastSeasonMs => 1000L * ForecastStepSeconds * ForecastSeasonSteps;

    /// <summary>Who decides on moves.</summary>
    public required BalancerMode Balancer { get; init; }

    /// <summary>Forecast model file; null: the one shipped with the program.</summary>
    public string? ModelPath { get; init; }

    /// <summary>Longest silence from a leader before an election.</summary>
    public required int ElectionMs { get; init; }

    /// <summary>Time between a leader's signs of life.</summary>
    public required int HeartbeatMs { get; init; }

    /// <inheritdoc cref="Raft.RaftOptions.HasLeases"/>
    public bool LeaseReads { get; init; }

    /// <summary>A shard's store is checkpointed after this much log.</summary>
    public required int CheckpointMb { get; init; }

    /// <summary>Free space of the data directory's disk below which writes are refused.</summary>
    public int DiskReserveMb { get; init; } = 256;

    /// <summary>How fast what lies at rest is read again; 0 = not at all.</summary>
    public int ScrubMbPerSecond { get; init; } = 4;

    public required bool AllowRemote { get; init; }

    /// <summary>The lowest level that is logged; null for the default of the verb.</summary>
    public LogLevel? LogLevel { get; init; }

    /// <summary>Initial values of CONFIG SET parameters, by name.</summary>
    public IReadOnlyDictionary<string, string> Parameters { get; init; } = ImmutableDictionary<string, string>.Empty;

    public TlsOptions Tls { get; init; } = new();

    /// <summary>Null unless the data directory is to be encrypted.</summary>
    public EncryptionOptions? Encryption { get; init; }

    public AccessOptions Access { get; init; } = new();

    /// <summary>Null unless the node was started in place of redis-server.</summary>
    public RedisServerOptions? RedisServer { get; init; }

    public IntegrationOptions Surroundings { get; init; } = new();

    /// <summary>Null unless the node is to start a continuous backup.</summary>
    public ContinuousBackupOptions? Backup { get; init; }

    /// <summary>Null unless a cluster that this node bootstraps is to be a standby.</summary>
    public StandbyOptions? Standby { get; init; }

    public ScalingOptions Scaling { get; init; } = new();

    /// <summary>What of the above must agree with a cluster that exists.</summary>
    public SettingDemands Demands { get; init; } = new();
}

/// <summary>Settings that somebody gave by name. Such a value must agree with the cluster that is there; a default is
/// only for a new one. Null: not given.</summary>
public sealed record SettingDemands
{
    public int? Shards { get; init; }
    public int? Replicas { get; init; }
    public int? ElectionMs { get; init; }
    public ControlPlaneKind? ControlPlane { get; init; }
}

/// <summary>The external systems to which a node reports its health, alerts and metrics.</summary>
public sealed record IntegrationOptions
{
    /// <summary>Where HAProxy asks for the node's weight; null: nowhere.</summary>
    public IPEndPoint? AgentListen { get; init; }

    /// <summary>Webhook URL for alerts, in Alertmanager format, or null. Its path may be a secret.</summary>
    public Uri? AlertUrl { get; init; }

    /// <summary>File with the webhook's bearer token, or null. It is read again for each message.</summary>
    public string? AlertTokenFile { get; init; }

    /// <summary>What takes metrics by OTLP; null: what OpenTelemetry's own variables name, or nobody. The path may be a
    /// secret.</summary>
    public Uri? OtlpEndpoint { get; init; }
}
