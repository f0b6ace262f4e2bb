using System.Text.Json.Serialization;

namespace ShardStore.Node.Interfaces.Admin.Contracts;

/// <summary>GET /api/v1/standby: the role of the cluster.</summary>
/// <param name="Role">primary, demoting, demoted, resuming, fenced, seeding, standby, promoting or restoring.</param>
/// <param name="UnixMs">The time on the node that answers.</param>
public sealed record StandbyView(string Role, long UnixMs)
{
    /// <summary>The cluster is a primary, and all its shards have a leader.</summary>
    public bool IsServing { get; init; }

    /// <summary>The repository that the cluster follows, or from which it was promoted.</summary>
    public string? Location { get; init; }

    /// <summary>The newest time that can be restored from the repository.</summary>
    public long? ArchivedUnixMs { get; init; }

    /// <summary>The time that every shard has reached. For a primary, it is the time of its promotion.</summary>
    public long? ReplayedUnixMs { get; init; }

    /// <summary>When the content of a shard was last found equal to the primary's.</summary>
    public long? VerifiedUnixMs { get; init; }

    /// <summary>The age of the replayed time, or of the standby while it is seeding.</summary>
    public double? LagSeconds { get; init; }

    public bool? IsBehind { get; init; }

    /// <summary>A promotion loses no acknowledged write, or has lost none.</summary>
    public bool? IsLossless { get; init; }

    public int? ReplicasLoaded { get; init; }

    public int? ReplicasWanted { get; init; }

    /// <inheritdoc cref="Control.Standby.StandbyProgress.BytesRead"/>
    public long? BytesRead { get; init; }

    /// <summary>What the nodes of a standby need together for the primary's highest forecast load.</summary>
    public double? CoresNeeded { get; init; }

    /// <summary>What they have.</summary>
    public double? Cores { get; init; }

    /// <summary>That of the last restore that the nodes have begun.</summary>
    public string? RestoreId { get; init; }

    /// <summary>Is set once that restore is complete.</summary>
    public RestoredView? Restored { get; init; }

    /// <summary>Why the last promotion was rejected, or the restore was abandoned.</summary>
    public string? Refusal { get; init; }

    public string? Problem { get; init; }
}

/// <summary>What the nodes have restored.</summary>
/// <param name="Keys">Those that have not expired.</param>
/// <param name="ExpiredKeys">The others, which the cluster deletes.</param>
/// <param name="Bytes">The size of the records.</param>
public sealed record RestoredView(long Keys, long ExpiredKeys, long Bytes);

/// <summary>POST /api/v1/restores. The paths are those on the nodes.</summary>
/// <param name="Id">Up to 32 letters and digits. A request with the id of the last restore changes nothing.</param>
/// <param name="Location">The repository.</param>
/// <param name="ClusterId">The cluster whose backup it must contain.</param>
/// <param name="AtUnixMs">The time to restore.</param>
/// <param name="KeyFile">The key of an encrypted repository.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record RestoreRequest(
    string Id, string Location, string ClusterId, long AtUnixMs, string? KeyFile = null);

/// <summary>POST /api/v1/standby/promote.</summary>
/// <param name="AllowsDataLoss">The primary need not have been demoted.</param>
/// <param name="IsDetached">The primary and the repository stay as they are.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record PromotionRequest(bool AllowsDataLoss = false, bool IsDetached = false);

/// <summary>POST /api/v1/standby/resume.</summary>
/// <param name="IsForced">The cluster serves without asking the repository, and stops its backup.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record ResumeRequest(bool IsForced = false);

/// <summary>POST /api/v1/standby/reseed. The paths are those on the nodes.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record ReseedRequest(string Location, string? KeyFile = null);
