using System.Collections.Immutable;
using System.Text.Json.Serialization;
using ShardStore.Node.Metadata;

namespace ShardStore.Node.Cluster;

public enum ControlKind : byte
{
    /// <summary>Put <see cref="ControlRequest.Command"/> into the meta group's log; for its leader.</summary>
    ProposeMeta = 1,
    /// <summary>How a shard's group stands; for its leader.</summary>
    ShardStatus = 2,
    /// <summary>Change the group's members by <see cref="ControlRequest.Add"/> … ; for its leader.</summary>
    ChangeMembers = 3,
    /// <summary>Hand leadership to <see cref="ControlRequest.Replica"/>; for the leader.</summary>
    TransferLeader = 4,
    /// <summary>Put a hash marker into the log and tell index and hash; for the leader.</summary>
    MarkHash = 5,
    /// <summary>The hash right after <see cref="ControlRequest.Index"/>; for any replica.</summary>
    HashAt = 6,
    /// <summary>Whether the node still holds a replica.</summary>
    HasReplica = 7,
    /// <summary>Send the replica a checkpoint at <see cref="ControlRequest.Index"/> or later: its store is damaged;
    /// for the leader.</summary>
    SendCheckpoint = 8,
    /// <summary>Carry out <see cref="ControlRequest.Arguments"/>, a client's command; for the shard's leader.</summary>
    Execute = 10,
    /// <summary>The highest <see cref="CommandLevel"/> that the node reads, as the reply's index. An older release
    /// answers that it does not know the question.</summary>
    TellLevel = 9,
    /// <summary>Who the ticket and request in <see cref="ControlRequest.Arguments"/> are for: the reply, with an index
    /// of 1 where the ticket is good.</summary>
    TellAsker = 11,
    /// <summary>The version of the users that the node has applied, as the reply's index. Since release 1.2.0.
    /// </summary>
    UsersVersion = 12,

    /// <summary>How far the replica of a new shard is; for any replica.</summary>
    CopyStatus = 13,

    /// <summary>Seal the shard in favor of <see cref="ControlRequest.Ranges"/>; for its leader.</summary>
    Seal = 14,

    /// <summary>The two questions of <see cref="SlotLoadQuery"/>; for any node.</summary>
    LoadBySlot = 15,
    LoadByHour = 16,
}

/// <summary>What one node asks of another, rarely: JSON on the bulk channel.</summary>
public sealed record ControlRequest
{
    public required ulong Id { get; init; }
    public required ControlKind Kind { get; init; }
    public int Shard { get; init; }
    public ulong Replica { get; init; }
    public ulong Index { get; init; }
    public ulong AddLearner { get; init; }
    public ulong AddVoter { get; init; }
    public ulong Remove { get; init; }
    public MetaCommand? Command { get; init; }
    public byte[][] Arguments { get; init; } = [];
    public Engine.ShardRange[] Ranges { get; init; } = [];

    /// <summary>Of the command's first key; -1 for one about the whole shard.</summary>
    public int Slot { get; init; } = -1;

    /// <summary>RESP version of the answer.</summary>
    public int Protocol { get; init; } = 2;
}

/// <summary>CopyBytes: of the newest checkpoint that the peer was sent; CopyWireBytes: what that took.</summary>
public sealed record PeerStatus(ulong Replica, ulong Match, bool Replicating)
{
    public long CopyBytes { get; init; }
    public long CopyWireBytes { get; init; }

    /// <summary>The leader has had no answer from it for an election timeout. Releases before 1.2.0 never say so.
    /// </summary>
    public bool IsSilent { get; init; }
}

/// <summary>A group as its leader sees it.</summary>
public sealed record ShardStatus(
    ulong Leader, ulong Term, ulong Applied, ulong Last, ImmutableArray<ulong> Voters, ImmutableArray<ulong> Outgoing,
    ImmutableArray<ulong> Learners, ImmutableArray<PeerStatus> Peers, long SnapshotBytes, long SnapshotTotalBytes,
    long LiveBytes, long KeyCount);

public sealed record ControlReply
{
    public required ulong Id { get; init; }
    public required bool Ok { get; init; }
    public string Error { get; init; } = "";
    public MetaResult? Meta { get; init; }
    public ShardStatus? Status { get; init; }
    public Replication.CopyStatus? Copy { get; init; }
    public ulong Index { get; init; }
    public ulong Hash { get; init; }
    public byte[] Reply { get; init; } = [];

    /// <summary>The zone of the node, in an answer to <see cref="ControlKind.TellLevel"/> since 1.2.0.</summary>
    public string? Zone { get; init; }

    /// <summary>Not <see cref="Ok"/>, but it may have been done all the same.</summary>
    public bool MayBeDone { get; init; }
}

[JsonSerializable(typeof(ControlRequest))]
[JsonSerializable(typeof(ControlReply))]
internal sealed partial class ControlJson : JsonSerializerContext;
