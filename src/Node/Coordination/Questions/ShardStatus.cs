using System.Collections.Immutable;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Coordination.Questions;

/// <summary>CopyBytes: of the newest checkpoint that the peer was sent; CopyWireBytes: what that took.</summary>
public sealed record PeerStatus(ulong Replica, ulong Match, bool Replicating)
{
    public long CopyBytes { get; init; }
    public long CopyWireBytes { get; init; }

    /// <summary>The leader has had no answer from it for an election timeout.</summary>
    public bool IsSilent { get; init; }

    /// <summary>Null unless it is far behind.</summary>
    public CatchUpStatus? CatchUp { get; init; }
}

/// <summary>A group as its leader sees it.</summary>
public sealed record ShardStatus(
    ulong Leader, ulong Term, ulong Applied, ulong Last, ImmutableArray<ulong> Voters, ImmutableArray<ulong> Outgoing,
    ImmutableArray<ulong> Learners, ImmutableArray<PeerStatus> Peers, long SnapshotBytes, long SnapshotTotalBytes,
    long LiveBytes, long KeyCount);
