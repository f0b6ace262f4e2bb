using ShardStore.Engine;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;
using ShardStore.Raft;

namespace ShardStore.Node.Shards.Serving;

/// <summary>
/// Proposes the parts of a large entry a few at a time, so that a small write of the same shard waits only for those
/// few. The request has no effect before its last part, so until then it is repeated after any failure. Owned by the
/// loop.
/// </summary>
internal sealed class InterleavedWrite(
    ShardRequests requests, ShardProposals proposals, ClientBatch batch, Term term, ReadOnlyMemory<byte>[] parts)
    : IProposal
{
    private const int WindowPartsMin = 4;

    /// <summary>Limits what the large write itself loses on a slow network.</summary>
    private const int RoundTripsMax = 16;

    private readonly ReplicaGroup _group = requests.Group;
    private int _proposed;
    private int _applied;
    private bool _isCanceled;
    private bool _isOver;

    private bool IsLeader => !_group.Stopped && _group.Raft.Role == RaftRole.Leader && _group.Raft.Term == term;

    /// <summary>
    /// A script or a transaction across shards cannot overtake this write, and holds up others while it waits.
    /// </summary>
    private bool IsUrgent => requests.WaitingFor(WaitReason.Script).Count > 0
        || requests.WaitingFor(WaitReason.LargeWrite).Any(static queue => queue.Next?.Spec is TransactionStep);

    /// <summary>
    /// Returns the index of the last part, 0 if the write was canceled, or null if it has to be called again.
    /// </summary>
    public LogIndex? Continue()
    {
        if (!_isCanceled && TryFillWindow())
        {
            if (_proposed < parts.Length - 1)
                return null;
            // From here on, the outcome is reported to the batch itself.
            _isOver = true;
            if (proposals.Propose(batch, term, parts[^1]) is var index && index != default)
                return index;
        }
        Cancel();
        // The replicas cannot take a checkpoint while they wait for the remaining parts.
        return _proposed == 0 || !IsLeader || TryPropose(EntryParts.Cancellation) ? default(LogIndex) : null;
    }

    public void OnOver()
    {
        _applied++;
        requests.Activate();
    }

    public void OnLost() => Cancel();

    public void OnAbandoned() => Cancel();

    private bool TryFillWindow()
    {
        if (!IsLeader || !_group.AcceptsWrites)
            return false;
        var window = IsUrgent ? parts.Length : Math.Max(WindowPartsMin, parts.Length / RoundTripsMax);
        var end = Math.Min(parts.Length - 1, _applied + window);
        while (_proposed < end && TryPropose(parts[_proposed]))
            _proposed++;
        return _proposed >= end;
    }

    private bool TryPropose(ReadOnlyMemory<byte> part) => _group.Propose(part, this, out _) == ProposeResult.Ok;

    private void Cancel()
    {
        _isCanceled = true;
        if (_isOver)
            return;
        _isOver = true;
        batch.OnLost();
        requests.Activate();
    }
}
