using System.Collections.Immutable;
using ShardStore.Engine;
using ShardStore.Raft;

namespace ShardStore.Node.Replication;

/// <summary>Proposes a shard's seal on its leader. New requests are held from the start, and the seal follows those
/// that were accepted before, so none of them is overtaken on its way to the successors. Owned by the loop.</summary>
internal sealed class ShardSealer(ReplicaHost host, ReplicaGroup group) : IProposal
{
    private byte[]? _entry;
    private long _untilMicros;
    private bool _isProposed;

    public bool IsSealing => (_entry is not null || _isProposed) && group.Raft.Role == RaftRole.Leader;

    /// <summary>Does nothing until this node's copies have caught up, so the caller must repeat its request.</summary>
    public void Begin(ImmutableArray<ShardRange> successors)
    {
        if (IsSealing || !group.IsServing || !group.IsReadyLeader || group.Raft.IsTransferring
            || group.CopyOut?.IsCaughtUp(successors.Length) != true)
            return;
        group.CopyOut.NoteSeal();
        _entry = ShardLifecycle.EncodeSeal(successors);
        _untilMicros = host.NowMicros + (host.Options.HoldMsMax * 1000L / 4);
    }

    /// <param name="anyWaits">Some accepted request has not been answered or proposed yet.</param>
    public void Continue(bool anyWaits)
    {
        if (_entry is not { } entry || (anyWaits && host.NowMicros < _untilMicros))
            return;
        _entry = null;
        // A request that has outlasted its time may date from an earlier term, when the copies had caught up.
        _isProposed = host.NowMicros < _untilMicros && !group.Stopped
            && group.Propose(entry, this, out _) == ProposeResult.Ok;
    }

    public void OnOver() => _isProposed = false;

    public void OnLost() => _isProposed = false;

    public void OnAbandoned() => _isProposed = false;
}
