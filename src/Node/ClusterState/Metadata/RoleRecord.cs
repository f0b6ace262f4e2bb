using System.Collections.Immutable;
using System.Text.Json.Serialization;
using ShardStore.Engine;

namespace ShardStore.Node.ClusterState.Metadata;

/// <summary>Only a primary serves its data. The numbers are stored and never reused.</summary>
public enum ClusterRole : byte
{
    Primary = 0,

    /// <summary>Rejects requests, and waits until all writes are archived.</summary>
    Demoting = 1,

    /// <summary>The repository has all acknowledged writes, and says so.</summary>
    Demoted = 2,

    /// <summary>Serves again once the repository has recorded that the demotion is undone.</summary>
    Resuming = 3,

    /// <summary>A standby has been promoted in place of this cluster.</summary>
    Fenced = 4,

    Standby = 5,

    Promoting = 6,

    /// <summary>An empty primary loads one time of a repository as a standby would, and then serves again.</summary>
    Restoring = 7,
}

/// <summary>The role of a cluster, with everything that a new controller needs to continue changing it.</summary>
public sealed record RoleRecord(ClusterRole Role)
{
    public static RoleRecord Initial { get; } = new(ClusterRole.Primary);

    /// <summary>Grows by one with each change.</summary>
    public long Version { get; init; }

    /// <summary>The last demotion, which stays here after it has been undone.</summary>
    public Demotion? Demotion { get; init; }

    /// <summary>What a standby follows. It stays here after the promotion.</summary>
    public StandbyRecord? Standby { get; init; }

    [JsonIgnore]
    public bool IsStandby => Role is ClusterRole.Standby or ClusterRole.Promoting or ClusterRole.Restoring;

    /// <summary>How often in a round of the backup a standby looks at the repository. Each step of a promotion or a
    /// split waits for the next look.</summary>
    [JsonIgnore]
    public int LooksPerRound => Role == ClusterRole.Standby && Standby!.Upcoming.IsEmpty ? 4 : 16;

    /// <summary>Identifies the change that waits for the cluster's last writes, if there is one.</summary>
    [JsonIgnore]
    public long? QuietId =>
        Role == ClusterRole.Demoting ? Demotion!.Id : Role == ClusterRole.Restoring ? Standby!.Source.StartedMs : null;

    public static RoleRecord Of(ClusterRecord? cluster) => cluster?.Role ?? Initial;
}

/// <summary>The end of a primary's writes, as its metadata and its repository record it.</summary>
/// <param name="Id">Is higher for a later demotion.</param>
/// <param name="QuietMs">No acknowledged write is later. It is 0 while writes may be in progress.</param>
/// <param name="IsUndone">The primary may accept writes again.</param>
public sealed record Demotion(long Id, long QuietMs, bool IsUndone)
{
    /// <summary>A former controller can append to the repository once more, and must not bring an older state back.
    /// </summary>
    public bool Follows(Demotion? other) => other is null || (Id, IsUndone).CompareTo((other.Id, other.IsUndone)) > 0;
}

/// <param name="Source">The repository. Its start time is that of the standby, and it has no retention.</param>
public sealed record StandbyRecord(BackupSettings Source)
{
    /// <summary>The id of the primary. It is null until the repository has been read.</summary>
    public string? SourceCluster { get; init; }

    /// <summary>The archived shards that cover all slots at <see cref="PlacedMs"/>, in the order of their slots.
    /// </summary>
    public ImmutableArray<StandbyShard> Shards { get; init; } = [];

    public long PlacedMs { get; init; }

    /// <summary>The children of a split that the primary has begun. They have no nodes yet, but those of their
    /// parent fill them in advance.</summary>
    public ImmutableArray<StandbyShard> Upcoming { get; init; } = [];

    /// <summary>Every shard has been loaded at least once.</summary>
    public bool IsSeeded { get; init; }

    /// <summary>The users that came from the primary, and are therefore deleted when it deletes them.</summary>
    public ImmutableArray<string> Users { get; init; } = [];

    public Promotion? Promotion { get; init; }

    /// <summary>When the promotion was completed, or 0.</summary>
    public long PromotedMs { get; init; }

    /// <summary>Why the controller has rejected the last promotion or abandoned the restore, or null.</summary>
    public string? Refusal { get; init; }

    /// <summary>The cores that all nodes together need for the primary's highest forecast load, or 0 if that is not
    /// known.</summary>
    public double PeakCores { get; init; }

    /// <summary>Is set if the standby serves only to restore a backup.</summary>
    public RestoreRecord? Restore { get; init; }
}

/// <param name="Id">The client chooses it, in order to recognize its restore.</param>
/// <param name="Databases">The number of databases that the cluster has.</param>
public sealed record RestoreRecord(string Id, int Databases)
{
    /// <summary>All nodes reject writes, and no shard has a key.</summary>
    public bool IsTargetEmpty { get; init; }

    /// <summary>Is set once the restore is complete.</summary>
    public RestoredKeys? Result { get; init; }
}

/// <param name="Keys">Those that have not expired.</param>
/// <param name="Expired">The others, which the shards delete.</param>
/// <param name="Bytes">The size of the records.</param>
/// <param name="Databases">All keys are in the first so many databases.</param>
public sealed record RestoredKeys(long Keys, long Expired, long Bytes, int Databases)
{
    public RestoredKeys Plus(RestoredKeys other) =>
        new(Keys + other.Keys, Expired + other.Expired, Bytes + other.Bytes, Math.Max(Databases, other.Databases));
}

/// <summary>An archived shard that nodes replay outside of Raft.</summary>
/// <param name="Id">The id that the shard gets at the promotion. The ledger assigns it in place of 0.</param>
/// <param name="Timeline">The timeline in the repository.</param>
/// <param name="Source">The id and the slots on the primary.</param>
/// <param name="Nodes">The nodes that replay it.</param>
public sealed record StandbyShard(int Id, int Timeline, ShardRange Source, ImmutableArray<int> Nodes)
{
    /// <summary>The node that deletes its store once the others have caught up, or 0.</summary>
    public int Leaving { get; init; }
}

/// <param name="AllowsLoss">The primary need not have been demoted.</param>
/// <param name="IsDetached">The primary and the repository stay as they are.</param>
public sealed record Promotion(bool AllowsLoss, bool IsDetached)
{
    /// <summary>The time that all shards must reach. It is 0 until the primary has been fenced.</summary>
    public long TimeMs { get; init; }

    /// <summary>The lowest version of later writes. It is 0 if the primary has assigned no versions that are lost.
    /// </summary>
    public ulong VersionFloor { get; init; }
}

/// <summary>How the first replicas of a promoted shard complete the stores that they have replayed.</summary>
/// <param name="Index">No such store has applied a later entry.</param>
/// <param name="ClockMs">The shard's time.</param>
/// <param name="ContentHash">A store with another content is replaced from the leader.</param>
/// <param name="Committed">The prepared transactions that their home shards have committed.</param>
/// <param name="VersionFloor">As in the <see cref="Promotion"/>.</param>
public sealed record ShardSeed(
    ulong Index, long ClockMs, ulong ContentHash, ImmutableArray<long> Committed, ulong VersionFloor)
{
    public const ulong Term = 1;

    /// <summary>The log continues after this position, which leaves room for the entries that complete the store.
    /// </summary>
    [JsonIgnore]
    public ulong BaseIndex => Index + (1 << 20);
}
