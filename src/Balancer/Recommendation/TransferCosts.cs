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

    /// <summary>The share of its rate that a repair must have left after the writes, or else it slows them.</summary>
    private const double RepairGainMin = 0.2;

    public static TransferCost Of(Round round, MoveCandidate move) => Of(round, move, waitsForCpu: true);

    /// <summary>The same if both nodes had all the CPU that the copy can use.</summary>
    public static TransferCost OnIdleNodes(Round round, MoveCandidate move) => Of(round, move, waitsForCpu: false);

    private static TransferCost Of(Round round, MoveCandidate move, bool waitsForCpu)
    {
        var (zones, traits, hasTarget) = (round.State.Zones, round.State.Traits, move.To != PlanState.NoNode);
        var (from, to) = (traits.Zone(Sender(round.State, move)), hasTarget ? traits.Zone(move.To) : 0);
        var isLinked = hasTarget && zones.IsMeasured(from, to);
        var latencySeconds = isLinked ? zones.RoundTripSeconds(from, to) * RoundTrips : 0;
        var limit = round.Policy.Limits.BytesPerSecondMax;
        if (move.Kind == MoveKind.LeaderTransfer)
            return new TransferCost(0, limit, LeaderTransferSeconds + latencySeconds, isLinked);
        if (move.Kind == MoveKind.RemoveReplica)
            return new TransferCost(0, limit, LeaderTransferSeconds + (2 * latencySeconds), isLinked);

        var isMeasured = isLinked && zones.BytesPerSecond(from, to) > 0;
        var link = isMeasured ? Math.Min(limit, zones.BytesPerSecond(from, to)) : limit;
        // Compression can take a copy beyond the policy's limit, but recent moves may have used a faster link.
        var reached = round.Snapshot.CopyBytesPerSecond;
        var rate = link < limit ? Math.Min(link, reached ?? link) : reached ?? link;
        var writeRate = WriteRate(round.State.Shards[move.Shard]);
        var isRepair = move.Kind == MoveKind.AddReplica || traits.State(move.From) == NodeState.Down;
        // Without a target, the sender is not known either.
        if (waitsForCpu && hasTarget && !isRepair)
        {
            var cores = Math.Min(SpareCores(round.State, Sender(round.State, move)), SpareCores(round.State, move.To));
            rate = Math.Min(rate, cores / SpareCpu.MoveCpuSecondsPerByte);
        }
        // A copy that has yielded to clients speeds up for a busier shard, and a repair slows the writers down.
        var gain = Math.Max(rate, Math.Min(link, 2 * writeRate)) - writeRate;
        gain = isRepair && gain < RepairGainMin * rate ? rate / 2 : gain;
        var wireBytes = WireBytes(round, move);
        var seconds = gain > 0 ? wireBytes / gain : double.PositiveInfinity;
        return new TransferCost(wireBytes, rate, seconds + StagesSeconds + latencySeconds, isMeasured || reached > 0);
    }

    /// <summary>The traffic charges for the move's copy, in the currency of the policy's prices.</summary>
    public static double PriceOf(Round round, MoveCandidate move) =>
        !move.Kind.CopiesData() || move.To == PlanState.NoNode ? 0 : WireBytes(round, move)
            * round.State.Zones.PricePerByte(
                round.State.Traits.Zone(Sender(round.State, move)), round.State.Traits.Zone(move.To));

    /// <summary>The leader sends a copy, unless a live voter is in the target's zone or region and it is not.</summary>
    public static int Sender(PlanState state, MoveCandidate move)
    {
        var (zones, traits, sender) = (state.Zones, state.Traits, state.Leader(move.Shard));
        if (!move.Kind.CopiesData() || move.To == PlanState.NoNode || sender == PlanState.NoNode)
            return move.From;
        var (leader, target) = (sender, traits.Zone(move.To));
        foreach (var (node, isVoter) in state.Replicas(move.Shard))
        {
            if (isVoter && traits.State(node) != NodeState.Down && Rank(node).CompareTo(Rank(sender)) < 0)
                sender = node;
        }
        return sender;

        (int, bool, int) Rank(int node) => (zones.Separation(traits.Zone(node), target), node != leader, node);
    }

    private static double SpareCores(PlanState state, int node) =>
        SpareCpu.Cores(state.Cpu.Capacity(node), state.Cpu.Median(node, 0));

    private static double WriteRate(ShardLoad shard) => shard.WrittenBytesPerSecond > 0 ? shard.WrittenBytesPerSecond
        : shard.Demand is { OpsPerSecond: > 0 } demand
            ? demand.BytesPerSecond * demand.WritesPerSecond / demand.OpsPerSecond
            : 0;

    private static double WireBytes(Round round, MoveCandidate move) =>
        round.State.Shards[move.Shard].SizeBytes * Math.Clamp(round.Snapshot.WireRatio, 0.01, 2);
}
