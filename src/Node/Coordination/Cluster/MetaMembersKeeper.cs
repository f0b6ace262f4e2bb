using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Network.Transport;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>On the meta group's leader: makes the group's members those nodes that are on record. Who was admitted
/// listens, who was removed leaves, and as long as voters are missing the listener that is furthest becomes one. A dead
/// node loses its vote once its shards have been rebuilt elsewhere, so that the metadata survives the next failure as
/// they do. The votes are spread over regions and zones. One change at a time, from what is on record, so a new leader
/// goes on where the old one stopped.</summary>
public sealed class MetaMembersKeeper(
    int self, IClock clock, IPeerTransport transport, MetaGroup meta, Func<int, bool> isDown)
{
    private const long LookMicros = 250_000;

    /// <summary>A node without replicas keeps its vote through a restart.</summary>
    private const long DeadAfterMicros = 10_000_000;

    /// <summary>Two voters tolerate no more failures than three of which one is dead.</summary>
    private const int VotersMin = 3;

    private readonly Dictionary<int, long> _awaySinceMicros = [];
    private long _nextLookMicros;


    public void Tick(long nowMicros)
    {
        if (nowMicros < _nextLookMicros || meta.State.Cluster is null)
            return;
        _nextLookMicros = nowMicros + LookMicros;
        NoteAbsences(nowMicros);
        if (!meta.IsLeader || meta.Consensus.Members is not { IsChanging: false } members)
            return;
        // A leader that is no member any more, or is about to stop, gives the group away first.
        var successors = members.Voters.Where(voter => voter != self && (IsRemoved(self) || !IsLeaving(voter)));
        if (IsLeaving(self) && Furthest(successors) is not 0 and var next)
            meta.Consensus.HandOver(next);
        else if (!IsRemoved(self) && ChangeOf(members, nowMicros) is var change && change != default)
            meta.Consensus.Change(change);
        else if (meta.State.Nodes.Values.FirstOrDefault(node => node.IsReplaced && IsEmpty(node.Number)) is { } lost)
            meta.Propose(new RemoveNode(lost.Number), _ => { });
    }

    private void NoteAbsences(long nowMicros)
    {
        foreach (var node in meta.State.Nodes.Keys)
        {
            if (node == self || (transport.Link(node) is { Connected: true } && !isDown(node)))
                _awaySinceMicros.Remove(node);
            else
                _awaySinceMicros.TryAdd(node, nowMicros);
        }
    }

    private MetaMemberChange ChangeOf(MetaMembers members, long nowMicros)
    {
        // One at a time: a group that loses two of three at once is gone.
        var gone = members.Voters.Concat(members.Listeners).FirstOrDefault(IsRemoved);
        var voters = members.Voters.Count(voter => !IsRemoved(voter));
        var spread = new VoterSpread(meta.State.Nodes, members.Voters);
        var candidates = members.Listeners.Except(members.Voters).Where(node => !IsDrained(node)).ToArray();
        var furthest = FurthestOfBest(spread.Additions(candidates));
        var wanted = spread.WantedCount(
            Math.Max(VotersMin, meta.State.ReplicaCount), Math.Min(meta.Consensus.VotersMax, meta.State.Nodes.Count));
        var ready = voters < wanted ? furthest : 0;
        var entered = meta.State.Nodes.Keys
            .FirstOrDefault(node => !members.Voters.Contains(node) && !members.Listeners.Contains(node));
        var change = new MetaMemberChange(gone, ready, entered);
        if (change != default)
            return change;
        // A removed node is disconnected at once, and one of two voters cannot take the other's vote away alone.
        var leaving = voters == 2 ? members.Voters.FirstOrDefault(voter => voter != self && IsDrained(voter))
            : voters > VotersMin || furthest != 0 ? members.Voters.FirstOrDefault(voter => IsDead(voter, nowMicros))
            : 0;
        if (leaving != 0)
            return new MetaMemberChange(Remove: 0, AddVoter: furthest, AddListener: leaving);
        // A vote is added before another is taken away.
        if (!meta.State.HasAllInitialNodes || members.Voters.Any(_awaySinceMicros.ContainsKey))
            return default;
        return voters > wanted ? new MetaMemberChange { AddListener = spread.Surplus(leader: self) }
            : new MetaMemberChange { AddVoter = FurthestOfBest(spread.Replacements(candidates, leader: self)) };
    }

    private bool IsDead(int node, long nowMicros) =>
        _awaySinceMicros.TryGetValue(node, out var sinceMicros) && nowMicros - sinceMicros > DeadAfterMicros
        && !IsInMaintenance(node) && IsEmpty(node);

    private bool IsLeaving(int node) => IsRemoved(node) || IsInMaintenance(node) || IsDrained(node) || isDown(node);

    private bool IsDrained(int node) => meta.State.Nodes.GetValueOrDefault(node) is { Draining: true } && IsEmpty(node);

    private bool IsEmpty(int node) =>
        !meta.State.Shards.Values.Any(shard => shard.Replicas.Any(replica => replica.Node == node));

    private int FurthestOfBest(IEnumerable<IEnumerable<int>> ranks) =>
        ranks.Select(Furthest).FirstOrDefault(node => node != 0);

    private int Furthest(IEnumerable<int> nodes) =>
        meta.Consensus.FindFurthest(nodes.Where(node => !IsRemoved(node) && !isDown(node)).ToHashSet());

    private bool IsRemoved(int member) => meta.State.Removed.ContainsKey(member);

    private bool IsInMaintenance(int member) =>
        meta.State.Nodes.GetValueOrDefault(member)?.IsInMaintenance(clock.WallMs) == true;
}
