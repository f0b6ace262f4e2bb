using ShardStore.Raft;

namespace ShardStore.Node.Shards.Replication;

/// <summary>
/// On the leader: a checkpoint that a follower near the new replica sends in its place. Any replica's checkpoint holds
/// only committed entries, so it is as good as the leader's if the leader's log continues it. The leader repeats its
/// order while it wants the copy, and the follower answers each one with a report. If anything goes wrong, the leader
/// sends the checkpoint itself.
/// </summary>
internal sealed class DelegatedCopy(ReplicaHost host, ReplicaGroup group, SnapshotKey key, ReplicaId source)
{
    // All times are multiples of the election timeout, which suits the links between the nodes.
    private const int OrderValidTimeouts = 3;
    private const int SilenceTimeoutsMax = 4;

    /// <summary>The longest wait for the follower's checkpoint, or for its next chunk to arrive.</summary>
    private const int StallTimeoutsMax = 15;

    private long? _orderedMicros;
    private long _heardMicros = host.NowMicros;
    private long _advancedMicros = host.NowMicros;

    public ReplicaGroup Group => group;

    public SnapshotKey Key => key;

    /// <summary>The leader keeps its log from here on. It rises when the follower has chosen its checkpoint.</summary>
    public LogIndex Index { get; private set; } = new(Math.Max(1, group.Checkpoints.CutPosition));

    public CopyReport Latest { get; private set; }

    /// <summary>False once the leadership has moved, or the new replica has left the group.</summary>
    public bool IsWanted =>
        !group.Stopped && group.Raft.Role == RaftRole.Leader && group.Raft.TryGetProgress(key.To, out _);

    /// <summary>The receiver may take long to verify a complete copy, and the follower supervises that.</summary>
    public bool HasFailed => Latest.State == CopyState.Failed
        || host.NowMicros - _heardMicros > SilenceTimeoutsMax * TimeoutMicros(host)
        || (Latest.AcknowledgedBytes < Math.Max(1, Latest.TotalBytes)
            && host.NowMicros - _advancedMicros > StallTimeoutsMax * TimeoutMicros(host));

    /// <summary>The follower stops this long after the last order, which is before the leader takes over.</summary>
    public static long OrderValidMicros(ReplicaHost host) => OrderValidTimeouts * TimeoutMicros(host);

    /// <summary>The voter that is nearest to a learner, if it is nearer than the leader and keeps up with it.</summary>
    public static ReplicaId? SourceFor(ReplicaHost host, ReplicaGroup group, ReplicaId learner)
    {
        var (raft, peers) = (group.Raft, new List<PeerProgress>());
        if (group.Shard is null || !raft.Configuration.Learners.Contains(learner))
            return null;
        raft.CopyProgress(peers);
        return peers
            .Where(peer => Separation(peer.Peer) < Separation(raft.Self) && peer.State == ProgressState.Replicate
                && raft.Configuration.Voters.Contains(peer.Peer) && peer.Match.Value >= group.Checkpoints.CutPosition
                && host.NowMicros - peer.LastReplyMicros < TimeoutMicros(host)
                && host.Transport.Link(ReplicaHost.NodeOf(peer.Peer)) is { Connected: true })
            .OrderBy(peer => (Separation(peer.Peer), peer.Peer)).Select(peer => (ReplicaId?)peer.Peer).FirstOrDefault();

        int Separation(ReplicaId replica) =>
            host.Snapshots.Separation(ReplicaHost.NodeOf(replica), ReplicaHost.NodeOf(learner));
    }

    public void Order()
    {
        if (host.NowMicros - _orderedMicros < TimeoutMicros(host) / 2)
            return;
        var order = SnapshotMessages.Order(key, new CopyOrder(source, Index, IsFirst: _orderedMicros is null));
        if (host.Transport.SendBulk(ReplicaHost.NodeOf(source), SnapshotMessages.Channel, order))
            _orderedMicros = host.NowMicros;
    }

    public void OnReport(CopyReport report)
    {
        // A copy from the leader would not reach a destination that is restarting either.
        var isAway = group.Raft.TryGetProgress(key.To, out var peer)
            && host.NowMicros - peer.LastReplyMicros > TimeoutMicros(host);
        if (isAway || report.AcknowledgedBytes > Latest.AcknowledgedBytes)
            _advancedMicros = host.NowMicros;
        (Latest, _heardMicros, Index) = (report, host.NowMicros, report.Index > Index ? report.Index : Index);
    }

    private static long TimeoutMicros(ReplicaHost host) => 1000L * host.Options.Raft.ElectionTimeoutMs;
}

/// <summary>Asks a follower to send a checkpoint of at least that index. Only the first order starts the copy, so that
/// a late one cannot repeat a copy that has ended.</summary>
public readonly record struct CopyOrder(ReplicaId Source, LogIndex AtLeast, bool IsFirst);

/// <summary>The values are on the wire: never renumber.</summary>
public enum CopyState { Running = 0, Installed = 1, Failed = 2 }

/// <summary>How far a follower has come with a <see cref="CopyOrder"/>.</summary>
public readonly record struct CopyReport(
    CopyState State, LogIndex Index, long AcknowledgedBytes, long TotalBytes, long WireBytes)
{
    public long VerifiedBytes { get; init; }

    public CopyLimit Limit { get; init; }
}
