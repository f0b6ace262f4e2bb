using ShardStore.Engine;

namespace ShardStore.Node.Coordination.Forwarding;

/// <summary>Issues the <see cref="WriteTicket"/>s of one loop. All batches that start in the same turn share a round,
/// so that a shard stores one record for all of them. Lanes are reused, which bounds the number of records.</summary>
internal sealed class WriteLanes(ulong firstLane)
{
    /// <summary>A round's record is searched linearly when a write is repeated.</summary>
    private const int RoundWritesTarget = 1024;

    private readonly Stack<WriteLane> _free = new();
    private WriteLane? _current;
    private ulong _nextLane = firstLane;

    public WriteLane Join()
    {
        if (_current is not { Issued: < RoundWritesTarget })
        {
            _current = _free.TryPop(out var free) ? free : new WriteLane(_nextLane++);
            _current.StartRound();
        }
        _current.Batches++;
        return _current;
    }

    public void Leave(WriteLane lane)
    {
        if (--lane.Batches > 0)
            return;
        if (_current == lane)
            _current = null;
        _free.Push(lane);
    }

    public void EndTurn() => _current = null;
}

internal sealed class WriteLane(ulong id)
{
    private long _round;

    /// <summary>The batches that may still send writes of the current round.</summary>
    public int Batches { get; set; }

    public int Issued { get; private set; }

    public void StartRound() => (_round, Issued) = (_round + 1, 0);

    public WriteTicket Issue() => new(id, _round, ++Issued, After: 0);
}
