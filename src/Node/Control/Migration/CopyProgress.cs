using ShardStore.Node.Coordination.Questions;

namespace ShardStore.Node.Control.Migration;

/// <summary>The furthest that a migration's copy has come. Repeated work is no progress, so a copy that keeps starting
/// again is given up like one that stands still.</summary>
internal sealed class CopyProgress
{
    private (long Bytes, ulong Lag) _best = (0, ulong.MaxValue);

    /// <summary>Whether the copy is further than ever before.</summary>
    public bool Advances(ShardStatus status, PeerStatus peer)
    {
        var before = _best;
        _best.Bytes = Math.Max(_best.Bytes, peer.CatchUp?.Progress ?? status.SnapshotBytes);
        if (peer is { Replicating: true, Match: > 0 })
            _best.Lag = Math.Min(_best.Lag, status.Last - peer.Match);
        return _best != before;
    }
}
