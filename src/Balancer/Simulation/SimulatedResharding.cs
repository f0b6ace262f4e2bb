using System.Collections.Immutable;

namespace ShardStore.Balancer.Simulation;

/// <summary>Carries out the splits and merges of one lane, one at a time, and divides the series of the demand among
/// the shards. New shards get the next ids, and retired shards keep their index without any load.</summary>
internal sealed class SimulatedResharding
{
    private const double DayMs = 86_400_000;

    /// <summary>The loads of slots that the planner knows are a mean over about this time.</summary>
    private const double SlotMemorySeconds = 6 * 3600;

    private readonly ClusterDesign _design;
    private readonly SimulatedPlacement _placement;
    private readonly BalancingPolicy _policy;
    private readonly SimulatedSlots[] _series;
    private readonly List<SimulatedShard> _shards;
    private readonly List<double> _peakOps;
    private readonly double[] _recentOps;
    private double[] _ops;
    private Running? _running;
    private (int Splits, int Merges, int ShardsAdded, double BytesCopied) _done;

    public SimulatedResharding(ClusterDesign design, SimulatedPlacement placement, BalancingPolicy policy)
    {
        (_design, _placement, _policy) = (design, placement, policy);
        _series = [.. design.Shards.Select((_, series) => SimulatedSlots.Draw(design, series))];
        (_peakOps, _recentOps, _ops) = ([.. new double[_series.Length]], new double[_series.Length], []);
        _shards = [.. _series.Select((_, series) => Bootstrap(series, _series.Length))];
        if (design.InitialPlacement.Length > 0)
            StartWith(design.InitialPlacement);
    }

    /// <summary>The tick with the demand of every shard that the lane has had.</summary>
    public TickDemand Divide(TickDemand demand)
    {
        var fade = Math.Exp(-demand.Seconds / SlotMemorySeconds);
        for (var series = 0; series < _series.Length; series++)
            _recentOps[series] = (fade * _recentOps[series]) + demand.OpsBefore[series];
        _ops = demand.Ops;
        double[] before = [.. _shards.Select(shard => shard.Sum(demand.OpsBefore))];
        foreach (var (shard, ops) in before.Index())
            _peakOps[shard] = Math.Max(_peakOps[shard], ops);
        return demand with { Ops = [.. _shards.Select(shard => shard.Sum(demand.Ops))], OpsBefore = before };
    }

    public ImmutableArray<QuantileForecast>? Divide(ImmutableArray<QuantileForecast>? forecasts) =>
        forecasts?.AddRange(_shards.Skip(_series.Length).Select(shard => shard.Forecast(forecasts.Value)));

    /// <summary>Gives each shard with several series the costs of their mix in the last divided tick.</summary>
    public void MixCosts()
    {
        foreach (var (index, shard) in _shards.Index().Where(each => each.Item.Parts.Length > 1))
            _placement.Change(index, shard.Traits(_design, _ops));
    }

    /// <summary>The series of a shard that has only one, and the shard's share of that series' data.</summary>
    public (int Root, double BytesShare) OriginOf(int shard) =>
        (_shards[shard].Parts.Single().Series, (double)_shards[shard].Layout.Slots / _design.SlotsPerShard);

    /// <summary>Adds what the planner needs to know about slots.</summary>
    public ClusterSnapshot Describe(ClusterSnapshot snapshot, long nowMs) => snapshot with
    {
        Resharding = _running?.Proposal.Shards ?? [],
        Shards = ImmutableArray.CreateRange(snapshot.Shards, load =>
        {
            var shard = _shards[load.Id.Value - 1];
            return load with
            {
                Layout = shard.Layout with
                {
                    SlotLoads = shard.SlotLoads(_recentOps),
                    AgeSeasons = (nowMs - shard.BornMs) / DayMs,
                    AgeSeconds = (nowMs - shard.BornMs) / 1000.0,
                    PeakOpsPerSecond = _peakOps[load.Id.Value - 1],
                },
            };
        }),
    };

    public void Start(ReshardProposal proposal, long nowMs)
    {
        var (first, last) = (proposal.Shards[0].Value - 1, proposal.Shards[^1].Value - 1);
        var replicas = _placement.Replicas(first);
        double bytes = proposal.Shards.Sum(id => _placement.Traits(id.Value - 1).SizeBytes);
        // A merge first moves the second shard to the first one's nodes.
        double moved = _placement.Traits(last).SizeBytes * replicas.Except(_placement.Replicas(last)).Count();
        var copyMs = nowMs + (1000 * moved / Math.Min(_policy.Limits.BytesPerSecondMax, _design.LinkBytesPerSecond));
        _running = new Running(proposal, copyMs, copyMs + (1000 * ReshardCosts.CopySeconds(bytes)));
        _done.BytesCopied += moved + (bytes * replicas.Length);
    }

