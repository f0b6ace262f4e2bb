using System.Collections.Immutable;

namespace ShardStore.Balancer.Simulation;

/// <summary>Carries out the splits and merges of one lane, one at a time, and divides the demand of the original shards
/// among their pieces. New shards get the next ids, and retired shards keep their index without any load.</summary>
internal sealed class SimulatedResharding(ClusterDesign design, SimulatedPlacement placement, BalancingPolicy policy)
{
    private const double DayMs = 86_400_000;

    private readonly List<SimulatedSlots> _slots =
        [.. Enumerable.Range(0, design.Shards.Length).Select(root => SimulatedSlots.Draw(design, root))];

    private readonly double[] _peakOps = new double[design.Shards.Length];
    private Running? _running;
    private (int Splits, int Merges, int ShardsAdded, double BytesCopied) _done;

    /// <summary>The tick with the demand of every shard that the lane has had.</summary>
    public TickDemand Divide(TickDemand demand)
    {
        for (var root = 0; root < _peakOps.Length; root++)
            _peakOps[root] = Math.Max(_peakOps[root], demand.OpsBefore[root]);
        return demand with
        {
            Ops = Divide(demand.Ops),
            OpsBefore = Divide(demand.OpsBefore),
        };
    }

    /// <summary>A piece inherits the forecast of its root by its share.</summary>
    public ImmutableArray<QuantileForecast>? Divide(ImmutableArray<QuantileForecast>? forecasts) =>
        forecasts is not { } roots ? null : roots.AddRange(_slots.Skip(roots.Length)
            .Select(slots => ShardPieces.Scale(roots[slots.Root], slots.Share)));

    /// <summary>The original shard that a shard is a piece of, and its share of that shard's data.</summary>
    public (int Root, double BytesShare) OriginOf(int shard) =>
        (_slots[shard].Root, (double)_slots[shard].Layout.Slots / design.SlotsPerShard);

    /// <summary>Adds what the planner needs to know about slots.</summary>
    public ClusterSnapshot Describe(ClusterSnapshot snapshot, long nowMs) => snapshot with
    {
        Resharding = _running?.Proposal.Shards ?? [],
        Shards = ImmutableArray.CreateRange(snapshot.Shards, shard =>
        {
            var slots = _slots[shard.Id.Value - 1];
            return shard with
            {
                Layout = slots.Layout with
                {
                    AgeSeasons = (nowMs - slots.BornMs) / DayMs,
                    AgeSeconds = (nowMs - slots.BornMs) / 1000.0,
                    PeakOpsPerSecond = slots.Share * _peakOps[slots.Root],
                },
            };
        }),
    };

    public void Start(ReshardProposal proposal, long nowMs)
    {
        var (first, last) = (proposal.Shards[0].Value - 1, proposal.Shards[^1].Value - 1);
        var replicas = placement.Replicas(first);
        double bytes = proposal.Shards.Sum(id => placement.Traits(id.Value - 1).SizeBytes);
        // A merge first moves the second shard to the first one's nodes.
        double moved = placement.Traits(last).SizeBytes * replicas.Except(placement.Replicas(last)).Count();
        var copyMs = nowMs + (1000 * moved / Math.Min(policy.Limits.BytesPerSecondMax, design.LinkBytesPerSecond));
        _running = new Running(proposal, copyMs, copyMs + (1000 * ReshardCosts.CopySeconds(bytes)));
        _done.BytesCopied += moved + (bytes * replicas.Length);
    }

    /// <summary>Adds the mean cores that the copy takes of each node during a tick.</summary>
    public void AddCores(double[] cores, long fromMs, double seconds)
    {
        if (_running is not { } running)
            return;
        var busyMs = Math.Min(running.CopiedMs, fromMs + (1000 * seconds)) - Math.Max(running.CopyMs, fromMs);
        var busy = Math.Max(0, busyMs) / (1000 * seconds);
        foreach (var replica in placement.Replicas(running.Proposal.Shards[0].Value - 1))
            cores[replica.Node.Value - 1] += busy * ReshardCosts.BytesPerSecond * ReshardCosts.CpuSecondsPerByte;
    }

    /// <summary>Replaces the old shards if the split or merge has finished by then. It is abandoned if one of its nodes
    /// is down.</summary>
    public void Settle(long nowMs)
    {
        if (_running is not { } running)
            return;
        int[] old = [.. running.Proposal.Shards.Select(id => id.Value - 1)];
        if (old.Any(shard => placement.Replicas(shard).Any(replica => !placement.IsUp(replica.Node.Value - 1))))
            _running = null;
        if (_running is null || nowMs < running.CopiedMs + (1000 * ReshardCosts.StagesSeconds))
            return;
        var isSplit = running.Proposal.Kind == ReshardKind.Split;
        List<SimulatedSlots> born = isSplit
            ? [.. _slots[old[0]].Cut(running.Proposal.Cuts, nowMs)]
            : [_slots[old[0]].Join(_slots[old[1]], nowMs)];
        foreach (var slots in born)
        {
            var root = design.Shards[slots.Root];
            _slots.Add(slots);
            placement.AddLike(
                old[0], root with { SizeBytes = root.SizeBytes * slots.Layout.Slots / design.SlotsPerShard });
        }
        Array.ForEach(old, placement.Retire);
        _done.Splits += isSplit ? 1 : 0;
        _done.Merges += isSplit ? 0 : 1;
        _done.ShardsAdded += born.Count - 1;
        _running = null;
    }

    public SimulationScore AddTo(SimulationScore score) => score with
    {
        Splits = _done.Splits,
        Merges = _done.Merges,
        ShardsAdded = _done.ShardsAdded,
        BytesResharded = _done.BytesCopied,
    };

    private double[] Divide(double[] ops) => [.. _slots.Select(slots => slots.Share * ops[slots.Root])];

    /// <param name="Proposal">What is being done.</param>
    /// <param name="CopyMs">When the replicas begin to copy their data.</param>
    /// <param name="CopiedMs">When they have finished.</param>
    private sealed record Running(ReshardProposal Proposal, double CopyMs, double CopiedMs);
}
