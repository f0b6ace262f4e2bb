using System.Text.Json.Serialization;

namespace ShardStore.Node.ClusterState.Metadata;

/// <summary>The cluster as a whole. <paramref name="NextReplica"/> numbers replicas and is never reused.</summary>
public sealed record ClusterRecord(
    string ClusterId, long FoundedMs, long Epoch, ulong NextReplica, long NextMigration, long NextEvent)
{
    /// <summary>The number of nodes that bootstrapped the cluster. They are numbered from 1.</summary>
    public int FoundingNodes { get; init; }

    /// <summary>Recommendations that have been numbered; a number is never used again.</summary>
    public long Recommendations { get; init; }

    /// <summary>0 until it is set; see <see cref="MetaState.ReplicaCount"/>. It is left out until then, so that nodes
    /// of earlier releases store the same bytes.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int ReplicaCount { get; init; }

    /// <summary>The values of CONFIG SET that apply to all nodes, sorted by name.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public IReadOnlyList<KeyValuePair<string, string>>? Parameters { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long ParametersVersion { get; init; }

    /// <summary>These three are 0 until the first split or merge; see <see cref="MetaState.LastShard"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int LastShard { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int FoundingShards { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int FoundingReplicas { get; init; }

    /// <summary>The cluster was bootstrapped without a choice of the number of shards.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool SplitsByDefault { get; init; }

    /// <inheritdoc cref="MetaState.FinalizedLevel"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int FinalizedLevel { get; init; }

    /// <summary>Null unless a continuous backup is running.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public BackupSettings? Backup { get; init; }

    /// <summary>How often <see cref="RecoverCluster"/> has been applied.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Recoveries { get; init; }

    /// <summary>When a recovery of release 1.4.0 or later was last applied.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long RecoveredMs { get; init; }

    /// <summary>Policy versions and the ids of splits and merges up to this one may have been assigned by changes that
    /// a recovery has lost.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long NumberFloor { get; init; }

    /// <summary>Null until the first automatic scale operation.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ScalingRecord? Scaling { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public PeerSecret? PeerSecret { get; init; }

    /// <summary>Null until the first change stream is created.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public Engine.ChangeCatalog? Changes { get; init; }

    /// <summary>Null for a cluster that has always been a primary.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public RoleRecord? Role { get; init; }

    /// <summary>The id of the newest purge, or 0.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long LastPurge { get; init; }
}
