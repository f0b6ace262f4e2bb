using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Shards.Replication;
using ShardStore.Raft;

namespace ShardStore.Node.Hosting;

/// <summary>Gives leaderships of one loop to followers on other nodes. Owned by the loop.</summary>
public sealed class Handover(ReplicaHost host, MetaLink meta, LeaderTally tally, PeerObservations peers)
{
    /// <summary>Followers that are this close to the furthest one take over about as quickly.</summary>
    private const ulong NearEntries = 32;

    private static readonly Func<ReplicaId, bool> s_any = static _ => true;

    /// <summary>Led here, and another voter could lead it.</summary>
    public bool IsPossible(ReplicaGroup group) =>
        group.Raft.Role == RaftRole.Leader && Successors(group, s_any).Any();

    /// <summary>Before a stop: gives every leadership to an up-to-date follower in the most preferred zone, on the
    /// node that leads the fewest shards. Returns how many.</summary>
    public int GiveAll() => GiveAll(s_any);

    /// <summary>The same, to those that <paramref name="mayTake"/> them.</summary>
    public int GiveAll(Func<ReplicaId, bool> mayTake)
    {
        var handed = 0;
        foreach (var group in host.Groups.Where(group => group.Raft.Role == RaftRole.Leader))
        {
            if (group.Raft.IsTransferring || Successors(group, mayTake).ToArray() is not [_, ..] successors)
                continue;
            // A node that is starting is connected, although some of its replicas do not answer yet.
            var answering = Array.FindAll(successors, peer => !group.IsSilent(peer));
            Give(group, Choose((int)group.Id, answering.Length > 0 ? answering : successors));
            handed++;
        }
        return handed;
    }

    /// <summary>Gives one leadership to a successor; another one at each attempt, since the best may be unable to keep
    /// it.</summary>
    public void Give(ReplicaGroup group, int attempt)
    {
        PeerProgress[] successors = [.. Successors(group, s_any)];
        if (successors.Length > 0)
            Give(group, successors[attempt % successors.Length].Peer);
    }

    private ReplicaId Choose(int shard, PeerProgress[] successors)
    {
        ReplicaId[] near =
        [
            .. successors.Where(peer => peer.Match.Value + NearEntries >= successors[0].Match.Value)
                .Select(peer => peer.Peer),
        ];
        var nowMs = host.Clock.WallMs;
        var staying = Array.FindAll(near, replica => meta.Record.Nodes.GetValueOrDefault(ReplicaHost.NodeOf(replica))
            is not { } node || !(node.Draining || node.IsInMaintenance(nowMs)));
        var preferred = (staying.Length > 0 ? staying : near)
            .GroupBy(replica => IsImpaired(ReplicaHost.NodeOf(replica))).MinBy(health => health.Key)!
            .GroupBy(replica => meta.Record.Places.LeaderRank(ReplicaHost.NodeOf(replica))).MinBy(rank => rank.Key)!;
        return tally.Assign(shard, [.. preferred], meta.Record.Shards);
    }

    private bool IsImpaired(int node) => peers.IsDown(node) || peers.IsUnstable(node);

    private void Give(ReplicaGroup group, ReplicaId successor)
    {
        group.Raft.TransferLeadership(successor, host.NowMicros);
        host.MarkDirty(group);
    }

    private IEnumerable<PeerProgress> Successors(ReplicaGroup group, Func<ReplicaId, bool> mayTake)
    {
        var progress = new List<PeerProgress>();
        group.Raft.CopyProgress(progress);
        return progress
            .Where(peer => peer.Peer != group.Raft.Self && group.Raft.Configuration.Voters.Contains(peer.Peer)
                && peer.State == ProgressState.Replicate && mayTake(peer.Peer)
                && host.Transport.Link(ReplicaHost.NodeOf(peer.Peer)) is { Connected: true })
            .OrderByDescending(peer => peer.Match)
            .ThenBy(peer => peer.Peer);
    }
}

/// <summary>Counts the shards that each node leads or has just been given. The loops of a node share one, because they
/// hand over at the same time and would otherwise all choose the same node.</summary>
public sealed class LeaderTally
{
    private readonly Lock _lock = new();
    private readonly Dictionary<int, (ulong Term, int Node)> _given = [];
    private IReadOnlyDictionary<int, ShardRecord>? _counted;
    private Dictionary<int, int> _led = [];

    /// <summary>Returns the candidate whose node leads the fewest shards, and counts this shard for it.</summary>
    public ReplicaId Assign(int shard, ReplicaId[] candidates, IReadOnlyDictionary<int, ShardRecord> shards)
    {
        lock (_lock)
        {
            if (!ReferenceEquals(shards, _counted))
                (_counted, _led) = (shards, shards.Values.CountBy(LeaderOf).ToDictionary());
            var chosen = candidates.MinBy(replica => _led.GetValueOrDefault(ReplicaHost.NodeOf(replica)));
            if (shards.TryGetValue(shard, out var record))
            {
                var node = ReplicaHost.NodeOf(chosen);
                _led[LeaderOf(record)]--;
                _led[node] = _led.GetValueOrDefault(node) + 1;
                _given[shard] = (record.LeaderTerm, node);
            }
            return chosen;
        }
    }

    /// <summary>A handover counts until the metadata shows a newer term, whoever has won that.</summary>
    private int LeaderOf(ShardRecord shard) =>
        _given.TryGetValue(shard.Id, out var given) && given.Term >= shard.LeaderTerm ? given.Node : shard.LeaderNode;
}
