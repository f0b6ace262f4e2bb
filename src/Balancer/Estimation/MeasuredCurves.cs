namespace ShardStore.Balancer;

/// <summary>Sets the curves of each resource on what nodes use now: what their shards do not explain of it lasts. What
/// an op costs is only about known, and an error of it shows there.</summary>
internal sealed class MeasuredCurves(ClusterSnapshot snapshot, PlanState state, long nowMs)
{
    /// <summary>A background below −half of the modelled load is taken for a glitch of the sampler.</summary>
    private const double NegativeBackgroundMax = 0.5;

    /// <summary>Share of a node within which its background of now differs from that of many seconds by mere noise,
    /// which moves would chase; and the weight that it has there.</summary>
    private const double NoiseShare = 0.03;
    private const double NoiseWeight = 0.3;

    /// <summary>A written byte goes to the log and to a checkpoint.</summary>
    private const double WriteAmplificationMax = 2;

    private static readonly Resource[] s_others = [.. Enum.GetValues<Resource>().Except([Resource.Cpu])];

    private readonly NodeLoad[] _nodes = state.Nodes;

    /// <summary>Nodes whose measurements, smoothed over seconds, still show the placement of before a move.</summary>
    private readonly HashSet<NodeId> _settling =
    [
        .. snapshot.RecentMoves.Where(move => nowMs - move.EndedMs < snapshot.Policy.Limits.SettleSeconds * 1000)
            .SelectMany(move => new[] { move.From, move.To }),
    ];

    /// <summary>Nodes whose measurements show a copy under way, which will not last.</summary>
    private readonly HashSet<NodeId> _copying =
    [
        .. snapshot.InFlight.Where(move => move.Kind.CopiesData())
            .SelectMany(move => new[] { move.From, move.To }),
    ];

    /// <summary>The CPU, then all else that any node has a limit of.</summary>
    public ResourceCurves[] All() =>
        [Cpu(), .. s_others.Where(other => Array.Exists(_nodes, node => node.Capacity[other] > 0)).Select(Other)];

    private ResourceCurves Cpu()
    {
        var costs = ShardCosts.OfCpu(state.Shards, snapshot.Costs);
        var curves = new ResourceCurves(
            Resource.Cpu, state.Grid, costs, Array.ConvertAll(_nodes, node => node.CapacityCores),
            snapshot.Policy.CpuThreshold)
        {
            Noise = Array.ConvertAll(_nodes, node => node.NoiseCores),
        };
        var modelled = Modelled(curves);
        var entry = state.Entries.IsEmpty ? null : new EntryCosts(state, snapshot.Costs);
        for (var node = 0; entry is not null && node < _nodes.Length; node++)
            modelled[node] += entry.Cores(node, 0).Median;
        // Known over many seconds: then the costs have been brought into line with it too.
        var isKnown = Array.TrueForAll(_nodes, node => node.BackgroundCores is not null);
        // Only down: what is measured beyond the model belongs to no shard.
        var scale = isKnown ? 1 : Math.Clamp(Ratio(modelled, UsedCores), 0.02, 1);
        costs.Scale(scale);
        LookAhead(curves, scale);
        Fill(curves, node => Math.Max(
            _nodes[node].Lasting(BackgroundCores(_nodes[node], scale * modelled[node], isKnown), snapshot.Costs),
            -NegativeBackgroundMax * scale * modelled[node]));
        if (entry is not null)
        {
            entry.Scale(scale);
            curves.AddEntry(entry);
        }
        return curves;
    }

    private double BackgroundCores(NodeLoad node, double modelled, bool isKnown)
    {
        // The middle of the last samples: a checkpoint or a collection is over before them.
        var recent = node.RecentCpu;
        var used = isKnown && recent.Length > 0
            ? recent.Sort()[recent.Length / 2] * node.CapacityCores
            : UsedCores(node);
        var usual = isKnown ? node.BackgroundCores : null;
        var now = node.LatelyUnexplainedCores ?? (_settling.Contains(node.Id) ? usual : null)
            ?? (used > 0 ? used - modelled : 0);
        return usual is { } known && Math.Abs(now - known) < NoiseShare * node.CapacityCores
            ? double.Lerp(known, now, NoiseWeight)
            : now;
    }

