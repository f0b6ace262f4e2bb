using System.Collections.Immutable;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Network.Transport;

namespace ShardStore.Node.Hosting;

/// <summary>Whom a node talks to: the members on record, those of its own list that have not reported yet, and those
/// that were found under other addresses.</summary>
internal sealed class Members
{
    private readonly ClusterMembership _self;
    private readonly TcpPeerTransport _transport;
    private readonly MemberSearch _search;
    private readonly RecoveredMembers _recovered;
    private readonly Action<IOException> _onExpelled;
    private PeerList _peers = new([]);
    private ImmutableDictionary<int, PeerRecord> _records = ImmutableDictionary<int, PeerRecord>.Empty;
    private ImmutableHashSet<int> _turnedAwayBy = [];

    /// <param name="self">Who this node is.</param>
    /// <param name="transport">Talks to them.</param>
    /// <param name="search">Finds those that have moved.</param>
    /// <param name="recovered">What its log knows beyond its metadata.</param>
    /// <param name="onExpelled">Most of them take this node for no member.</param>
    public Members(
        ClusterMembership self, TcpPeerTransport transport, MemberSearch search, RecoveredMembers recovered,
        Action<IOException> onExpelled)
    {
        (_self, _transport, _search, _recovered, _onExpelled) = (self, transport, search, recovered, onExpelled);
        transport.RecordOf = number => Volatile.Read(ref _records).GetValueOrDefault(number);
        transport.TurnedAway += OnTurnedAway;
    }

    /// <summary>The others, as this node knows them now. Any thread.</summary>
    public ImmutableArray<PeerAddress> Peers => Volatile.Read(ref _peers).List;

    /// <summary>What greetings are judged by; before the first peer is talked to, and with each change.</summary>
    public void Note(MetaState state) => Volatile.Write(
        ref _records,
        _recovered.NodesOf(state).Select(node => (node.Number, new PeerRecord(node.DiskId, node.IsReplaced)))
            .Concat(state.Removed.Values.Select(node => (node.Number, RecordOfRemoved(node))))
            .ToImmutableDictionary(pair => pair.Item1, pair => pair.Item2));

    /// <summary>At the start, and then on the first loop: the record has changed, or a member was found.</summary>
    public void Update(MetaState state)
    {
        Note(state);
        var peers = Of(state);
        if (peers.SequenceEqual(Peers))
            return;
        Volatile.Write(ref _peers, new PeerList(peers));
        _transport.SetPeers(peers);
    }

    internal static PeerRecord RecordOfRemoved(NodeRecord node) => new("", IsRemoved: true, node.IsLost)
    {
        DrainedDiskId = node.IsLost || node.IsReplaced ? null : node.DiskId,
    };

    private ImmutableArray<PeerAddress> Of(MetaState state)
    {
        // An entry of the list that says the same as the record stays as it is, so that its connection does too.
        var listed = _self.Peers.ToDictionary(peer => peer.Node);
        var peers = state.Nodes.Values
            .Where(node => node.Number != _self.Number && !string.IsNullOrEmpty(node.PeerHost))
            .Select(node => listed.TryGetValue(node.Number, out var known)
                && (known.Host, known.Port) == (node.PeerHost, node.PeerPort)
                ? known
                : new PeerAddress(node.Number, node.Name, node.PeerHost, node.PeerPort))
            .ToDictionary(peer => peer.Node);
        foreach (var peer in _self.Peers.Concat(_search.Newcomers))
        {
            if (!state.Removed.ContainsKey(peer.Node))
                peers.TryAdd(peer.Node, peer);
        }
        return [.. peers.Values.Select(_search.AddressOf).OrderBy(peer => peer.Node)];
    }

    /// <summary>One member may be wrong, or not who it says it is; when most of them agree there is nothing left to do
    /// here.</summary>
    private void OnTurnedAway(int byNode, string reason)
    {
        ImmutableInterlocked.Update(ref _turnedAwayBy, static (by, node) => by.Add(node), byNode);
        var members = Peers.Select(peer => peer.Node).ToArray();
        var against = members.Count(Volatile.Read(ref _turnedAwayBy).Contains);
        if (2 * against > members.Length || reason == PeerGreeting.LostRefusal)
            _onExpelled(new IOException($"{against} of {members.Length} members reject this node: {reason}"));
    }

    private sealed record PeerList(ImmutableArray<PeerAddress> List);
}
