using ShardStore.Balancer.Learning;

namespace ShardStore.Balancer;

/// <summary>What the planner's moves could achieve for a set of shards. A split alone takes no load off any node, so
/// its value is the difference between two trials: one with the whole shard and one with its pieces.</summary>
internal sealed class PlanTrial
{
    /// <summary>Moves are made over several decisions, so a trial allows more of them than one decision does.</summary>
    private const int LimitFactor = 3;

    private readonly double _effort;

    public PlanTrial(Round actual, IEnumerable<ShardLoad> shards)
    {
        var (policy, limits) = (actual.Policy, actual.Policy.Limits);
        // A cooldown passes by itself, so it is no reason to split.
        var relaxed = limits with
        {
            CooldownSeconds = 0,
            LeaderCooldownSeconds = 0,
            LeaderTransfersMax = LimitFactor * limits.LeaderTransfersMax,
            ReplicaMovesMax = LimitFactor * limits.ReplicaMovesMax,
            ReplicaMovesPerNodeMax = LimitFactor * limits.ReplicaMovesPerNodeMax,
        };
        Round = actual.With(actual.Snapshot with
        {
            Shards = [.. shards],
            Kept = [],
            MaintainsPlacement = false,
            Policy = policy with { Execution = ExecutionMode.Automatic, Limits = relaxed },
        });
        Recommender = new Recommender(Round) { IsTrial = true };
        Recommender.Plan();
        _effort = Recommender.Moves.Sum(move => move.Kind == MoveKind.LeaderTransfer
            ? ObjectiveParts.PointsPerTransfer
            : ObjectiveParts.EffortOf(Round.State.Shards[move.Shard].SizeBytes, 0, 0));
    }

    /// <summary>The round with all its moves counted as done.</summary>
    public Round Round { get; }

    public Recommender Recommender { get; }

    /// <summary>The harm that is left on all nodes, plus the effort of the moves.</summary>
    /// <param name="seconds">How long each span counts.</param>
    public double Points(double[] seconds) =>
        Enumerable.Range(0, Round.State.Nodes.Length).Sum(node => PointsOf(node, seconds))
        + (Round.Worth.EffortWeight * _effort);

    public double PointsOf(int node, double[] seconds)
    {
        var rates = Round.Harm.Of(node);
        var sum = 0.0;
        for (var span = 1; span < rates.Length; span++)
            sum += rates[span] * seconds[span];
        return sum;
    }
}