    private ResourceCurves Other(Resource resource)
    {
        var costs = ShardCosts.OfBytes(state.Shards, resource);
        var isFilled = resource.IsFilled();
        var curves = new ResourceCurves(
            resource, state.Grid, costs,
            [.. _nodes.Select(node => node.Capacity[resource] is > 0 and var all ? all : double.PositiveInfinity)],
            isFilled ? snapshot.Policy.Limits.TargetFillMax : snapshot.Policy.Triggers.Threshold);
        var modelled = Modelled(curves);
        // Frames, logs and checkpoints make more bytes than clients send; a shard that leaves frees no more than it is.
        var scale = Math.Min(Ratio(modelled, Used), isFilled ? 1 : 50);
        costs.Scale(scale);
        if (resource != Resource.Memory || _nodes.Any(node => node.Capacity.MemoryBytes > 0 && !node.HasBoundedMemory))
            LookAhead(curves, resource == Resource.DiskWrites ? Math.Clamp(scale, 1, WriteAmplificationMax) : 1);
        return Fill(curves, node => Used(_nodes[node]) is > 0 and var used ? used - (scale * modelled[node]) : 0);

        double Used(NodeLoad node) =>
            isFilled || !(_settling.Contains(node.Id) || _copying.Contains(node.Id)) ? node.Used[resource] : 0;
    }

    /// <summary>A shard takes its part of a node's growth along when it moves. The rest stays with the node.</summary>
    private void LookAhead(ResourceCurves curves, double addedScale)
    {
        if (snapshot.Policy.Mode == BalancerMode.Reactive)
            return;
        curves.Outlook = new CostOutlook(curves.Costs, state.Shards, state.Grid, curves.IsFilled, addedScale);
        if (!curves.IsFilled)
            return;
        var left = Array.ConvertAll(_nodes, node => node.Growth[curves.Resource]);
        foreach (var shard in curves.Outlook.Changing)
        {
            foreach (var (node, _) in state.Replicas(shard))
            {
                left[node] -= state.Shards[shard].GrowthBytesPerSecond;
                if (curves.Resource == Resource.Memory && _nodes[node].HasBoundedMemory)
                    curves.OffsetGrowth(node, shard);
            }
        }
        for (var node = 0; node < left.Length; node++)
            curves.AddBackground(node, 0, Math.Max(0, left[node]));
    }

    private ResourceCurves Fill(ResourceCurves curves, Func<int, double> backgroundOf)
    {
        for (var node = 0; node < _nodes.Length; node++)
            curves.AddBackground(node, backgroundOf(node), growthPerSecond: 0);
        for (var shard = 0; shard < state.Shards.Length; shard++)
        {
            foreach (var (node, _) in state.Replicas(shard))
                curves.Apply(node, new RoleChange(shard, ReplicaRole.None, state.HolderRole(shard, node)), 0);
        }
        return curves;
    }

    private double[] Modelled(ResourceCurves curves)
    {
        var amounts = new double[_nodes.Length];
        for (var shard = 0; shard < state.Shards.Length; shard++)
        {
            var demand = curves.IsFilled ? 1 : state.Shards[shard].Demand.OpsPerSecond;
            foreach (var (node, _) in state.Replicas(shard))
                amounts[node] += curves.Costs.Of(shard, state.HolderRole(shard, node)) * demand;
        }
        return amounts;
    }

    /// <summary>Measured over modelled, of nodes that report any use: others say nothing about costs.</summary>
    private double Ratio(double[] modelled, Func<NodeLoad, double> used)
    {
        var explained = modelled.Where((_, node) => used(_nodes[node]) > 0).Sum();
        return explained > 0 ? _nodes.Sum(used) / explained : 1;
    }

    private static double UsedCores(NodeLoad node) =>
        node.Used.CpuCores > 0 ? node.Used.CpuCores : node.Utilization.Cpu * node.CapacityCores;
}
