using System.Collections.Concurrent;
using System.Collections.Immutable;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Network.Transport;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Routing;
using ShardStore.Raft;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>Publishes what connections route by: the replicated map, with the leaders that this node's own replicas
/// know of before the meta group has heard. A node that answers MOVED must show the same owner in CLUSTER SLOTS. Each
/// loop puts in what it knows; what is published is never changed, only replaced as a whole.</summary>
public sealed class RoutingPublisher : IClusterView
{
    private readonly MetaGroup _meta;
    private readonly PeerObservations _peers;
    private readonly IPeerTransport _transport;
    private readonly ShardsLeft _left;
    private readonly UnopenedReplicas _unopened;
    private Published _published;

    public RoutingPublisher(ReplicaHosts hosts, MetaGroup meta, PeerObservations peers)
    {
        (_meta, _peers, _transport) = (meta, peers, hosts.First.Transport);
        (_left, _unopened) = (new ShardsLeft(hosts), hosts.Unopened);
        SelfNode = hosts.First.Options.Node;
        _published = new Published(
            ShardMap.Empty, [], [.. hosts.All.Select(_ => new Dictionary<int, KnownLeader>())], hosts.Spread);
        foreach (var host in hosts.All)
            host.LeadershipsChanged += () => Publish(host);
    }

    public ShardMap Map => Volatile.Read(ref _published).Map;

    public int SelfNode { get; }

    public ImmutableArray<int> LedShards => Volatile.Read(ref _published).Led;

    public (long Sent, long Received) PeerMessages => _peers.Messages();

    public bool IsDown(int node) => node != SelfNode && _peers.IsDown(node);

    public bool IsReachable(int node)
    {
        // A node that redirects clients to another one may have no other traffic with it.
        _transport.Watch(node);
        return node == SelfNode || (_transport.Link(node) is { } link
            && (link.Connected ? !_peers.IsDown(node)
                : _peers.IsHeardByOthers(node, link.LastReceivedMicros) && !Map.HasLostAddress(node)));
    }

    public double? LoadedShare => _unopened.Count is > 0 and var left && Map.Shards.Any(shard => IsLoading(shard.Id))
        ? 1 - ((double)left / _unopened.Found.Length) : null;

    public bool IsLoading(int shard) => _unopened.Contains((ulong)shard) && Map.Shard(shard)?.Replicas is [var only]
        && only.Node == SelfNode;

    public IEnumerable<int> LedWithin(TimeSpan time) => _left.Within(time);

    /// <summary>On the first loop: the meta group may have changed something.</summary>
    public void PublishIfStale()
    {
        var map = _meta.Machine.Map;
        if (Volatile.Read(ref _published).Replicated == map)
            return;
        ImmutableInterlocked.Update(
            ref _published, static (old, now) => new Published(now.Map, now.Nodes, old.Leaders, old.Spread),
            (Map: map, Nodes: WithTlsPorts(map.Nodes)));
    }

    /// <summary>On a host's loop: what its replicas know has changed.</summary>
    public void Publish(ReplicaHost host)
    {
        var leaders = new Dictionary<int, KnownLeader>(host.Groups.Count);
        foreach (var group in host.Groups)
        {
            if (!group.Raft.Leader.IsNone)
                leaders[(int)group.Id] = new KnownLeader(group.Raft.Leader, group.Raft.Term.Value, group.Raft.Role);
        }
        ImmutableInterlocked.Update(
            ref _published,
            static (old, own) =>
                new Published(old.Replicated, old.Map.Nodes, old.Leaders.SetItem(own.Loop, own.Leaders), old.Spread),
            (host.Options.Loop, Leaders: leaders));
    }

    private ImmutableArray<NodeEntry> WithTlsPorts(ImmutableArray<NodeEntry> nodes) =>
    [
        .. nodes.Select(node => node with { TlsPort = _meta.State.Nodes.GetValueOrDefault(node.Number)?.TlsPort ?? 0 }),
    ];

    private readonly record struct KnownLeader(ReplicaId Leader, ulong Term, RaftRole OwnRole);

