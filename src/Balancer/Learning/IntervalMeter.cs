namespace ShardStore.Balancer.Learning;

/// <summary>Collects the feedback of one interval. The seconds of nodes that take part in a move are kept apart from
/// the others, so that the effect of load and the effect of moves can be learned separately.</summary>
/// <param name="countedUntilMs">Moves that ended up to this time belong to earlier intervals.</param>
internal sealed class IntervalMeter(long countedUntilMs)
{
    /// <summary>How long a move can affect its nodes after it has ended, unless the policy says that nodes settle
    /// sooner.</summary>
    private const double AftermathSeconds = 10;

    private double _degradedSeconds;
    private double _slowSeconds;
    private double _ops;
    private double _writes;

    /// <summary>The end of the latest move that was counted. Moves are reported with a delay, so the clock cannot tell
    /// which of them are new.</summary>
    public long CountedUntilMs { get; private set; } = countedUntilMs;

    public double Seconds { get; private set; }

    public LoadHistogram Undisturbed { get; } = new();

    /// <summary>Only the busiest node of each moment.</summary>
    public LoadHistogram Busiest { get; } = new();

    public MoveTally Transfers { get; } = new();

    public MoveTally Copies { get; } = new();

    /// <summary>Null if there were no requests.</summary>
    public double? WriteShare => _ops > 0 ? _writes / _ops : null;

    /// <summary>The measured cost, which is the negative of the agent's reward.</summary>
    public ObjectiveParts Cost => new(_degradedSeconds, _slowSeconds, Transfers.Points + Copies.Points);

    public void Add(ClusterSnapshot seen, IReadOnlyList<NodeOutcome> outcomes, long nowMs, double seconds)
    {
        Seconds += seconds;
        CountMoves(seen);
        var serving = outcomes.Where(outcome => outcome.OpsPerSecond > 0).ToList();
        if (serving.Count == 0)
            return;
        var aftermath = Math.Min(AftermathSeconds, seen.Policy.Limits.SettleSeconds);
        var disturbed = Disturbed(seen, nowMs - (long)(1000 * (seconds + aftermath)));
        var ops = serving.Sum(outcome => outcome.OpsPerSecond);
        foreach (var outcome in serving)
        {
            (disturbed.GetValueOrDefault(outcome.Node)?.Seconds ?? Undisturbed).Add(outcome, seconds);
            _degradedSeconds += seconds * outcome.DegradedShare;
            _slowSeconds += seconds * outcome.SlowShare * outcome.OpsPerSecond / ops;
            _writes += seconds * outcome.WritesPerSecond;
        }
        _ops += seconds * ops;
        Busiest.Add(serving.MaxBy(outcome => outcome.Cpu), seconds);
    }

    private void CountMoves(ClusterSnapshot seen)
    {
        var sinceMs = CountedUntilMs;
        foreach (var move in seen.RecentMoves.Where(move => move.EndedMs > sinceMs))
        {
            var points = move.Kind.CopiesData()
                ? ActionWorth.PointsOfCopy(seen.Shards.FirstOrDefault(shard => shard.Id == move.Shard)?.SizeBytes ?? 0)
                : ObjectiveParts.PointsPerTransfer;
            TallyOf(move.Kind).Add(points, isForLoad: move.Cause?.IsForLoad() == true);
            CountedUntilMs = Math.Max(CountedUntilMs, move.EndedMs);
        }
    }

    /// <summary>A node that takes part in both kinds of move counts for the copy.</summary>
    private Dictionary<NodeId, MoveTally> Disturbed(ClusterSnapshot seen, long sinceMs)
    {
        var moves = seen.InFlight.Select(move => (move.From, move.To, move.Kind)).Concat(
            seen.RecentMoves.Where(move => move.EndedMs > sinceMs).Select(move => (move.From, move.To, move.Kind)));
        var disturbed = new Dictionary<NodeId, MoveTally>();
        foreach (var (from, to, kind) in moves.OrderBy(move => move.Kind.CopiesData()))
            disturbed[from] = disturbed[to] = TallyOf(kind);
        return disturbed;
    }

    private MoveTally TallyOf(MoveKind kind) => kind.CopiesData() ? Copies : Transfers;
}

/// <summary>The moves of one kind that ended in an interval, and the node-seconds that such moves disturbed.</summary>
internal sealed class MoveTally
{
    private double _pointsForLoad;

    public LoadHistogram Seconds { get; } = new();

    public int Moves { get; private set; }

    /// <summary>What the untuned planner charges for the moves.</summary>
    public double Points { get; private set; }

    /// <summary>The share that relieved load. The agent has no influence on repairs, drains and manual moves.</summary>
    public double ShareForLoad => Points > 0 ? _pointsForLoad / Points : 0;

    public void Add(double points, bool isForLoad)
    {
        Moves++;
        Points += points;
        _pointsForLoad += isForLoad ? points : 0;
    }
}
