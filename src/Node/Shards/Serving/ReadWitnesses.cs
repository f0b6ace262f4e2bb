using System.Collections.Immutable;
using System.Runtime.InteropServices;
using ShardStore.Node.Network.Transport;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;
using ShardStore.Raft;

namespace ShardStore.Node.Shards.Serving;

/// <summary>Chooses the nodes that a <see cref="ReadRound"/> asks: as few and as near as possible, because every
/// message costs both nodes as much as several reads. Owned by a loop.</summary>
internal sealed class ReadWitnesses(PeerMessenger messenger)
{
    /// <summary>A node that is asked anyway is preferred, unless it is this much farther away.</summary>
    private const long SharingMicros = 500;

    /// <summary>A node that was late is avoided for this long, or until it answers.</summary>
    private const long LateMicros = 5_000_000;

    private const long Unreachable = long.MaxValue;

    private readonly Dictionary<int, Peer> _peers = [];
    private readonly List<ReplicaId> _planned = [];
    private readonly List<int> _chosen = [];
    private ReadRound _round = null!;
    private long _nowMicros;

    /// <summary>Returns the nodes that the round has to ask in addition, until the next call.</summary>
    public List<int> Choose(ReadRound round, long nowMicros)
    {
        (_round, _nowMicros) = (round, nowMicros);
        _chosen.Clear();
        foreach (var claim in round.Claims)
        {
            if (claim is not { IsConfirmed: null, View.IsLeader: false })
                continue;
            if (DelayOf(ReplicaHost.NodeOf(claim.View.Leader)) == Unreachable)
                claim.IsConfirmed = false;
            else
                Ask(ReplicaHost.NodeOf(claim.View.Leader));
        }
        foreach (var claim in round.Claims)
        {
            if (claim is not { IsConfirmed: null, View: var view })
                continue;
            _planned.Clear();
            _planned.Add(view.Self);
            _planned.Add(view.Leader);
            Complete(view.Members.Voters);
            Complete(view.Members.VotersOutgoing);
        }
        return _chosen;
    }

    public void OnLate(int node, long nowMicros) => PeerOf(node).LateUntilMicros = nowMicros + LateMicros;

    public void OnAnswered(int node) => PeerOf(node).LateUntilMicros = 0;

    public bool IsAnyLate(List<int> nodes, long nowMicros)
    {
        foreach (var node in nodes)
        {
            if (nowMicros < PeerOf(node).LateUntilMicros)
                return true;
        }
        return false;
    }

    private void Complete(ImmutableArray<ReplicaId> voters)
    {
        while (_round.IsWidened || !ReplicaView.IsMajority(voters, _planned))
        {
            var (best, leastMicros) = (ReplicaId.None, Unreachable);
            foreach (var voter in voters)
            {
                var node = ReplicaHost.NodeOf(voter);
                if (_planned.Contains(voter) || DelayOf(node) is not (< Unreachable and var micros))
                    continue;
                micros -= _round.Asked.Contains(node) ? SharingMicros : 0;
                if (micros < leastMicros)
                    (best, leastMicros) = (voter, micros);
            }
            if (best.IsNone)
                return;
            _planned.Add(best);
            Ask(ReplicaHost.NodeOf(best));
        }
    }

    private void Ask(int node)
    {
        if (_round.Asked.Contains(node))
            return;
        _round.Asked.Add(node);
        _round.Awaited.Add(node);
        _round.ExpectedMicros = Math.Max(_round.ExpectedMicros, PeerOf(node).RoundTripMicros);
        _chosen.Add(node);
    }

    private long DelayOf(int node)
    {
        ref var peer = ref PeerOf(node);
        if (peer.CheckedMicros != _nowMicros)
        {
            peer.CheckedMicros = _nowMicros;
            peer.IsReachable = messenger.IsConnected(node) && !messenger.IsBackedUp(node);
            peer.RoundTripMicros = messenger.RoundTripMicros(node);
        }
        return !peer.IsReachable ? Unreachable
            : peer.RoundTripMicros + (_nowMicros < peer.LateUntilMicros ? LateMicros : 0);
    }

    private ref Peer PeerOf(int node) => ref CollectionsMarshal.GetValueRefOrAddDefault(_peers, node, out _);

    private struct Peer
    {
        public long CheckedMicros;
        public long RoundTripMicros;
        public long LateUntilMicros;
        public bool IsReachable;
    }
}
