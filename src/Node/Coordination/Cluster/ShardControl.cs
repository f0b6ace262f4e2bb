using System.Collections.Immutable;
using ShardStore.Engine;
using ShardStore.Node.Shards.Replication;
using ShardStore.Raft;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>Answers what other nodes ask about a group of this loop.</summary>
public sealed class ShardControl(ReplicaHost host)
{
    public void Handle(ControlRequest request, Action<ControlReply> done)
    {
        var group = host.Group((ulong)request.Shard);
        if (request.Kind == ControlKind.HasReplica)
        {
            done(new ControlReply { Id = request.Id, Ok = group?.Identity.Replica.Value == request.Replica });
            return;
        }
        if (group is null)
        {
            done(ControlPlane.Failure(request.Id, $"shard {request.Shard} has no replica on this node"));
            return;
        }
        if (request.Kind == ControlKind.HashAt)
            HashAt(group, request, done);
        else if (request.Kind == ControlKind.CopyStatus)
            ReportCopy(group, request, done);
        else if (group.Raft.Role != RaftRole.Leader)
            done(ControlPlane.Failure(request.Id, $"shard {request.Shard} is not led by this node"));
        else
            HandleAsLeader(group, request, done);
    }

    private void HandleAsLeader(ReplicaGroup group, ControlRequest request, Action<ControlReply> done)
    {
        switch (request.Kind)
        {
            case ControlKind.ShardStatus:
                done(new ControlReply { Id = request.Id, Ok = true, Status = StatusOf(group) });
                break;
            case ControlKind.ChangeMembers:
                var result = group.Raft.ProposeMembership(ChangeOf(request), out _);
                host.MarkDirty(group);
                done(new ControlReply { Id = request.Id, Ok = result == ProposeResult.Ok, Error = result.ToString() });
                break;
            case ControlKind.TransferLeader:
                group.Raft.TransferLeadership(new ReplicaId(request.Replica), host.NowMicros);
                host.MarkDirty(group);
                done(new ControlReply { Id = request.Id, Ok = true });
                break;
            case ControlKind.MarkHash:
                MarkHash(group, request, done);
                break;
            case ControlKind.RaiseVersions:
                RaiseVersions(group, request, done);
                break;
            case ControlKind.SendCheckpoint:
                var refusal = host.Snapshots.TryStartRepair(
                    group, new ReplicaId(request.Replica), new LogIndex(request.Index));
                done(new ControlReply { Id = request.Id, Ok = refusal is null, Error = refusal ?? "" });
                break;
            case ControlKind.Seal when request.Ranges is [_, ..]:
                group.Sealer.Seal([.. request.Ranges]);
                done(new ControlReply { Id = request.Id, Ok = true });
                break;
            default:
                done(ControlPlane.Failure(request.Id, $"unknown request {request.Kind}"));
                break;
        }
    }

    private void ReportCopy(ReplicaGroup group, ControlRequest request, Action<ControlReply> done)
    {
        var isSound = host.Damage.IsSound(group);
        var status = new CopyStatus
        {
            IsCaughtUp = isSound && group.CopyIn is { IsCaughtUp: true },
            IsOpen = !group.IsClosed,
            NeedsRepair = !isSound,
            IsDurable = isSound && !group.IsClosed && group.Checkpoints.Checkpointed.Value > 0,
            LacksDiskSpace = host.Space.IsLow || group.CopyIn is { LacksDiskSpace: true },
            Bytes = group.Machine.Store.LiveBytes,
        };
        var reply = new ControlReply { Id = request.Id, Ok = true, Copy = status };
        // A restart finds the checkpoint only if the log names its directory.
        if (status.IsDurable)
            host.Pump.WhenDurable(() => done(reply));
        else
            done(reply);
    }

    private static void MarkHash(ReplicaGroup group, ControlRequest request, Action<ControlReply> done)
    {
        var proposal = new HashProposal(answer => done(answer is { } found
            ? new ControlReply { Id = request.Id, Ok = true, Index = found.Index, Hash = found.Hash }
            : ControlPlane.Failure(request.Id, "the marker was not applied")));
        var result = group.Propose(EntryCodec.Marker, proposal, out _);
        if (result != ProposeResult.Ok)
            done(ControlPlane.Failure(request.Id, result.ToString()));
    }

    /// <summary>The marker that follows is applied only if the floor was, and only while the shard serves.</summary>
    private static void RaiseVersions(ReplicaGroup group, ControlRequest request, Action<ControlReply> done)
    {
        if (group.AcceptsWrites
            && group.Raft.Propose(ShardLifecycle.EncodeVersionFloor(request.Index), out _) == ProposeResult.Ok)
            MarkHash(group, request, done);
        else
            done(ControlPlane.Failure(request.Id, $"shard {request.Shard} cannot accept entries now"));
    }

    private static void HashAt(ReplicaGroup group, ControlRequest request, Action<ControlReply> done)
    {
        var known = ((ShardReplica)group.Machine).TryGetHash(request.Index, out var hash);
        done(new ControlReply
        {
            Id = request.Id,
            Ok = known,
            Index = request.Index,
            Hash = hash,
            Error = known ? "" : $"index {request.Index} has not been applied on this node yet",
        });
    }

    private static MembershipChange ChangeOf(ControlRequest request)
    {
        var steps = ImmutableArray.CreateBuilder<MembershipStep>();
        if (request.AddLearner != 0)
            steps.Add(new MembershipStep(MembershipStepKind.AddLearner, new ReplicaId(request.AddLearner)));
        if (request.AddVoter != 0)
            steps.Add(new MembershipStep(MembershipStepKind.AddVoter, new ReplicaId(request.AddVoter)));
        if (request.Remove != 0)
            steps.Add(new MembershipStep(MembershipStepKind.Remove, new ReplicaId(request.Remove)));
        return new MembershipChange(steps.ToImmutable());
    }

    private ShardStatus StatusOf(ReplicaGroup group)
    {
        var raft = group.Raft;
        var configuration = raft.Configuration;
        var peers = new List<PeerProgress>();
        raft.CopyProgress(peers);
        var sender = host.Snapshots.Sending.FirstOrDefault(sending => sending.Group == group);
        return new ShardStatus(
            raft.Self.Value, raft.Term.Value, raft.AppliedIndex.Value, raft.LastIndex.Value,
            Ids(configuration.Voters), Ids(configuration.VotersOutgoing), Ids(configuration.Learners),
            [.. peers.Select(peer => StatusOf(peer, raft.IsAsleep))],
            sender?.AcknowledgedBytes ?? 0, sender?.TotalBytes ?? 0,
            group.Machine.Store.LiveBytes, group.Machine.Store.KeyCount);
    }

    private PeerStatus StatusOf(PeerProgress peer, bool isAsleep)
    {
        var copy = host.Snapshots.CopyTo(peer.Peer);
        return new PeerStatus(peer.Peer.Value, peer.Match.Value, peer.State == ProgressState.Replicate)
        {
            CopyBytes = copy.Bytes,
            CopyWireBytes = copy.WireBytes,
            IsSilent = !isAsleep && ReplicaHost.NodeOf(peer.Peer) != host.Options.Node
                && host.NowMicros - peer.LastReplyMicros > host.Options.Raft.ElectionTimeoutMs * 1000L,
        };
    }

    private static ImmutableArray<ulong> Ids(ImmutableArray<ReplicaId> ids) => [.. ids.Select(id => id.Value)];
}
