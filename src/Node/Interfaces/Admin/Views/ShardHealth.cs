using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Routing;

namespace ShardStore.Node.Interfaces.Admin.Views;

internal enum ReplicaState
{
    /// <summary>The node is up, but the leader of the shard has not reported on the replica.</summary>
    Unknown,
    InSync,
    Behind,
    Unreachable,
}

internal readonly record struct ReplicaHealth(int Node, bool IsVoter, ReplicaState State, long LagEntries);

/// <summary>The state of each replica of a shard, from two reports of its leader. A replica is in sync if it has, in
/// the later report, what the leader had applied in the earlier one.</summary>
internal sealed class ShardHealth
{
    public ShardHealth(ClusterReading reading, ShardEntry shard, ShardStatus? earlier, ShardStatus? later)
    {
        LeaderNode = shard.LeaderNode;
        IsKnown = later is not null;
        Replicas = [.. shard.Replicas.Select(replica =>
        {
            var (state, lag) = reading.IsDown(replica.Node) ? (ReplicaState.Unreachable, 0)
                : earlier is null || later is null ? (ReplicaState.Unknown, 0)
                : StateOf(replica.Node, earlier.Applied, later);
            return new ReplicaHealth(replica.Node, replica.IsVoter, state, lag);
        })];
    }

    public int LeaderNode { get; }
    public bool IsKnown { get; }
    public IReadOnlyList<ReplicaHealth> Replicas { get; }
    public bool HasLag => Replicas.Any(replica => replica.State == ReplicaState.Behind);

    /// <summary>Whether the shard has a voter on these nodes and no majority without them. A replica in an unknown
    /// state counts towards the majority, because its node is up.</summary>
    public bool DependsOn(IReadOnlySet<int> nodes)
    {
        var voters = Replicas.Where(replica => replica.IsVoter).ToArray();
        var left = voters.Count(
            voter => !nodes.Contains(voter.Node) && voter.State is ReplicaState.InSync or ReplicaState.Unknown);
        return voters.Any(voter => nodes.Contains(voter.Node)) && left <= voters.Length / 2;
    }

    private static (ReplicaState, long Lag) StateOf(int node, ulong needed, ShardStatus status) =>
        status.Peers.FirstOrDefault(peer => ReplicaHost.NodeOf(new(peer.Replica)) == node) switch
        {
            _ when ReplicaHost.NodeOf(new(status.Leader)) == node => (ReplicaState.InSync, 0),
            null => (ReplicaState.Unknown, 0),
            { IsSilent: true } => (ReplicaState.Unreachable, 0),
            var peer when peer.Match >= needed => (ReplicaState.InSync, 0),
            var peer => (ReplicaState.Behind, (long)(Math.Max(needed, status.Applied) - peer.Match)),
        };
}
