using ShardStore.Engine;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Coordination.Questions;

/// <summary>The questions about one shard. Unless stated otherwise, only its leader answers them.</summary>
public static class ShardQuestions
{
    private static readonly RequestFormat<int> s_shard = new(shard => new() { Shard = shard }, wire => wire.Shard);

    private static readonly RequestFormat<ShardReplicaId> s_replica = new(
        ask => new() { Shard = ask.Shard, Replica = ask.Replica }, wire => new(wire.Shard, wire.Replica));

    private static readonly ReplyFormat<ContentHash> s_hash = new(
        hash => new() { Ok = true, Index = hash.Index, Hash = hash.Hash }, wire => new(wire.Index, wire.Hash));

    public static Question<int, ShardStatus> Status { get; } = new(
        ControlKind.ShardStatus, s_shard, new(status => new() { Ok = true, Status = status }, wire => wire.Status!));

    public static Question<MemberChange, Empty> ChangeMembers { get; } = new(
        ControlKind.ChangeMembers,
        new(
            to => new() { Shard = to.Shard, AddLearner = to.AddLearner, AddVoter = to.AddVoter, Remove = to.Remove },
            wire => new(wire.Shard, wire.AddLearner, wire.AddVoter, wire.Remove)),
        Formats.NoReply);

    public static Question<ShardReplicaId, Empty> TransferLeader { get; } =
        new(ControlKind.TransferLeader, s_replica, Formats.NoReply);

    /// <summary>Puts a marker into the log, at which every replica records its content hash.</summary>
    public static Question<int, ContentHash> MarkHash { get; } = new(ControlKind.MarkHash, s_shard, s_hash);

    /// <summary>Any replica that has applied the marker answers.</summary>
    public static Question<LogPlace, ContentHash> HashAt { get; } = new(
        ControlKind.HashAt,
        new(ask => new() { Shard = ask.Shard, Index = ask.Index }, wire => new(wire.Shard, wire.Index)),
        s_hash);

    /// <summary>Any node answers.</summary>
    public static Question<ShardReplicaId, bool> HasReplica { get; } =
        new(ControlKind.HasReplica, s_replica, new(isHeld => new() { Ok = isHeld }, wire => wire.Ok))
        {
            HasValue = wire => wire.Ok || wire.Error.Length == 0,
        };

    public static Question<RepairRequest, Empty> SendCheckpoint { get; } = new(
        ControlKind.SendCheckpoint,
        new(
            ask => new() { Shard = ask.Shard, Replica = ask.Replica, Index = ask.IndexMin },
            wire => new(wire.Shard, wire.Replica, wire.Index)),
        Formats.NoReply);

    /// <summary>Any replica answers.</summary>
    public static Question<int, CopyStatus> Copy { get; } =
        new(ControlKind.CopyStatus, s_shard, new(copy => new() { Ok = true, Copy = copy }, wire => wire.Copy!));

    public static Question<SealRequest, Empty> Seal { get; } = new(
        ControlKind.Seal,
        new(ask => new() { Shard = ask.Shard, Ranges = ask.Children }, wire => new(wire.Shard, wire.Ranges ?? [])),
        Formats.NoReply);

    public static Question<VersionFloor, ContentHash> RaiseVersions { get; } = new(
        ControlKind.RaiseVersions,
        new(ask => new() { Shard = ask.Shard, Index = ask.Floor }, wire => new(wire.Shard, wire.Index)),
        s_hash);
}

public readonly record struct ShardReplicaId(int Shard, ulong Replica);

/// <summary>A replica id of 0 leaves out that step.</summary>
public sealed record MemberChange(int Shard, ulong AddLearner = 0, ulong AddVoter = 0, ulong Remove = 0);

public sealed record LogPlace(int Shard, ulong Index);

/// <summary>The hash of a replica's content right after a log entry.</summary>
public sealed record ContentHash(ulong Index, ulong Hash);

/// <summary>A replica with a corrupt store needs a checkpoint at that index or later.</summary>
public sealed record RepairRequest(int Shard, ulong Replica, ulong IndexMin);

public sealed record SealRequest(int Shard, ShardRange[] Children);

public sealed record VersionFloor(int Shard, ulong Floor);
