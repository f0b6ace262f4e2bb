using System.Collections.Immutable;
using System.Net;
using ShardStore.Node.Coordination.Eviction;
using ShardStore.Node.Coordination.Forwarding;
using ShardStore.Node.Interfaces.Server.Scripting;
using ShardStore.Node.Interfaces.Users;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Network.Tls;
using ShardStore.Node.Shards.Channels;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Node.Shards.Tenants;

namespace ShardStore.Node.Interfaces.Server;

/// <summary>How the RESP front of a node is set up.</summary>
public sealed record RespServerOptions
{
    /// <summary>Where clients connect. Port 0 takes a free one; see <see cref="RespServer.EndPoint"/>.</summary>
    public required IPEndPoint Listen { get; init; }

    /// <summary>Where clients connect with TLS; null: nowhere. The address of <see cref="Listen"/> leaves no plain one.
    /// </summary>
    public TlsClients? Tls { get; init; }

    /// <summary>Where the cluster looks like a single server, without and with TLS.</summary>
    public IPEndPoint? StandaloneListen { get; init; }

    public IPEndPoint? StandaloneTlsListen { get; init; }

    /// <summary>This and the next two are null for a server that belongs to no cluster.</summary>
    public Gateway? Gateway { get; init; }

    public KeyUses? KeyUses { get; init; }

    public ClusterParameters? ClusterParameters { get; init; }

    /// <summary>The full path of the file that SAVE writes.</summary>
    public string? SavePath { get; init; }

    /// <summary>The node must write no plaintext, and therefore no RDB file.</summary>
    public bool IsEncrypted { get; init; }

    public IDiskSpace Space { get; init; } = AmpleSpace.Instance;

    /// <summary>Password of the default user; null = none needed.</summary>
    public string? Password { get; init; }

    /// <summary>The cluster's users; null where a test has none.</summary>
    public UserDirectory? Users { get; init; }

    public TenantRegistry Tenants { get; init; } = new();

    public ScriptDirectory Scripts { get; init; } = new();

    /// <summary>How long a stop waits for requests in flight. Default 10 s.</summary>
    public TimeSpan DrainTime { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>What TIME tells. Unix microseconds.</summary>
    public Func<long> Time { get; init; } =
        () => (DateTimeOffset.UtcNow - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;

    public IClock Clock { get; init; } = SystemClock.Instance;

    /// <summary>Creates the timers of blocking commands and of admission.</summary>
    public TimeProvider Timers { get; init; } = TimeProvider.System;

    /// <summary>All loops use this generator.</summary>
    public Random Random { get; init; } = Random.Shared;

    public ServerLimits Limits { get; init; } = new();

    /// <summary>Shared with the node's shards, which act by some of them.</summary>
    public LiveSettings Live { get; init; } = new(new KeyEvents(), new MemoryLimit());

    /// <summary>Initial values of CONFIG SET parameters, by name.</summary>
    public IReadOnlyDictionary<string, string> Parameters { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>Receives the slot boundaries that commands cross.</summary>
    public SlotCrossings Crossings { get; init; } = new();

    /// <summary>Scans the given shards of this node.</summary>
    public Func<ImmutableArray<int>, Task<KeyInventory>> Inventory { get; init; } =
        _ => Task.FromResult(new KeyInventory());

    /// <summary>Brings what clients publish to other nodes; null where there are none.</summary>
    public PublishRelay? Relay { get; init; }
}
