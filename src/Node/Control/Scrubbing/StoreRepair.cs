using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Shards.Replication;
using ShardStore.Raft;

namespace ShardStore.Node.Control.Scrubbing;

/// <summary>Sees that each damaged store is replaced by a copy from a peer. Votes, term and log of the replica stay as
/// they are, so that no acknowledged entry is on one copy fewer meanwhile. A leader hands over first, since nobody
/// sends it anything. Owned by the loop.</summary>
public sealed class StoreRepair(ReplicaHost host, MetaLink nodes, Action<ReplicaGroup, int> handOver)
{
    private const long AskMicros = 2_000_000;

    /// <summary>A transfer that was not heard for so long may have ended with its sender's leadership. Asking again
    /// costs nothing while it has not.</summary>
    private const long SilenceMicros = 5_000_000;
    private const long HandOverMicros = 1_000_000;

    /// <summary>Handing over is tried ever less often: where all copies are damaged it only disturbs.</summary>
    private const int DoublingsMax = 6;
    private readonly SortedDictionary<ulong, Attempt> _attempts = [];

    /// <summary>On the loop: there is no other copy that the store could be replaced by.</summary>
    public event Action<ReplicaGroup>? Hopeless;

    /// <summary>The time that a new leader gets to learn which of its followers can succeed it.</summary>
    private long ProbeMicros => 2_000L * host.Options.Raft.HeartbeatMs;

    public void Tick(long nowMicros)
    {
        if (_attempts.Count == 0 && host.Damage.Groups.Count == 0)
            return;
        foreach (var ended in _attempts.Keys.Except(host.Damage.Groups).ToArray())
            _attempts.Remove(ended);
        foreach (var id in host.Damage.Groups.ToArray())
        {
            if (host.Group(id) is { HasCopiesElsewhere: false } group)
                Repair(group, nowMicros);
        }
    }

    private void Repair(ReplicaGroup group, long nowMicros)
    {
        if (!_attempts.TryGetValue(group.Id, out var attempt))
            _attempts.Add(group.Id, attempt = new Attempt());
        if (HasOtherVoter(group) || group.Machine.Store.OpenFailure is not null)
            attempt.WasHopeless = false;
        else if (!attempt.WasHopeless)
        {
            attempt.WasHopeless = true;
            Hopeless?.Invoke(group);
        }
        if (attempt.WasHopeless)
            return;
        if (group.Raft.Role == RaftRole.Leader)
        {
            HandOver(group, attempt, nowMicros);
            return;
        }
        attempt.NextHandOverMicros = Math.Max(attempt.NextHandOverMicros, nowMicros + ProbeMicros);
        if (group.Raft.Leader.IsNone)
        {
            AskVoter(group, attempt, nowMicros);
            return;
        }
        attempt.NextVoterMicros = null;
        var leader = ReplicaHost.NodeOf(group.Raft.Leader);
        if (nowMicros < attempt.NextAskMicros || host.Snapshots.IsComing(group, leader, nowMicros - SilenceMicros))
            return;
        attempt.NextAskMicros = nowMicros + AskMicros;
        Ask(group, leader);
    }

    /// <summary>A replica that has lost its members with its checkpoint cannot campaign. If it has the longest log, it
    /// also keeps the others from winning, so it asks them in turn while there is no leader.</summary>
    private void AskVoter(ReplicaGroup group, Attempt attempt, long nowMicros)
    {
        if (!group.Raft.Configuration.Voters.IsEmpty
            || nowMicros < (attempt.NextVoterMicros ??= nowMicros + SilenceMicros))
            return;
        attempt.NextVoterMicros = nowMicros + SilenceMicros;
        int[] others = [.. (nodes.Record.Shards.GetValueOrDefault((int)group.Id)?.Replicas ?? [])
            .Where(replica => replica.IsVoter && replica.Node != host.Options.Node).Select(replica => replica.Node)];
        if (others.Length > 0 && !others.Any(node => host.Snapshots.IsComing(group, node, nowMicros - SilenceMicros)))
            Ask(group, others[attempt.AskedVoters++ % others.Length]);
    }

    private void HandOver(ReplicaGroup group, Attempt attempt, long nowMicros)
    {
        if (group.Raft.IsTransferring || nowMicros < attempt.NextHandOverMicros)
            return;
        handOver(group, attempt.HandOvers);
        // The count selects the successor. If attempts without one counted, the intact replica could always be skipped.
        attempt.NextHandOverMicros = nowMicros
            + (group.Raft.IsTransferring ? HandOverMicros << Math.Min(attempt.HandOvers++, DoublingsMax) : ProbeMicros);
    }

    /// <summary>The checkpoint must reach the place from which this replica's log can go on: behind what was cut from
    /// it and behind what cannot be read.</summary>
    private void Ask(ReplicaGroup group, int node)
    {
        var request = new RepairRequest(
            (int)group.Id, group.Identity.Replica.Value,
            Math.Max(group.Checkpoints.CutPosition, UnreadableThrough(group)));
        nodes.Ask(node, ShardQuestions.SendCheckpoint, request, static _ =>
        {
            // A refusal needs no answer of ours: the state it names may pass, and we ask again.
        });
    }

    private ulong UnreadableThrough(ReplicaGroup group) =>
        host.Log.Unreadable().FirstOrDefault(held => held.Stream == group.Id).Position;

    private static bool HasOtherVoter(ReplicaGroup group) =>
        group.Raft.Configuration.Voters.Any(voter => voter != group.Raft.Self)
        || group.Raft.Configuration.VotersOutgoing.Any(voter => voter != group.Raft.Self);

    private sealed class Attempt
    {
        public long NextAskMicros { get; set; }
        public long? NextVoterMicros { get; set; }
        public int AskedVoters { get; set; }

        /// <summary>Asking does not wait for it: whoever leads in between can help at once.</summary>
        public long NextHandOverMicros { get; set; }
        public int HandOvers { get; set; }
        public bool WasHopeless { get; set; }
    }
}
