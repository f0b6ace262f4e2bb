using System.Collections.Immutable;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Shards.Replication;
using ShardStore.Raft;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>Answers the <see cref="ShardQuestions"/>, each on the loop of its shard.</summary>
internal sealed class ShardAnswers(ReplicaHosts hosts, MetaGroup meta, QuestionExchange questions)
{
    private delegate void Handler<TRequest, TReply>(ReplicaGroup group, TRequest request, Action<Answer<TReply>> done);

    public void Serve()
    {
        questions.Serve(ShardQuestions.Status, (shard, done) => OnReplica<ShardStatus>(
            shard, answer => done(AsOrdered(shard, answer)), (group, reply) => reply(StatusOf(group))));
        questions.Serve(ShardQuestions.HasReplica, (ask, done) => OnLoop(
            ask.Shard, done, (group, reply) =>
                reply(hosts.Unopened.Contains((ulong)ask.Shard) || group?.Identity.Replica.Value == ask.Replica)));
        Serve(ShardQuestions.Copy, shard => shard, ReportCopy, needsLeader: false);
        Serve(ShardQuestions.HashAt, ask => ask.Shard, HashAt, needsLeader: false);
        Serve(ShardQuestions.MarkHash, shard => shard, (group, _, done) => MarkHash(group, done));
        Serve(ShardQuestions.RaiseVersions, ask => ask.Shard, RaiseVersions);
        Serve(ShardQuestions.ChangeMembers, ask => ask.Shard, ChangeMembers);
        Serve(ShardQuestions.TransferLeader, ask => ask.Shard, TransferLeader);
        Serve(ShardQuestions.SendCheckpoint, ask => ask.Shard, SendCheckpoint, needsLeader: false);
        Serve(ShardQuestions.Seal, ask => ask.Shard, Seal);
    }

    private void Serve<TRequest, TReply>(
        Question<TRequest, TReply> question, Func<TRequest, int> shardOf, Handler<TRequest, TReply> answer,
        bool needsLeader = true) => questions.Serve(question, (request, done) =>
            OnReplica(shardOf(request), done, (group, reply) => answer(group, request, reply), needsLeader));

    private void OnReplica<T>(
        int shard, Action<Answer<T>> done, Action<ReplicaGroup, Action<Answer<T>>> answer, bool needsLeader = true) =>
        OnLoop(shard, done, (group, reply) =>
        {
            if (group is null)
                reply(new Refusal($"shard {shard} has no open replica on this node"));
            else if (needsLeader && group.Raft.Role != RaftRole.Leader)
                reply(new Refusal($"shard {shard} is not led by this node"));
            else
                answer(group, reply);
        });

    private void OnLoop<T>(int shard, Action<Answer<T>> done, Action<ReplicaGroup?, Action<Answer<T>>> answer)
    {
        var host = hosts.Of((ulong)shard);
        hosts.First.Tell(
            host, () => answer(host.Group((ulong)shard), reply => host.Tell(hosts.First, () => done(reply))));
    }

    /// <summary>The control plane knows how far the metadata has been applied.</summary>
    private Answer<ShardStatus> AsOrdered(int shard, Answer<ShardStatus> answer)
    {
        if (shard != (int)BootstrapLayout.MetaGroup || !answer.Ok)
            return answer;
        // A new leader may not have applied all that was committed before its term. A starting node that caught up
        // only that far would serve clients with outdated users.
        return meta.IsLeader ? answer.Value with { Applied = meta.Consensus.Applied }
            : new Refusal("this node does not lead the metadata group yet");
    }

    private void ChangeMembers(ReplicaGroup group, MemberChange change, Action<Answer<Empty>> done)
    {
        MembershipStep[] steps =
        [
            new(MembershipStepKind.AddLearner, new ReplicaId(change.AddLearner)),
            new(MembershipStepKind.AddVoter, new ReplicaId(change.AddVoter)),
            new(MembershipStepKind.Remove, new ReplicaId(change.Remove)),
        ];
        var result = group.Raft.ProposeMembership(new([.. steps.Where(step => !step.Replica.IsNone)]), out _);
        hosts.Of(group.Id).MarkDirty(group);
        done(result == ProposeResult.Ok ? new Empty() : new Refusal(result.ToString()));
    }

    private void TransferLeader(ReplicaGroup group, ShardReplicaId to, Action<Answer<Empty>> done)
    {
        var host = hosts.Of(group.Id);
        group.Raft.TransferLeadership(new ReplicaId(to.Replica), host.NowMicros);
        host.MarkDirty(group);
        done(new Empty());
    }