    private sealed class Published
    {
        public Published(
            ShardMap replicated, ImmutableArray<NodeEntry> nodes,
            ImmutableArray<Dictionary<int, KnownLeader>> leaders, LoopSpread spread)
        {
            (Replicated, Leaders, Spread) = (replicated, leaders, spread);
            var led = ImmutableArray.CreateBuilder<int>();
            var shards = replicated.Shards.ToBuilder();
            for (var i = 0; i < shards.Count; i++)
            {
                var id = shards[i].Id;
                if (!leaders[spread.LoopOf((ulong)id)].TryGetValue(id, out var known))
                    continue;
                if (known.OwnRole == RaftRole.Leader)
                    led.Add(id);
                if (known.Term >= shards[i].LeaderTerm
                    && (known.Term, ReplicaHost.NodeOf(known.Leader)) != (shards[i].LeaderTerm, shards[i].LeaderNode))
                {
                    shards[i] = shards[i] with
                    {
                        LeaderNode = ReplicaHost.NodeOf(known.Leader),
                        LeaderTerm = known.Term,
                    };
                }
            }
            led.Sort();
            Led = led.ToImmutable();
            Map = new ShardMap(replicated.Epoch, replicated.ClusterId, nodes, shards.ToImmutable(), replicated)
            {
                Retired = replicated.Retired,
                Level = replicated.Level,
                Changes = replicated.Changes,
            };
        }

        /// <summary>As the meta group has it.</summary>
        public ShardMap Replicated { get; }
        public LoopSpread Spread { get; }

        /// <summary>Of each loop, by shard. Only read.</summary>
        public ImmutableArray<Dictionary<int, KnownLeader>> Leaders { get; }

        public ShardMap Map { get; }
        public ImmutableArray<int> Led { get; }
    }
}

/// <summary>When this node last led shards that it does not lead now. Any thread reads.</summary>
internal sealed class ShardsLeft
{
    private readonly ConcurrentDictionary<int, long> _ledUntilMicros = new();
    private readonly ReplicaHost _first;

    public ShardsLeft(ReplicaHosts hosts)
    {
        _first = hosts.First;
        foreach (var host in hosts.All)
        {
            host.LeadershipChanged += Note;
            host.GroupRemoved += Note;
        }
    }

    public IEnumerable<int> Within(TimeSpan time) => _ledUntilMicros
        .Where(left => left.Value >= _first.NowMicros - (long)time.TotalMicroseconds)
        .Select(left => left.Key);

    private void Note(ReplicaGroup group)
    {
        if (group.Id == BootstrapLayout.MetaGroup)
            return;
        if (group.Raft.Role == RaftRole.Leader && !group.Stopped)
            _ledUntilMicros[(int)group.Id] = long.MaxValue;
        else if (_ledUntilMicros.TryGetValue((int)group.Id, out var until) && until == long.MaxValue)
            _ledUntilMicros[(int)group.Id] = _first.NowMicros;
    }
}

/// <summary>What the process learns about other nodes from their load samples and from the transport. The defaults
/// describe healthy, idle nodes. Thread-safe.</summary>
public sealed record PeerObservations
{
    /// <summary>Whether a node has been silent or stalled for so long that it counts as down.</summary>
    public Func<int, bool> IsDown { get; init; } = _ => false;

    /// <summary>Whether a node has failed repeatedly, and should not lead yet.</summary>
    public Func<int, bool> IsUnstable { get; init; } = _ => false;

    /// <summary>Whether the controller still relays samples of a node whose last frame arrived here at the given time.
    /// Then only the connection between the two nodes has failed.</summary>
    public Func<int, long, bool> IsHeardByOthers { get; init; } = (_, _) => false;

    public Func<(long Sent, long Received)> Messages { get; init; } = () => (0, 0);

    /// <summary>The other nodes whose disks are nearly full.</summary>
    public Func<IReadOnlySet<int>> LowDiskNodes { get; init; } = () => new HashSet<int>();

    /// <summary>The memory of the smallest other node.</summary>
    public Func<long> SmallestHeapBytes { get; init; } = () => long.MaxValue;
}
