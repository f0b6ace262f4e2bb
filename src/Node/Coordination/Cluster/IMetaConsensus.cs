using ShardStore.Node.ClusterState.Metadata;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>Puts the changes of the cluster's own state into one order for all nodes. All that a node knows of whoever
/// does that: a machine applies what is decided, and nobody else looks behind this. Used on the first loop.</summary>
public interface IMetaConsensus : IAsyncDisposable
{
    /// <summary>This node leads, and its state has everything that was decided before.</summary>
    bool IsLeader { get; }

    /// <summary>0 while none is known.</summary>
    int LeaderNode { get; }

    /// <summary>How far the state of this node is. Equal numbers mean equal states, on whatever node.</summary>
    ulong Applied { get; }

    /// <summary>All that was on this node's disk when it started is applied, or was never decided.</summary>
    bool HasRecovered { get; }

    /// <summary>The state is at least as new as all that this node had seen before it was started.</summary>
    bool IsCurrent { get; }

    /// <summary>Who decides, and who only hears of it.</summary>
    MetaMembers Members { get; }

    int VotersMax { get; }

    /// <summary>Takes part, from when the node's loops run and it talks to others until this is disposed.</summary>
    void Start()
    {
    }

    /// <summary>For the leader. <paramref name="done"/> is called on the loop, exactly once.</summary>
    void Propose(MetaCommand command, Action<MetaResult> done);

    /// <summary>Before this node talks to anyone: applies what its disk knows to be decided.</summary>
    void ApplyRecovered();

    /// <summary>Commands, as <see cref="MetaEnvelope"/>, that this node's disk has and its state has not yet. Some may
    /// never be decided.</summary>
    IEnumerable<ReadOnlyMemory<byte>> ReadPending();

    /// <summary>Of those nodes, as the leader knows it, the one that has heard most; 0 when none of them keeps up.
    /// </summary>
    int FindFurthest(IReadOnlySet<int> nodes);

    /// <summary>For the leader. What is not done by the next look is asked for again.</summary>
    void Change(MetaMemberChange change);

    /// <summary>Erases the commands up to a position wherever this node keeps them outside of group 0. <paramref
    /// name="done"/> is called on the loop, with false if some remain and the call has to be repeated.</summary>
    void Purge(ulong position, Action<bool> done) => done(true);

    /// <summary>For the leader: lets that node lead.</summary>
    void HandOver(int node);
}

/// <summary>Nodes by number. <paramref name="Listeners"/> hear everything and have no vote. While
/// <paramref name="IsChanging"/> no other change can be made.</summary>
public sealed record MetaMembers(IReadOnlyList<int> Voters, IReadOnlyList<int> Listeners, bool IsChanging);

/// <summary>Nodes that are to leave, to vote and to listen from now on; 0 = none. A voter that is named as
/// a listener loses its vote.</summary>
public readonly record struct MetaMemberChange(int Remove, int AddVoter, int AddListener);
