using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Shards.Replication;
using ShardStore.Storage;

namespace ShardStore.Node.Control.Migration;

/// <summary>The steps of one migration. Each tick asks or proposes at most one thing and waits for its answer; what
/// to do next follows from the stage on record and from what the shard's leader reports.</summary>
public sealed class MigrationDriver(
    ReplicaHost host, MetaGroup meta, QuestionExchange questions, MigrationTiming pace, long id)
{
    private const long RoomPeriodMicros = 2_000_000;

    private readonly long _beganMicros = host.NowMicros;
    private long _roomAskedMicros = host.NowMicros;
    private bool _lacksRoom;
    private bool _waiting;
    private long _nextLookMicros;
    private long _progressMicros = host.NowMicros;
    private readonly CopyProgress _copy = new();
    private MigrationStage _stage;
    private CatchUpStatus? _catchUp;
    private ContentHash? _marker;
    private long _markerMicros;
    private long _targetSeenMicros = host.NowMicros;
    private long _retiringMicros;
    private bool _hasNewVoters;
    private bool _hashesMatch;
    private ulong? _confirmedTerm;
    private bool _areOthersIntact;
    private bool _awaitsBackup;
    private readonly ReadShift _reads = new(pace);
    private int _quickLooks = pace.QuickLooks;
    private long _bytes;
    private long _wireBytes;

    /// <summary>What clients ask and feel, as far as this node has heard.</summary>
    public required ClientLoad Clients { get; init; }

    /// <summary>A node whose disk hangs is still connected, but never completes a step.</summary>
    public required Func<int, bool> IsDown { get; init; }

    private MigrationRecord Migration => meta.State.Migrations[id];

    private int LeaderNode => meta.State.Shards[Migration.Shard].LeaderNode;

    public void Tick(long nowMicros)
    {
        if (_waiting || nowMicros < _nextLookMicros)
            return;
        _nextLookMicros = nowMicros + (_quickLooks-- > 0 ? 0 : pace.PollMs * 1000L);
        if (WhyGiveUp(nowMicros) is { } reason)
        {
            GiveUp(reason);
            return;
        }
        if (Migration.Stage == MigrationStage.Planned)
            Begin(nowMicros);
        else if (Migration.Stage == MigrationStage.Retiring)
            CheckRetired();
        else
            Ask(LeaderNode, ShardQuestions.Status, Migration.Shard, OnStatus);
    }

    /// <summary>In a swap a leadership that needs no bytes waits for the one that does. Else one node leads both shards
    /// until these have come.</summary>
    private void Begin(long nowMicros)
    {
        if (MigrationRules.CreatesReplica(Migration.Kind))
        {
            Advance(MigrationStage.Seeding);
            return;
        }
        switch (MigrationRules.OtherHalf(meta.State, Migration))
        {
            case { Stage: MigrationStage.RollingBack or MigrationStage.Failed } other:
                Advance(MigrationStage.Failed, $"the other half of the swap (shard {other.Shard}) failed");
                break;
            case { Kind: MoveKind.ReplicaMove, Stage: < MigrationStage.SwitchingOver }:
                _progressMicros = nowMicros;
                break;
            default:
                Advance(MigrationStage.SwitchingOver);
                break;
        }
    }

    /// <summary>Whether the other half of a swap waits for the bytes of this one.</summary>
    private bool IsAwaited => MigrationRules.OtherHalf(meta.State, Migration) is
    { Kind: MoveKind.LeaderTransfer, Stage: MigrationStage.Planned };

    private void OnStatus(Answer<ShardStatus> reply)
    {
        if (reply.Value is not { } status)
            return;
        var (to, isAddition) = (Migration.ToReplica, Migration.Kind == MoveKind.AddReplica);
        var peer = status.Peers.FirstOrDefault(progress => progress.Replica == to);
        NoticeProgress(status, peer);
        var steps = new MembershipSteps(Migration, status, pace, IsConnected);
        _hasNewVoters = steps.HasNewVoters;
        switch (Migration.Stage)
        {
            case MigrationStage.Seeding when status.Learners.Contains(to) || status.Voters.Contains(to):
                if (peer is { Replicating: true, Match: > 0 })
                    Advance(MigrationStage.CatchingUp);
                else
                    AskForRoom();
                break;
            case MigrationStage.Seeding:
                Ask(LeaderNode, ShardQuestions.ChangeMembers, new(Migration.Shard, AddLearner: to), _ => { });
                break;
            case MigrationStage.CatchingUp:
                if (peer is { Replicating: true, CatchUp: null } && peer.Match + pace.LagEntriesMax >= status.Last)
                    Advance(isAddition ? MigrationStage.SwitchingOver : MigrationStage.ShiftingReads);
                break;
            case MigrationStage.ShiftingReads:
                ShiftReads(status);
                break;
            case MigrationStage.SwitchingOver:
                SwitchOver(steps, status);
                break;
            case MigrationStage.RollingBack:
                Take(steps.RollBack(), status);
                break;
        }
    }

    /// <summary>Only the destination knows why it refuses a checkpoint. The migration does not wait for the answer.
    /// </summary>
    private void AskForRoom()
    {
        if (host.NowMicros - _roomAskedMicros < RoomPeriodMicros)
            return;
        _roomAskedMicros = host.NowMicros;
        questions.Ask(
            Migration.To, ShardQuestions.Copy, Migration.Shard,
            reply => _lacksRoom = reply.Value is { LacksDiskSpace: true });
    }

    private void ShiftReads(ShardStatus status)
    {
        // In a swap the destination has no room for reads until the other half has left it. A destination that replaces
        // a follower will not serve them afterwards either.
        if (IsAwaited || status.Leader != Migration.FromReplica)
        {
            Advance(MigrationStage.SwitchingOver);
            return;
        }
        var zone = meta.State.Nodes.GetValueOrDefault(Migration.To)?.Zone;
        var micros = meta.ReadLinks().Links.Where(link => link.From == zone).Max(link => (long?)link.RoundTripMicros);
        var percent = _reads.Look(
            host.NowMicros, Clients.MsP99(Migration.To), Clients.ReadsPerSecond(Migration.Shard), micros / 1e3 ?? 0);
        if (_reads.IsDone)
            Advance(MigrationStage.SwitchingOver);
        else if (percent is { } share)
            SetReads(share);
    }

    private void SetReads(int percent)
    {
        BeginWait();
        meta.Propose(new SetReadPercent(id, percent), _ => _waiting = false);
    }

    /// <summary>A new replica gets no vote before its content is known to equal the leader's.</summary>
    private void SwitchOver(MembershipSteps steps, ShardStatus status)
    {
        var (step, areOthersIntact) = (steps.SwitchOver(), _areOthersIntact);
        _areOthersIntact = false;
        if (MigrationRules.CreatesReplica(Migration.Kind) && !_hashesMatch && !_hasNewVoters && status.Outgoing.IsEmpty)
            CompareHashes();
        else if (_awaitsBackup = WouldLeaveGap(status))
            _quickLooks = 0;
        else if (Migration.Kind == MoveKind.RemoveReplica && step.IsRequest && !areOthersIntact)
            CheckOthers(status);
        else if (step.Successor is not null)
            TransferIfIntact(step, status);
        else
            Take(step, status);
    }

    /// <summary>The destination's log begins at its checkpoint, so only the source has the entries before that. A
    /// source whose disk is nearly full has given them up already.</summary>
    private bool WouldLeaveGap(ShardStatus status) =>
        Migration.Kind == MoveKind.ReplicaMove && status is { Voters.Length: 1, Outgoing.IsEmpty: true }
        && !_hasNewVoters && !host.Admission.LowNodes.Contains(Migration.From)
        && host.Archive.Awaits(Migration.Shard, _marker!.Index);

    /// <summary>A replica whose store awaits repair still acknowledges entries, so the leader reports it as up to date.
    /// Without this check, the replica that is removed could be the last one that has the data.</summary>
    private void CheckOthers(ShardStatus status)
    {
        int[] others = [.. status.Voters.Select(voter => ReplicaHost.NodeOf(new(voter))).Except([Migration.From])];
        FindIntact([.. others.Where(IsConnected)], (others.Length / 2) + 1);
    }

    /// <summary>Only a leader sends checkpoints, so a replica that awaits repair would hand the leadership back.
    /// </summary>
    private void TransferIfIntact(MigrationStep step, ShardStatus status) =>
        Ask(Migration.To, ShardQuestions.Copy, Migration.Shard, reply =>
        {
            if (reply.Value is { NeedsRepair: false } && Migration.Stage == MigrationStage.SwitchingOver)
                Take(step, status);
        });

    private void FindIntact(int[] nodes, int needed)
    {
        _areOthersIntact = needed == 0;
        if (_areOthersIntact || nodes.Length < needed)
            return;
        Ask(nodes[0], ShardQuestions.Copy, Migration.Shard, reply =>
            FindIntact(nodes[1..], reply.Value is { IsOpen: true, NeedsRepair: false } ? needed - 1 : needed));
    }

    /// <summary>A replica that has left the group is deleted only once a majority has stored an entry after that
    /// change. Until then the others may not know that it is committed, or forget that in a crash, and would wait for
    /// the deleted replica's vote for ever.</summary>
    private void Take(MigrationStep step, ShardStatus status)
    {
        var (shard, isConfirmed) = (Migration.Shard, _confirmedTerm == status.Term);
        _confirmedTerm = null;
        Invariant.Check(
            _hashesMatch || step.Change is not { AddVoter: > 0 } added || added.AddVoter != Migration.ToReplica,
            "a new replica votes only after its content has been verified");
        Invariant.Check(
            step.Stage != MigrationStage.Retiring || _hasNewVoters, "a source is retired only after it has left");
        if (step.Stage is MigrationStage.Retiring or MigrationStage.Failed && !isConfirmed)
            Ask(LeaderNode, ShardQuestions.MarkHash, shard, reply => _confirmedTerm = reply.Ok ? status.Term : null);
        else if (step.Stage is { } next)
            Advance(next);
        else if (step.Change is { } change)
            Ask(LeaderNode, ShardQuestions.ChangeMembers, change, _ => { });
        else if (step.Successor is { } successor)
            Ask(LeaderNode, ShardQuestions.TransferLeader, new(shard, successor), _ => { });
    }

    private void CompareHashes()
    {
        if (_marker is not { } marker)
        {
            Ask(LeaderNode, ShardQuestions.MarkHash, Migration.Shard, OnMarked);
            return;
        }
        Ask(Migration.To, ShardQuestions.HashAt, new(Migration.Shard, marker.Index), reply => OnHash(marker, reply));
    }

    private void OnMarked(Answer<ContentHash> reply)
    {
        _marker = reply.Value;
        _markerMicros = host.NowMicros;
    }

    private void OnHash(ContentHash marker, Answer<ContentHash> reply)
    {
        if (!reply.Ok)
        {
            // A destination that was restarted, or took a checkpoint from beyond the marker, never knew it.
            if (host.NowMicros - _markerMicros > pace.MarkerMs * 1000L)
                _marker = null;
            return;
        }
        if (reply.Value.Hash == marker.Hash)
        {
            _hashesMatch = true;
            return;
        }
        Advance(MigrationStage.RollingBack, $"content hash differs at index {marker.Index}: source {marker.Hash:x}, "
            + $"destination {reply.Value.Hash:x}");
    }

    private void CheckRetired()
    {
        // A dead node keeps no repair waiting: the shard map no longer names its replica.
        if (!IsConnected(Migration.From))
        {
            LeaveRetiringToSource();
            return;
        }
        if (_retiringMicros == 0)
            _retiringMicros = host.NowMicros;
        Ask(Migration.From, ShardQuestions.HasReplica, new(Migration.Shard, Migration.FromReplica), OnRetired);
    }

    private void OnRetired(Answer<bool> reply)
    {
        if (reply is { Ok: true, Value: false })
            Advance(MigrationStage.Done);
        else if (!reply.Ok && host.NowMicros - _retiringMicros > pace.RetiringSecondsMax * 1_000_000L)
            LeaveRetiringToSource();
    }

    private void LeaveRetiringToSource() =>
        Advance(MigrationStage.Done, $"{NameOf(Migration.From)} deletes its replica when it is back");

    private bool IsConnected(int node) =>
        node == host.Options.Node || (host.Transport.Link(node) is { Connected: true } && !IsDown(node));

    private string NameOf(int node) => meta.State.Nodes.GetValueOrDefault(node)?.Name ?? $"node {node}";

    private void Ask<TRequest, TReply>(
        int node, Question<TRequest, TReply> question, TRequest request, Action<Answer<TReply>> then)
    {
        if (node == 0)
            return;
        BeginWait();
        questions.Ask(node, question, request, reply =>
        {
            _waiting = false;
            if (meta.IsLeader && meta.State.Migrations.TryGetValue(id, out var migration) && !migration.IsOver)
                then(reply);
        });
    }

    private void Advance(MigrationStage next, string error = "")
    {
        BeginWait();
        var command = new AdvanceMigration(id, Migration.Stage, next, _bytes, _marker?.Hash ?? 0, error)
        {
            WireBytes = _wireBytes,
        };
        meta.Propose(command, _ =>
        {
            _waiting = false;
            _quickLooks = pace.QuickLooks;
        });
    }

    /// <summary>What the copy has sent so far.</summary>
    public long WireBytes => _wireBytes;

    private void BeginWait()
    {
        Invariant.Check(!_waiting, "a migration takes one step at a time");
        _waiting = true;
    }

    private void NoticeProgress(ShardStatus status, PeerStatus? peer)
    {
        _bytes = Math.Max(_bytes, Math.Max(status.SnapshotTotalBytes, peer?.CopyBytes ?? 0));
        _wireBytes = Math.Max(_wireBytes, peer?.CopyWireBytes ?? 0);
        // Only a copy advances by entries. Elsewhere the writes of clients would hide that a step never succeeds.
        var isCopying = Migration.Stage is MigrationStage.Seeding or MigrationStage.CatchingUp;
        if ((isCopying && peer is not null && _copy.Advances(status, peer)) || Migration.Stage != _stage
            || Migration.Stage == MigrationStage.ShiftingReads)
            _progressMicros = host.NowMicros;
        (_stage, _catchUp) = (Migration.Stage, peer?.CatchUp);
    }

    /// <summary>Why the move should end unfinished, or null. Never once the group has its new voters: from there the
    /// way on is the only way.</summary>
    private string? WhyGiveUp(long nowMicros)
    {
        if (Migration.Stage is MigrationStage.RollingBack or MigrationStage.Retiring || _hasNewVoters)
            return null;
        if (_lacksRoom && Migration.Stage == MigrationStage.Seeding)
            return $"{NameOf(Migration.To)} does not have enough free disk space for the shard";
        if (_catchUp is { IsOutpaced: true } copy)
        {
            return $"the copy cannot catch up: {copy.DescribeRates()}, limited by {copy.DescribeLimit()}; "
                + "remove that limit, split the shard, or move it when it is written less";
        }
        // A long copy is worth a longer wait, because it continues when the destination returns.
        var investedSeconds = Math.Min(pace.StageSecondsMax, (_targetSeenMicros - _beganMicros) / 1_000_000);
        var patienceSeconds = Math.Max(pace.TargetDownSecondsMax, investedSeconds);
        if (IsConnected(Migration.To))
            _targetSeenMicros = nowMicros;
        else if (nowMicros - _targetSeenMicros > patienceSeconds * 1_000_000)
            return $"{NameOf(Migration.To)} has been unreachable for {patienceSeconds} s";
        if (nowMicros - _progressMicros <= pace.StageSecondsMax * 1_000_000L)
            return null;
        return _awaitsBackup
            ? "the continuous backup has not archived the log of the only replica; check `ctl backup status`"
            : $"no progress in {Migration.Stage} for {pace.StageSecondsMax} s";
    }

    private void GiveUp(string error)
    {
        _progressMicros = _targetSeenMicros = host.NowMicros;
        Advance(MigrationRules.AfterGivingUp(Migration), error);
    }
}
