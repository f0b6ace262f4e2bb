using ShardStore.Node.Control.Scrubbing;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Network.Transport;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Raft;

namespace ShardStore.Node.Interfaces.Admin;

/// <summary>The node's own counters, each loop's taken on it. Sums only grow while the node lives.</summary>
public sealed record NodeFigures
{
    /// <summary>Groups of this node by the role of its replica.</summary>
    public IReadOnlyDictionary<RaftRole, int> GroupsByRole { get; init; } = new Dictionary<RaftRole, int>();

    /// <summary>Groups whose replica here knows of no leader; 0 is the meta group.</summary>
    public IReadOnlyList<ulong> GroupsWithoutLeader { get; init; } = [];

    /// <summary>Committed and not yet applied, of the group that lags most. Unit: entries.</summary>
    public ulong ApplyLagEntries { get; init; }

    /// <summary>Replicas that have not caught up with their leaders since the node started.</summary>
    public int ReplicasBehind { get; init; }

    /// <summary>Those of them whose stores have not been opened yet.</summary>
    public int ReplicasUnopened { get; init; }
    public string OpeningProgress { get; init; } = "";

    public long LeaderChanges { get; init; }
    public int GroupsAsleep { get; init; }
    public long ProposalsPending { get; init; }
    /// <summary>Since the start, also of groups that have left.</summary>
    public long EntriesCommitted { get; init; }
    public long EntriesApplied { get; init; }
    public long RequestsHeldNow { get; init; }
    public long RequestsHeld { get; init; }
    public long RequestsRedirected { get; init; }
    public long SnapshotBytesSent { get; init; }
    public long SnapshotBytesReceived { get; init; }
    public IReadOnlyList<ShardFigures> Shards { get; init; } = [];

    /// <summary>Latency of all requests to shards led here.</summary>
    public LatencyCounts RequestLatency { get; init; } = new();

    public IReadOnlyList<LinkFigures> Links { get; init; } = [];
    public TransportCounters Transport { get; init; } = new();
    public ClientFigures Clients { get; init; }
    public LogFigures Log { get; init; }
    public ScrubFigures Scrub { get; init; }

    /// <summary>What all loops of a node say of their groups, as one.</summary>
    public static NodeFigures Sum(IReadOnlyList<NodeFigures> loops)
    {
        var latency = new LatencyCounts();
        foreach (var loop in loops)
            latency.Add(loop.RequestLatency);
        return new NodeFigures
        {
            GroupsByRole = loops.SelectMany(loop => loop.GroupsByRole)
                .GroupBy(count => count.Key, count => count.Value)
                .ToDictionary(counts => counts.Key, counts => counts.Sum()),
            GroupsWithoutLeader = [.. loops.SelectMany(loop => loop.GroupsWithoutLeader).Order()],
            ApplyLagEntries = loops.Max(loop => loop.ApplyLagEntries),
            ReplicasBehind = loops.Sum(loop => loop.ReplicasBehind),
            GroupsAsleep = loops.Sum(loop => loop.GroupsAsleep),
            ProposalsPending = loops.Sum(loop => loop.ProposalsPending),
            EntriesCommitted = loops.Sum(loop => loop.EntriesCommitted),
            EntriesApplied = loops.Sum(loop => loop.EntriesApplied),
            RequestsHeldNow = loops.Sum(loop => loop.RequestsHeldNow),
            RequestsHeld = loops.Sum(loop => loop.RequestsHeld),
            RequestsRedirected = loops.Sum(loop => loop.RequestsRedirected),
            SnapshotBytesSent = loops.Sum(loop => loop.SnapshotBytesSent),
            SnapshotBytesReceived = loops.Sum(loop => loop.SnapshotBytesReceived),
            Shards = [.. loops.SelectMany(loop => loop.Shards).OrderBy(shard => shard.Shard)],
            RequestLatency = latency,
            Scrub = loops.Aggregate(default(ScrubFigures), (sum, loop) => sum + loop.Scrub),
        };
    }
}

/// <summary>One shard replica of this node.</summary>
public readonly record struct ShardFigures(int Shard, bool IsLeader, ShardTotals Totals);

/// <summary>The connection to one peer.</summary>
public readonly record struct LinkFigures(int Node, PeerLink Link);

/// <summary>The front that clients speak to.</summary>
public readonly record struct ClientFigures(
    int Open, long Accepted, long Rejected, long Commands, long Bytes, long Evicted)
{
    public long InternalErrors { get; init; }
    public long KeysEvicted { get; init; }
    public long RequestsForwarded { get; init; }
    public long ReplicaReads { get; init; }
    public TransactionsView? Transactions { get; init; }
    public long MessagesDropped { get; init; }
    public long SubscribersDisconnected { get; init; }
}

/// <summary>The node's log. Sync times are of the last 512 syncs.</summary>
public readonly record struct LogFigures(long Syncs, long BytesWritten, long DiskBytes)
{
    public int SyncMicrosP50 { get; init; }
    public int SyncMicrosP99 { get; init; }
}
