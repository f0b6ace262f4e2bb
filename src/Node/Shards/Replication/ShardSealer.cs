using System.Collections.Immutable;
using ShardStore.Engine;
using ShardStore.Raft;

namespace ShardStore.Node.Shards.Replication;

/// <summary>Proposes a shard's seal on its leader. Requests are held until it is applied, and then go to the
/// successors. Owned by the loop.</summary>
internal sealed class ShardSealer(ReplicaGroup group) : IProposal
{
    private bool _isProposed;

    /// <summary>Ends the shard's transactions, whose steps do not follow a split. It returns true once they have ended.
    /// </summary>
    public Func<bool> TryDrain { private get; set; } = () => true;

    public bool IsSealing => _isProposed && group.Raft.Role == RaftRole.Leader;

    /// <summary>Does nothing until this node's copies have caught up, so the caller must repeat its request.</summary>
    public void Seal(ImmutableArray<ShardRange> successors) => group.Applier.WhenFree(() =>
    {
        if (IsSealing || group.Stopped || !group.IsServing || !group.IsReadyLeader || group.Raft.IsTransferring
            || group.CopyOut?.IsCaughtUp(successors.Length) != true || !TryDrain())
            return;
        group.CopyOut.NoteSeal();
        _isProposed = group.Propose(ShardLifecycle.EncodeSeal(successors), this, out _) == ProposeResult.Ok;
    });

    public void OnOver() => _isProposed = false;

    public void OnLost() => _isProposed = false;

    public void OnAbandoned() => _isProposed = false;
}
