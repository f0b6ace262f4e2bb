namespace ShardStore.Balancer;

/// <summary>What the move costs on the wire. <paramref name="Seconds"/> is infinite where the shard is written faster
/// than the link can follow.</summary>
public readonly record struct TransferCost(double WireBytes, double BytesPerSecond, double Seconds, bool IsMeasured);

/// <summary>Bytes, measured bandwidth and latency → seconds. While a shard is sent it goes on being written, and the
/// log of that must be sent too: with wire size S, rate B and writes at W the last byte leaves after S ÷ (B − W).
/// </summary>
internal static class TransferCosts
{
    /// <summary>Stages that cost round trips and waiting whatever the size: joining, shifting reads, switching over.
    /// Unit: seconds.</summary>
    private const double StagesSeconds = 5;

    private const double LeaderTransferSeconds = 0.5;

    /// <summary>Round trips of a move's stages one after another, at most.</summary>
    private const double RoundTrips = 40;

    public static TransferCost Of(Round round, MoveCandidate move)
    {
        var (zones, traits, hasTarget) = (round.State.Zones, round.State.Traits, move.To != PlanState.NoNode);
        var (from, to) = (SourceZone(round.State, move), hasTarget ? traits.Zone(move.To) : 0);
        var isLinked = hasTarget && zones.IsMeasured(from, to);
        var latencySeconds = isLinked ? zones.RoundTripSeconds(from, to) * RoundTrips : 0;
        var limit = round.Policy.Limits.BytesPerSecondMax;
        if (move.Kind == MoveKind.LeaderTransfer)
            return new TransferCost(0, limit, LeaderTransferSeconds + latencySeconds, isLinked);
        if (move.Kind == MoveKind.RemoveReplica)
            return new TransferCost(0, limit, LeaderTransferSeconds + (2 * latencySeconds), isLinked);

        var isMeasured = isLinked && zones.BytesPerSecond(from, to) > 0;
        var rate = isMeasured ? Math.Min(limit, zones.BytesPerSecond(from, to)) : limit;
        var shard = round.State.Shards[move.Shard];
        var wireBytes = WireBytes(round, move);
        var writeRate = shard.Demand.OpsPerSecond > 0
            ? shard.Demand.BytesPerSecond * shard.Demand.WritesPerSecond / shard.Demand.OpsPerSecond
            : 0;
        var seconds = writeRate < rate ? wireBytes / (rate - writeRate) : double.PositiveInfinity;
        return new TransferCost(wireBytes, rate, seconds + StagesSeconds + latencySeconds, isMeasured);
    }

    /// <summary>The traffic charges for the move's copy, in the currency of the policy's prices.</summary>
    public static double PriceOf(Round round, MoveCandidate move) =>
        !move.Kind.CopiesData() || move.To == PlanState.NoNode ? 0 : WireBytes(round, move)
            * round.State.Zones.PricePerByte(SourceZone(round.State, move), round.State.Traits.Zone(move.To));

    private static double WireBytes(Round round, MoveCandidate move) =>
        round.State.Shards[move.Shard].SizeBytes * Math.Clamp(round.Snapshot.WireRatio, 0.01, 2);

    /// <summary>The leader sends a copy, unless a live voter is in the target's zone or region and it is not.</summary>
    private static int SourceZone(PlanState state, MoveCandidate move)
    {
        var (zones, traits, leader) = (state.Zones, state.Traits, state.Leader(move.Shard));
        if (!move.Kind.CopiesData() || move.To == PlanState.NoNode || leader == PlanState.NoNode)
            return traits.Zone(move.From);
        var (source, target) = (traits.Zone(leader), traits.Zone(move.To));
        foreach (var (node, isVoter) in state.Replicas(move.Shard))
        {
            if (isVoter && traits.State(node) != NodeState.Down
                && zones.Separation(traits.Zone(node), target) < zones.Separation(source, target))
            {
                source = traits.Zone(node);
            }
        }
        return source;
    }
}
