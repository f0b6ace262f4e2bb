namespace ShardStore.Node.Interfaces.Admin.Contracts;

/// <summary>GET /api/v1/cluster: the cluster as the answering node sees it.</summary>
public sealed record ClusterView
{
    public required string ClusterId { get; init; }

    /// <summary>Program version of the answering node.</summary>
    public required string Version { get; init; }

    /// <summary>Name of the answering node.</summary>
    public required string Node { get; init; }

    /// <summary>"ok": every shard has a leader and all its voters; "degraded": it serves, but something is missing;
    /// "unavailable": some slots cannot be served.</summary>
    public required string State { get; init; }

    /// <summary>Why the state is not "ok"; empty when it is.</summary>
    public required IReadOnlyList<string> Reasons { get; init; }

    public required long MapEpoch { get; init; }

    /// <summary>Name of the node that runs the controller; null during an election.</summary>
    public string? MetaLeader { get; init; }

    public required int NodeCount { get; init; }
    public required int NodesUp { get; init; }
    public required int ShardCount { get; init; }

    /// <summary>The number of shards that the cluster was bootstrapped with.</summary>
    public int InitialShardCount { get; init; }

    /// <summary>Why the cluster has that many shards, and what changes their number.</summary>
    public string? ShardCountReason { get; init; }

    public required int ShardsWithoutLeader { get; init; }

    /// <summary>Shards with fewer live replicas than they should have. It is null while the initial nodes are starting.
    /// </summary>
    public int? ShardsUnderReplicated { get; init; }

    /// <summary>The age of the newest time that the continuous backup can restore, or of the backup if there is none
    /// yet. It is null if no continuous backup is running.</summary>
    public double? BackupAgeSeconds { get; init; }

    /// <summary>Null while some group has no majority.</summary>
    public LossToleranceView? LossTolerance { get; init; }

    public required int ReplicasPerShard { get; init; }
    public required int MigrationsRunning { get; init; }

    /// <summary>What kept a node from serving for seconds in the last ten minutes, oldest first.</summary>
    public IReadOnlyList<string> Stalls { get; init; } = [];

    public required int AlertsActive { get; init; }

    /// <summary>The alerts grouped by cause, the worst first.</summary>
    public IReadOnlyList<AlertGroupView> Problems { get; init; } = [];

    /// <summary>What lies ahead.</summary>
    public OutlookView? Outlook { get; init; }

    /// <summary>What came of overloads, and of forecasts of them; null before the first.</summary>
    public OverloadTallyView? Overloads { get; init; }

    /// <summary>Null unless an upgrade waits for its finalization.</summary>
    public string? UpgradeReminder { get; init; }

    /// <summary>off, reactive or predictive.</summary>
    public required string BalancerMode { get; init; }

    public required long PolicyVersion { get; init; }

    /// <summary>Width of a step of the forecasts and of the longest history.</summary>
    public required int ForecastStepSeconds { get; init; }

    /// <summary>Steps of the forecasts after which load tends to repeat itself; 1: never.</summary>
    public required int ForecastSeasonSteps { get; init; }

    /// <summary>Silence from a leader before an election, on the node that answers; the same on all.</summary>
    public int ElectionMs { get; init; }

    /// <summary>What orders the changes of the cluster's own state: "builtin" or "dotnext".</summary>
    public string ControlPlane { get; init; } = "builtin";

    public required double OpsPerSecond { get; init; }
    public required long StoredBytes { get; init; }

    /// <inheritdoc cref="UtilizationView.DiskBytes"/>
    public long DiskBytes { get; init; }
    public required long UnixMs { get; init; }
}