    /// <summary>Adds the mean cores that the copy takes of each node during a tick. It takes longer if one of its nodes
    /// cannot spare them.</summary>
    public void AddCores(double[] cores, double[] spareCores, long fromMs, double seconds)
    {
        if (_running is not { } running)
            return;
        var replicas = _placement.Replicas(running.Proposal.Shards[0].Value - 1);
        var wanted = ReshardCosts.BytesPerSecond * ReshardCosts.CpuSecondsPerByte;
        var speed = Math.Min(1, replicas.Min(replica => spareCores[replica.Node.Value - 1]) / wanted);
        var startMs = Math.Max(running.CopyMs, fromMs);
        var busyMs = Math.Max(0, Math.Min((running.CopiedMs - startMs) / speed, fromMs + (1000 * seconds) - startMs));
        _running = running with { CopiedMs = running.CopiedMs + (busyMs * (1 - speed)) };
        foreach (var replica in replicas)
            cores[replica.Node.Value - 1] += busyMs / (1000 * seconds) * speed * wanted;
    }

    /// <summary>Replaces the old shards if the split or merge has finished by then. It is abandoned if one of its nodes
    /// is down.</summary>
    public void Settle(long nowMs)
    {
        if (_running is not { } running)
            return;
        int[] old = [.. running.Proposal.Shards.Select(id => id.Value - 1)];
        if (old.Any(shard => _placement.Replicas(shard).Any(replica => !_placement.IsUp(replica.Node.Value - 1))))
            _running = null;
        if (_running is null || nowMs < running.CopiedMs + (1000 * ReshardCosts.StagesSeconds))
            return;
        var isSplit = running.Proposal.Kind == ReshardKind.Split;
        var (parent, last) = (_shards[old[0]].Layout, _shards[old[^1]].Layout.LastSlot);
        int[] bounds = [parent.FirstSlot, .. running.Proposal.Cuts, last + 1];
        int[] nodes = [.. _placement.Replicas(old[0]).Select(replica => replica.Node.Value - 1)];
        var recent = old.Sum(shard => _shards[shard].Sum(_recentOps));
        foreach (var (first, end) in bounds.Zip(bounds.Skip(1)))
        {
            var share = isSplit ? (double)(end - first) / parent.Slots : 0;
            var layout = parent with { FirstSlot = first, LastSlot = end - 1, BytesShare = share };
            Add(ShardOf(layout, nowMs), nodes, _placement.Leader(old[0]));
            // As on real nodes, a new shard inherits its share of its parents' history.
            _peakOps[^1] = recent > 0 ? old.Sum(shard => _peakOps[shard]) * _shards[^1].Sum(_recentOps) / recent : 0;
        }
        Array.ForEach(old, _placement.Retire);
        _done.Splits += isSplit ? 1 : 0;
        _done.Merges += isSplit ? 0 : 1;
        _done.ShardsAdded += running.Proposal.Cuts.Length;
        _running = null;
    }

    public SimulationScore AddTo(SimulationScore score) => score with
    {
        Splits = _done.Splits,
        Merges = _done.Merges,
        ShardsAdded = _done.ShardsAdded,
        BytesResharded = _done.BytesCopied,
    };

    private void StartWith(int[][] nodesByShard)
    {
        for (var series = 0; series < _series.Length; series++)
            _placement.Retire(series);
        foreach (var (index, nodes) in nodesByShard.Index())
            Add(Bootstrap(index, nodesByShard.Length), nodes, nodes[0]);
    }

    private SimulatedShard Bootstrap(int index, int count)
    {
        var slots = (long)_series.Length * _design.SlotsPerShard;
        var (first, end) = ((int)(index * slots / count), (int)((index + 1) * slots / count));
        return ShardOf(new ShardLayout(first, end - 1) { Root = index + 1 }, bornMs: null);
    }

    private SimulatedShard ShardOf(ShardLayout layout, long? bornMs)
    {
        var used = _series[(layout.FirstSlot / _design.SlotsPerShard)..((layout.LastSlot / _design.SlotsPerShard) + 1)];
        return new(layout, Array.ConvertAll(used, all => all.Within(layout.FirstSlot, layout.LastSlot + 1)), bornMs);
    }

    private void Add(SimulatedShard shard, int[] nodes, int leader)
    {
        _shards.Add(shard);
        _peakOps.Add(0);
        _placement.Add(shard.Traits(_design, _recentOps), nodes, leader);
    }

    /// <param name="Proposal">What is being done.</param>
    /// <param name="CopyMs">When the replicas begin to copy their data.</param>
    /// <param name="CopiedMs">When they have finished.</param>
    private sealed record Running(ReshardProposal Proposal, double CopyMs, double CopiedMs);
}
