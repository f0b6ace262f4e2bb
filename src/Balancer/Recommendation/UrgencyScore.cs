using ShardStore.Balancer.Learning;

namespace ShardStore.Balancer;

/// <summary>In which order people see rows; it decides nothing. Points that add up: risk (probability × damage), the
/// same growing as the slack runs out, less what the transfer costs and what clients feel.</summary>
internal static class UrgencyScore
{
    private const double RiskPointsMax = 60;
    private const double SlackPointsMax = 40;
    private const double TransferPointsMax = 15;
    private const double ClientPointsMax = 15;
    private const double DrainPoints = 40;

    /// <summary>A leader transfer holds requests for a moment; it does not load the nodes for minutes.</summary>
    private const double LeaderTransferFactor = 0.2;

    public static Urgency Of(Round round, Recommendation row, MoveCandidate slower, TransferCost cost)
    {
        var (overload, latency, effort) = ObjectiveParts.WeightsOf(round.Policy.Weights);
        var horizonMs = round.Policy.Triggers.HorizonMinutes * 60_000;
        round.State.TryNode(row.From, out var source);
        var (isForLoad, isCopy) = (row.Cause.IsForLoad(), slower.Kind.CopiesData());
        // Up to just over the threshold half the damage, a full node all of it.
        var depth = (row.Gain.PeakBefore - row.Expected.Threshold) / Math.Max(0.05, 1 - row.Expected.Threshold);
        var (chance, damage) =
            isForLoad ? (row.Gain.ProbabilityBefore, 0.5 + (0.5 * Math.Clamp(depth, 0, 1))) : (0, 0);
        damage = Math.Min(1, damage * round.Harm.Importance.After(NodeChange.None(source)));
        var pressure = 1 - Math.Clamp(((row.DeadlineMs ?? row.ExecuteAtMs) - round.NowMs) / horizonMs, 0, 1);
        var cpu = round.State.Cpu;
        var felt = Math.Min(1, cpu.Amount(slower.Shard, ReplicaRole.Leader, 0) / cpu.Capacity(slower.From))
            * Math.Min(1, row.Impact.RelativeTraffic);
        felt = Math.Min(1, felt * round.State.Shards[slower.Shard].Tenants.Importance);
        var terms = new Urgency
        {
            OverloadProbability = chance,
            Damage = damage,
            DrainPoints = row.Cause.IsOrder() ? DrainPoints : 0,
            PlacementPoints = PlacementPoints(row, round.State.Rules.Voters(slower.Shard)),
            RiskPoints = RiskPointsMax * overload * chance * damage,
            SlackPoints = SlackPointsMax * overload * chance * damage * pressure,
            TransferPoints = isCopy ? -TransferPointsMax * effort * Math.Min(1, 1000 * cost.Seconds / horizonMs) : 0,
            ClientPoints = -ClientPointsMax * latency * felt * (isCopy ? 1 : LeaderTransferFactor),
        };
        var sum = terms.DrainPoints + terms.PlacementPoints + terms.RiskPoints + terms.SlackPoints
            + terms.TransferPoints + terms.ClientPoints;
        return terms with { Score = Math.Clamp(sum, 0, 100) };
    }

    private static double PlacementPoints(Recommendation row, VoterCount voters) => row.Cause switch
    {
        MoveCause.Repair => voters.Live <= (voters.All / 2) + 1 ? 90 : 75,
        MoveCause.ReplicaCount => row.Kind == MoveKind.AddReplica ? 70 : 30,
        MoveCause.SlowDisk => 60,
        MoveCause.ZoneSpread => 55,
        MoveCause.PreferredZone => 35,
        MoveCause.Distance => 30,
        MoveCause.NearClients or MoveCause.UsedTogether => 25,
        MoveCause.EvenLeaders => 20,
        MoveCause.EvenReplicas => 15,
        MoveCause.EvenBytes => 10,
        _ => 0,
    };
}
