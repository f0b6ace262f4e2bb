using ShardStore.Raft;

namespace ShardStore.Node.Shards.Replication;

/// <summary>Finds the followers that are far behind the leaders of one loop, and keeps a <see cref="LaggingFollower"/>
/// for each until it has caught up. Owned by the loop.</summary>
internal sealed class LaggingFollowers(ReplicaHost host)
{
    /// <summary>A follower that has not answered for this long does not hold the log back, unless it is being copied.
    /// </summary>
    private const long SilenceMicrosMax = 10_000_000;

    /// <summary>An entry takes 48 bytes in the log's index, so the backlogs get about a tenth of the heap.</summary>
    private const int HeapBytesPerEntry = 512;

    private readonly Dictionary<(ulong Group, ReplicaId Replica), LaggingFollower> _followers = [];
    private readonly List<PeerProgress> _peers = [];

    /// <summary>The nodes that a move sends its backlog to.</summary>
    public IEnumerable<int> Destinations =>
        _followers.Values.Where(IsPaced).Select(follower => ReplicaHost.NodeOf(follower.Replica));

    public LaggingFollower? Find(ReplicaGroup group, ReplicaId replica) =>
        _followers.Count == 0 ? null : _followers.GetValueOrDefault((group.Id, replica));

    /// <summary>False if the message is not part of a move's backlog, and should be sent at once.</summary>
    public bool TryPace(ReplicaGroup group, in Message message)
    {
        if (message.Type != MessageType.Append || Find(group, message.To) is not { } follower || !IsPaced(follower))
            return false;
        follower.Backlog.Add(message);
        return true;
    }

    /// <summary>The last entry that may be removed from the log without making a follower need a checkpoint.</summary>
    public ulong CutLimit(ReplicaGroup group)
    {
        var limit = ulong.MaxValue;
        foreach (var peer in PeersOf(group))
        {
            var follower = Find(group, peer.Peer);
            if (IsAwaited(group, peer, follower) && follower?.IsLogKept != false)
                limit = Math.Min(limit, follower?.Position ?? peer.Match.Value);
        }
        return limit;
    }

    public void Tick(long nowMicros)
    {
        foreach (var follower in _followers.Values)
        {
            var raft = follower.Group.Raft;
            if (follower.Group.Stopped || raft.Term != follower.Term || !raft.TryGetProgress(follower.Replica, out _))
                Remove(follower);
        }
        for (var i = 0; i < host.InspectedGroups.Count; i++)
            Inspect(host.InspectedGroups[i], nowMicros);
        foreach (var follower in _followers.Values)
            follower.Backlog.Pump();
    }

    /// <summary>A commit may depend on a voter, so its entries never wait.</summary>
    private static bool IsPaced(LaggingFollower follower) =>
        follower.Group.Shard is not null && follower.Group.Raft.Configuration.Learners.Contains(follower.Replica);

    private void Inspect(ReplicaGroup group, long nowMicros)
    {
        group.Checkpoints.Growth.Sample(group.Raft.AppliedIndex.Value, group.Checkpoints.AppliedBytes, nowMicros);
        var rate = double.PositiveInfinity;
        foreach (var peer in PeersOf(group))
        {
            var follower = Find(group, peer.Peer);
            if (IsAwaited(group, peer, follower) && IsFarBehind(group, peer))
            {
                follower ??= _followers[(group.Id, peer.Peer)] = new LaggingFollower(host, group, peer.Peer);
                var sharers = host.Options.Loops * _followers.Count;
                follower.Look(peer, entriesMax: host.Options.Heap.HeapBytes / HeapBytesPerEntry / sharers);
                rate = Math.Min(rate, follower.WrittenBytesPerSecondMax ?? rate);
            }
            else if (follower is not null)
            {
                follower.Backlog.Flush();
                Remove(follower);
            }
        }
        group.Throttle = double.IsFinite(rate) ? group.Throttle ?? new WriteThrottle(group.Checkpoints) : null;
        group.Throttle?.BytesPerSecond = rate;
    }

    private bool IsFarBehind(ReplicaGroup group, PeerProgress peer) =>
        group.Checkpoints.Growth.BytesAfter(peer.Reached.Value) > host.Options.LagBytesMax
        || host.Snapshots.ProgressOf(group, peer.Peer) is not null;

    private bool IsAwaited(ReplicaGroup group, PeerProgress peer, LaggingFollower? follower) =>
        peer.Peer != group.Raft.Self && host.NowMicros - peer.LastReplyMicros
        <= (follower is { HasNeededCheckpoint: true } ? SnapshotSender.SilenceMicrosMax : SilenceMicrosMax);

    private List<PeerProgress> PeersOf(ReplicaGroup group)
    {
        _peers.Clear();
        group.Raft.CopyProgress(_peers);
        return _peers;
    }

    private void Remove(LaggingFollower follower)
    {
        follower.Backlog.Close();
        _followers.Remove((follower.Group.Id, follower.Replica));
    }
}
