using ShardStore.Node.Shards.Requests;
using ShardStore.Raft;

namespace ShardStore.Node.Shards.Replication;

/// <summary>Settings of the replicas of one node.</summary>
public sealed record ReplicaHostOptions
{
    /// <summary>This node's number: the low 16 bits of its replica ids.</summary>
    public required int Node { get; init; }

    /// <summary>Which loop of the node this is, from 0, and how many there are.</summary>
    public int Loop { get; init; }
    public int Loops { get; init; } = 1;

    /// <summary>The nodes that bootstrapped the cluster, or 0 on a node that joined later.</summary>
    public int InitialNodes { get; init; }

    public RaftOptions Raft { get; init; } = new();

    /// <summary>Seed of everything random in the groups (election jitter).</summary>
    public ulong Seed { get; init; } = 1;

    /// <summary>How often groups look at the clock. Unit: ms. Default 20: a fifth of a heartbeat.</summary>
    public int TickMs { get; init; } = 1000 / TicksPerSecond;

    public const int TicksPerSecond = 50;

    /// <summary>How often a group is checked for work that is not urgent, such as a due checkpoint.</summary>
    internal long InspectionMicros => 5_000L * TickMs;

    /// <summary>How often groups that are asleep look at the clock. Unit: ms. Default 2,000.</summary>
    public int RestMs { get; init; } = 2_000;

    /// <summary>Bytes of entries, of store growth or of reclaimable space after which a shard is checkpointed. Default
    /// 64 MiB. The limits of <see cref="ReplayBudget"/> for the whole node follow from it.</summary>
    public long CheckpointBytes { get; init; } = 64L << 20;

    /// <summary>The same in entries, for many small ones. Default 100,000.</summary>
    public long CheckpointEntries { get; init; } = 100_000;

    /// <summary>A shard without writes for this long is checkpointed and compacted. Unit: ms. Default 3,000.</summary>
    public int IdleMs { get; init; } = 3_000;

    /// <summary>Checkpoints under way at the same time on all loops. Default 2: they share one disk.</summary>
    public int CheckpointsMax { get; } = 2;

    /// <summary>Entries kept behind a checkpoint for followers that were away for a moment. Default 2,000.</summary>
    public ulong LogTailEntries { get; init; } = 2_000;

    /// <summary>Limits those entries for all groups together, although a large shard may keep an eighth of its size.
    /// Unit: bytes. Default 32 MiB.</summary>
    public long LogTailBytes { get; init; } = 32L << 20;

    /// <summary>The log that a leader keeps beyond that for a follower that answers but is behind. It keeps more while
    /// the follower advances (<see cref="LaggingFollower"/>). Unit: bytes per group. Default 256 MiB.</summary>
    public long LogHeldBytes { get; init; } = 256L << 20;

    /// <summary>A follower that lacks more of the log has not caught up.</summary>
    internal long LagBytesMax => LogHeldBytes / 64;

    /// <summary>The free disk space below which writes are rejected.</summary>
    public long DiskReserveBytes { get; init; }

    /// <summary>Longest a request waits for a leader or a switch before it is refused. Unit: ms. By default it is
    /// long enough for an election, which starts after at most two timeouts, and at least 2,500.</summary>
    public int HoldMsMax { get => field > 0 ? field : Math.Max(2_500, Raft.ElectionTimeoutMs * 5 / 2); init; }

    /// <summary>Requests that a loop holds at the same time; beyond it they are refused at once. Default 50,000.
    /// </summary>
    public int HeldMax { get; } = 50_000;

    /// <summary>Longest a proposal waits for its entry before its caller is told that the outcome is unknown.
    /// Unit: ms. Default 10,000.</summary>
    public int ProposalMsMax { get; init; } = 10_000;

    /// <summary>Expired keys deleted by one entry. Default 4,000. A shard looks for them every tenth of a second, and
    /// continuously while it has a backlog.</summary>
    public int ExpiredKeysMax { get; } = 4_000;

    /// <summary>Keys that a split or merge scans before the shard serves requests again, unless time runs out first.
    /// Default 16,384.</summary>
    public int CopySliceKeys { get; init; } = 16_384;

    /// <summary>Largest command that is taken. Default 30 MiB: it must fit into one peer message.</summary>
    public const int CommandBytesMax = ClientRequest.BytesMax;

    public HeapLimits Heap { get; init; } = HeapLimits.OfThisProcess;

    /// <summary>Client writes that share one entry. Defaults 2,048 and 1 MiB.</summary>
    public int EntryCommandsMax { get; } = 2_048;
    public int EntryBytesMax { get; init; } = 1 << 20;

    /// <summary>An entry of that many bytes is applied in the background: it would hold up everything else on its loop.
    /// Default 1 MiB, which takes some milliseconds.</summary>
    public int SlowEntryBytes { get; init; } = 1 << 20;

    /// <summary>A transaction across shards sends larger changes to a shard in several steps, between which other
    /// writes reach the log. Unit: bytes.</summary>
    public int IntentPartBytes { get; init; } = 4 << 20;

    /// <summary>How fast checkpoints and log are read again to find what was damaged at rest. Unit: bytes a second; 0 =
    /// not at all. Default 4 MiB/s.</summary>
    public long ScrubBytesPerSecond { get; init; } = 4L << 20;

    /// <summary>A pass over less takes as long as one over that much, so that little data is not read over and over.
    /// Unit: bytes. Default 240 MiB: a minute at the default rate.</summary>
    public long ScrubPassBytesMin { get; init; } = 240L << 20;
}