    private void SendCheckpoint(ReplicaGroup group, RepairRequest repair, Action<Answer<Empty>> done) => done(
        hosts.Of(group.Id).Snapshots.TryStartRepair(group, new(repair.Replica), new(repair.IndexMin)) is { } refusal
            ? new Refusal(refusal) : new Empty());

    private static void Seal(ReplicaGroup group, SealRequest seal, Action<Answer<Empty>> done)
    {
        if (seal.Children.Length > 0)
            group.Sealer.Seal([.. seal.Children]);
        done(seal.Children.Length > 0 ? new Empty() : new Refusal("a shard cannot be sealed without children"));
    }

    private void ReportCopy(ReplicaGroup group, int shard, Action<Answer<CopyStatus>> done)
    {
        var host = hosts.Of(group.Id);
        var isSound = host.Damage.IsSound(group);
        var status = new CopyStatus
        {
            IsCaughtUp = isSound && group.CopyIn is { IsCaughtUp: true },
            IsOpen = !group.IsClosed,
            NeedsRepair = !isSound,
            IsDurable = isSound && !group.IsClosed && group.Checkpoints.Checkpointed.Value > 0,
            LacksDiskSpace = host.Space.IsLow || group.CopyIn is { LacksDiskSpace: true }
                || host.Snapshots.Room.Lacks(group),
            Bytes = group.Machine.Store.LiveBytes,
        };
        // A restart finds the checkpoint only if the log names its directory.
        if (status.IsDurable)
            host.Pump.WhenDurable(() => done(status));
        else
            done(status);
    }

    private static void MarkHash(ReplicaGroup group, Action<Answer<ContentHash>> done)
    {
        var proposal = new HashProposal(answer => done(answer is { } found
            ? new ContentHash(found.Index, found.Hash) : new Refusal("the marker was not applied")));
        var result = group.Propose(EntryCodec.Marker, proposal, out _);
        if (result != ProposeResult.Ok)
            done(new Refusal(result.ToString()));
    }

    /// <summary>The marker that follows is applied only if the floor was, and only while the shard serves.</summary>
    private static void RaiseVersions(ReplicaGroup group, VersionFloor request, Action<Answer<ContentHash>> done)
    {
        if (group.AcceptsWrites
            && group.Raft.Propose(ShardLifecycle.EncodeVersionFloor(request.Floor), out _) == ProposeResult.Ok)
            MarkHash(group, done);
        else
            done(new Refusal($"shard {request.Shard} cannot accept entries now"));
    }

    private static void HashAt(ReplicaGroup group, LogPlace place, Action<Answer<ContentHash>> done) => done(
        ((ShardReplica)group.Machine).TryGetHash(place.Index, out var hash) ? new ContentHash(place.Index, hash)
        : new Refusal($"index {place.Index} has not been applied on this node yet"));

    private ShardStatus StatusOf(ReplicaGroup group)
    {
        var (host, raft) = (hosts.Of(group.Id), group.Raft);
        var configuration = raft.Configuration;
        var peers = new List<PeerProgress>();
        raft.CopyProgress(peers);
        var copy = host.Snapshots.ProgressOf(group);
        return new ShardStatus(
            raft.Self.Value, raft.Term.Value, raft.AppliedIndex.Value, raft.LastIndex.Value,
            Ids(configuration.Voters), Ids(configuration.VotersOutgoing), Ids(configuration.Learners),
            [.. peers.Select(peer => StatusOf(host, group, peer))],
            copy.AcknowledgedBytes, copy.TotalBytes,
            group.Machine.Store.LiveBytes, group.Machine.Store.KeyCount);
    }

    private static PeerStatus StatusOf(ReplicaHost host, ReplicaGroup group, PeerProgress peer)
    {
        var copy = host.Snapshots.CopyTo(peer.Peer);
        return new PeerStatus(peer.Peer.Value, peer.Match.Value, peer.State == ProgressState.Replicate)
        {
            CopyBytes = copy.Bytes,
            CopyWireBytes = copy.WireBytes,
            CatchUp = host.Lagging.Find(group, peer.Peer)?.Status,
            IsSilent = group.IsSilent(peer),
        };
    }

    private static ImmutableArray<ulong> Ids(ImmutableArray<ReplicaId> ids) => [.. ids.Select(id => id.Value)];
}
