using ShardStore.Raft;
using Turn = (ShardStore.Node.Shards.Replication.ReplicaGroup Group, ShardStore.Raft.ReplicaId Peer);

namespace ShardStore.Node.Shards.Replication;

/// <summary>Detects failures for the groups of one loop that are asleep and so have no heartbeats. The groups that
/// depend on the same node take turns to check it. If a check stays unanswered or the connection breaks, all of them
/// are woken, and their election timeouts count from the last answer. Because the turn passes from group to group, a
/// single hung loop or replica is found too. Both nodes check the group that has been silent longest, so their turns
/// come into the same order, and then one check serves both. Owned by the loop.</summary>
public sealed class Hibernation(ReplicaHost host)
{
    private const int WakesPerTickMax = 256;
    private const int ChecksPerElectionTimeout = 4;

    /// <summary>Checks that are this frequent also reveal a dead connection, without the transport's probes.</summary>
    private const long ProbingPeriodMicros = 250_000;

    private readonly List<WatchedNode> _nodes = [];
    private readonly Queue<(ReplicaGroup Group, long HeardMicros)> _waking = new();

    private long PeriodMicros => host.Options.Raft.ElectionTimeoutMs * 1000L / ChecksPerElectionTimeout;

    /// <summary>Called after a group was ticked.</summary>
    internal void Look(ReplicaGroup group, long nowMicros)
    {
        var raft = group.Raft;
        // Most reads bypass the consensus core, and the metadata group never sleeps.
        if (raft.Role == RaftRole.Leader && group.Leased?.TakeWasRead() != false)
            raft.Wake(nowMicros, nowMicros);
        if (!raft.IsAsleep)
            return;
        if (raft.Role != RaftRole.Leader)
        {
            Watch(group, raft.Leader, nowMicros);
            return;
        }
        foreach (var member in raft.Configuration.Voters)
            Watch(group, member, nowMicros);
        foreach (var member in raft.Configuration.Learners)
            Watch(group, member, nowMicros);
    }

    /// <summary>Called after a sleeping group has received a message. The other node's check replaces this loop's next
    /// one only if it concerns the same group, because it proves nothing about any other.</summary>
    internal void OnHeard(ReplicaGroup group, ReplicaId peer)
    {
        var (node, nowMicros) = (NodeOf(peer), host.NowMicros);
        if (!node.Listed.TryGetValue((group, peer), out var turn))
            return;
        if (node.Check is null && node.Turns.First == turn)
            (node.HeardMicros, node.NextCheckMicros) = (nowMicros, nowMicros + PeriodMicros);
        node.MoveToEnd(turn);
    }

    internal void Tick(long nowMicros)
    {
        foreach (var node in _nodes)
        {
            if (node.Turns.Count == 0)
                continue;
            if (PeriodMicros > ProbingPeriodMicros)
                host.Transport.Watch(node.Number);
            if (host.Transport.Link(node.Number) is not { Connected: true } || IsUnanswered(node, nowMicros))
                WakeAll(node);
            else if (node.Check is null && nowMicros >= node.NextCheckMicros)
                CheckNext(node, nowMicros);
        }
        for (var woken = 0; woken < WakesPerTickMax && _waking.TryDequeue(out var next); woken++)
        {
            if (next.Group.Stopped || !next.Group.Raft.IsAsleep)
                continue;
            next.Group.Raft.Wake(nowMicros, next.HeardMicros);
            host.MarkDirty(next.Group);
        }
    }

    private void Watch(ReplicaGroup group, ReplicaId peer, long nowMicros)
    {
        if (peer == group.Raft.Self)
            return;
        var node = NodeOf(peer);
        if (node.Turns.Count == 0)
            node.HeardMicros = nowMicros;
        if (!node.Listed.ContainsKey((group, peer)))
            node.Listed[(group, peer)] = node.Turns.AddLast((group, peer));
    }

    private WatchedNode NodeOf(ReplicaId peer)
    {
        var number = ReplicaHost.NodeOf(peer);
        foreach (var node in _nodes)
        {
            if (node.Number == number)
                return node;
        }
        _nodes.Add(new WatchedNode(number));
        return _nodes[^1];
    }

    private bool IsUnanswered(WatchedNode node, long nowMicros)
    {
        if (node.Check is not var (group, peer, sentMicros))
            return false;
        // A group that has woken has its own timers, and another one repeats the check.
        if (group.Stopped || !group.Raft.IsAsleep)
            (node.Check, node.NextCheckMicros) = (null, nowMicros);
        else if (group.Raft.LastHeardFrom(peer) is var heardMicros && heardMicros >= sentMicros)
            (node.Check, node.HeardMicros) = (null, heardMicros);
        return node.Check is not null && nowMicros - sentMicros > 2 * PeriodMicros;
    }

    private void CheckNext(WatchedNode node, long nowMicros)
    {
        while (node.Turns.First is { Value: var next } turn)
        {
            if (next.Group.Stopped || !next.Group.Raft.TryCheck(next.Peer, nowMicros))
            {
                node.Listed.Remove(next);
                node.Turns.Remove(turn);
                continue;
            }
            node.MoveToEnd(turn);
            node.Check = (next.Group, next.Peer, nowMicros);
            node.NextCheckMicros = nowMicros + PeriodMicros;
            host.MarkDirty(next.Group);
            return;
        }
    }

    private void WakeAll(WatchedNode node)
    {
        foreach (var (group, _) in node.Turns)
            _waking.Enqueue((group, node.HeardMicros));
        node.Turns.Clear();
        node.Listed.Clear();
        node.Check = null;
    }

    /// <summary>Another node, with the groups that depend on it. Those that have woken leave at their turn.</summary>
    private sealed class WatchedNode(int number)
    {
        public int Number { get; } = number;
        public LinkedList<Turn> Turns { get; } = new();
        public Dictionary<Turn, LinkedListNode<Turn>> Listed { get; } = [];
        public (ReplicaGroup Group, ReplicaId Peer, long SentMicros)? Check { get; set; }
        public long HeardMicros { get; set; }
        public long NextCheckMicros { get; set; }

        public void MoveToEnd(LinkedListNode<Turn> turn)
        {
            Turns.Remove(turn);
            Turns.AddLast(turn);
        }
    }
}
