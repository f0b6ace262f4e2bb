namespace ShardStore.Balancer;

/// <summary>Hard limits. No objective, strategy or learner lifts one.</summary>
public sealed record MoveLimits
{
    /// <summary>Replica moves under way in the cluster at once. Default 4. Range 1–1000.</summary>
    public int ReplicaMovesMax { get; init; } = 4;

    /// <summary>Replica moves that touch one node at once, as source or target. Default 2. Range 1–100.</summary>
    public int ReplicaMovesPerNodeMax { get; init; } = 2;

    /// <summary>Leader transfers begun in one round or under way. Default 8. Range 1–1000.</summary>
    public int LeaderTransfersMax { get; init; } = 8;

    /// <summary>Bytes a second that one replica move may send. Default 100 MB/s. Range 64 KiB–100 GB/s.</summary>
    public double BytesPerSecondMax { get; init; } = 100_000_000;

    /// <summary>Rest of a shard after a replica move of it. Unit: seconds. Default 600. Range 0–86,400.</summary>
    public double CooldownSeconds { get; init; } = 600;

    /// <summary>Rest of a shard after a leader transfer of it. Unit: seconds. Default 120. Range 0–86,400.</summary>
    public double LeaderCooldownSeconds { get; init; } = 120;

    /// <summary>A move that undoes the shard's last one waits that many cool-downs, and never less than that of a
    /// replica. Default 3. Range 1–100.</summary>
    public double ReversalCooldowns { get; init; } = 3;

    /// <summary>A node's measured load still shows a replica or leader that has just left; no move away from it until
    /// this has passed. Predictive does not wait where <see cref="NodeLoad.LatelyUnexplainedCores"/> is known, which
    /// does not show it. Unit: seconds. Default 20. Range 0–3600.</summary>
    public double SettleSeconds { get; init; } = 20;

    /// <summary>Fraction of its disk or memory that no node should pass, and that no move fills. Default 0.85. Range
    /// 0.1–1.</summary>
    public double TargetFillMax { get; init; } = 0.85;

    /// <summary>A row is void after that many seconds unless started. Default 60. Range 1–3600.</summary>
    public double ExpirySeconds { get; init; } = 60;

    /// <summary>Most rows in one list. Default 32. Range 1–1000.</summary>
    public int RowsMax { get; init; } = 32;

    /// <summary>How long a node may be silent before its replicas are rebuilt on other nodes; 0 turns repair off. Unit:
    /// seconds. Default 300, which outlasts a reboot. Range 0–604,800.</summary>
    public double RepairAfterSeconds { get; init; } = 300;

    /// <summary>A larger shard is split, because it would take too long to move or repair. Unit: bytes. Default 16 GB.
    /// Range 1 MB–10 TB.</summary>
    public double ShardBytesMax { get; init; } = 16e9;
}
