namespace ShardStore.Balancer;

/// <summary>The moves that have ended, asked by shard: is it still resting, would this undo the last one? Failed moves
/// count too, or a move that cannot succeed would be tried for ever. Moves that maintain the placement start no
/// cool-down, so they never stand in the way of relieving a node; after a failure they back off instead. Only a move
/// for distance also waits for the previous one of its kind.</summary>
internal sealed class MoveHistory
{
    /// <summary>The wait after a failure doubles with each further one, between these bounds.</summary>
    private const double RetrySecondsMin = 2;
    private const double RetrySecondsMax = 60;

    private readonly Dictionary<int, List<FinishedMove>> _byShard = [];
    private readonly Dictionary<int, List<FinishedMove>> _forDistance = [];
    private readonly Dictionary<int, (int Count, long LastMs)> _failures = [];
    private readonly HashSet<int> _failedTargets = [];
    private readonly long[] _lastLeftMs;
    private readonly MoveLimits _limits;
    private readonly double _leaderCooldownSeconds;
    private readonly long _nowMs;

    public MoveHistory(ClusterSnapshot snapshot, PlanState state, long nowMs)
    {
        (_limits, _nowMs) = (snapshot.Policy.Limits, nowMs);
        _leaderCooldownSeconds = snapshot.Policy.Tuning.LeaderCooldownSeconds(_limits);
        _lastLeftMs = new long[state.Nodes.Length];
        Array.Fill(_lastLeftMs, long.MinValue);
        var goesBySamples = snapshot.Policy.Mode == BalancerMode.Reactive;
        foreach (var move in snapshot.RecentMoves)
        {
            // What is known second by second under each second's placement does not show what has left since.
            if (state.TryNode(move.From, out var from)
                && (goesBySamples || state.Nodes[from].LatelyUnexplainedCores is null))
            {
                _lastLeftMs[from] = Math.Max(_lastLeftMs[from], move.EndedMs);
            }
            if (!state.TryShard(move.Shard, out var shard))
                continue;
            if (!move.Succeeded && move.Cause?.IsForLoad() == false)
                NoteFailure(move, shard, state);
            var isForDistance = move is { Cause: MoveCause.Distance, Succeeded: true };
            if (move.Cause?.IsForPlacement() == true && !isForDistance)
                continue;
            var moves = isForDistance ? _forDistance : _byShard;
            if (!moves.TryGetValue(shard, out var list))
                moves[shard] = list = [];
            list.Add(move);
        }
    }

    /// <summary>Whether the shard has moved at all.</summary>
    public bool Knows(int shard) => _byShard.ContainsKey(shard);

    /// <param name="shard">The shard that is to move.</param>
    /// <param name="newLeader">For a leader transfer. It need not wait for the move that brought a follower there in
    /// order to relieve a node.</param>
    public bool IsCoolingDown(int shard, NodeId newLeader = default) => IsCoolingDown(_byShard, shard, newLeader);

    public bool WouldReverse(int shard, NodeId from, NodeId to) => WouldReverse(_byShard, shard, from, to);

    /// <summary>What a transfer for distance, or to a preferred zone, still has to wait for.</summary>
    public RejectionReason Wait(int shard, NodeId from, NodeId to, MoveCause cause)
    {
        var isForDistance = cause == MoveCause.Distance;
        return IsCoolingDown(shard) || (isForDistance && IsCoolingDown(_forDistance, shard))
            ? RejectionReason.CoolingDown
            : WouldReverse(shard, from, to) || (isForDistance && WouldReverse(_forDistance, shard, from, to))
                ? RejectionReason.WouldReverse
                : RejectionReason.None;
    }

    /// <summary>Whether the node's measured load may still hold what has just left it.</summary>
    public bool IsSettling(int node) => IsWithin(_lastLeftMs[node], _limits.SettleSeconds);

    /// <summary>Whether a drain or a placement move of the shard failed too recently to try again.</summary>
    public bool IsBackingOff(int shard) => _failures.TryGetValue(shard, out var failed)
        && IsWithin(failed.LastMs, Math.Min(RetrySecondsMax, Math.ScaleB(RetrySecondsMin, failed.Count - 1)));

    /// <summary>Whether one failed, or was cancelled, within the cool-down of a replica move.</summary>
    public bool HasFailed(int shard) =>
        _failures.TryGetValue(shard, out var failed) && IsWithin(failed.LastMs, _limits.CooldownSeconds);

    /// <summary>Whether such a move to the node has just failed, so that the next one probably would too.</summary>
    public bool HasJustFailed(int target) => _failedTargets.Contains(target);

    private bool IsCoolingDown(Dictionary<int, List<FinishedMove>> history, int shard, NodeId newLeader = default)
    {
        if (!history.TryGetValue(shard, out var moves))
            return false;
        foreach (var move in moves)
        {
            var hasPrepared = move is { Kind: MoveKind.ReplicaMove, Succeeded: true } && move.To == newLeader
                && move.Cause?.IsForLoad() == true;
            if (!hasPrepared && IsWithin(move.EndedMs, Cooldown(move)))
                return true;
        }
        return false;
    }

    private bool WouldReverse(Dictionary<int, List<FinishedMove>> history, int shard, NodeId from, NodeId to)
    {
        if (!history.TryGetValue(shard, out var moves))
            return false;
        foreach (var move in moves)
        {
            var restSeconds = Math.Max(_limits.CooldownSeconds, Cooldown(move) * _limits.ReversalCooldowns);
            if (move.From == to && move.To == from && IsWithin(move.EndedMs, restSeconds))
                return true;
        }
        return false;
    }

    private void NoteFailure(FinishedMove move, int shard, PlanState state)
    {
        if (!IsWithin(move.EndedMs, Math.Max(_limits.CooldownSeconds, 2 * RetrySecondsMax)))
            return;
        var (count, lastMs) = _failures.GetValueOrDefault(shard, (0, long.MinValue));
        _failures[shard] = (count + 1, Math.Max(lastMs, move.EndedMs));
        if (IsWithin(move.EndedMs, RetrySecondsMin) && state.TryNode(move.To, out var target))
            _failedTargets.Add(target);
    }

    private double Cooldown(FinishedMove move) =>
        move.Kind == MoveKind.LeaderTransfer ? _leaderCooldownSeconds : _limits.CooldownSeconds;

    private bool IsWithin(long endedMs, double seconds) =>
        endedMs != long.MinValue && _nowMs - endedMs < seconds * 1000;
}
