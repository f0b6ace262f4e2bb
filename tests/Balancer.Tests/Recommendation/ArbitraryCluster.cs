using System.Collections.Immutable;
using ShardStore.Balancer.Forecasting;

namespace ShardStore.Balancer.Tests;

/// <summary>Draws any snapshot that the planner must accept, however implausible. Every field varies, amounts cover
/// many orders of magnitude, and measurements may contradict the cost model and the forecasts.</summary>
internal sealed class ArbitraryCluster(Random random)
{
    private const int SlotsPerShard = 16;

    private readonly ArbitraryValues _draw = new(random);

    public ClusterSnapshot Draw()
    {
        var costs = _draw.OneIn(4) ? Costs() : CostModel.Prior;
        var nodeCount = _draw.OneOf(1, 2, 3, 3, 4, 5, 6, 9);
        NodeId[] ids = [.. Enumerable.Range(1, nodeCount).Select(i => new NodeId(_draw.OneIn(20) ? 5000 + i : i))];
        var shardCount = _draw.OneIn(50) ? 0 : random.Next(1, 4 * nodeCount);
        var cores = _draw.OneIn(6) ? 1e-6 : _draw.Amount(0.02, 3);
        var ops = cores * nodeCount / Math.Max(1, shardCount) / CostModel.Prior.ReadCpuSeconds;
        var (replicas, step) = (_draw.OneOf(1, 2, 3, 3, 3, 5), _draw.OneOf(1, 2, 60, 300, 3600));
        ImmutableArray<ShardLoad> shards =
            [.. Enumerable.Range(1, shardCount).Select(id => Shard(id, ids, replicas, ops, step))];
        var (zones, isCalibrated) = (random.Next(1, 4), _draw.OneIn(2));
        return WithMoves(new ClusterSnapshot
        {
            Nodes = [.. ids.Select(id => Measured(Node(id, zones), shards, costs, isCalibrated))],
            Shards = shards,
            Policy = ArbitraryPolicy.Draw(_draw, shardCount),
            Costs = costs,
            ReplicaCount = _draw.OneIn(4) ? random.Next(8) : replicas,
            MaintainsPlacement = _draw.OneIn(2),
            HasAllSizes = !_draw.OneIn(8),
            WireRatio = _draw.OneOf(1, 1, 0, 0.3, 5),
            DecisionSeconds = _draw.OneOf(0.001, 1, 1, 10, 10, 600),
            DelaySeconds = _draw.OneOf(0, 3, 120),
            Corrections = _draw.OneIn(2) ? [] : [Correction(5), Correction(60), Correction(900)],
        });
    }

    /// <summary>A level that stays, ramps, jumps or is noise, and may end far above or below the present.</summary>
    public QuantileForecast Forecast(double ops, double stepSeconds)
    {
        var (steps, shape) = (_draw.OneOf(1, 2, 12, 30, 30), random.Next(3));
        var (first, jump) = (_draw.OneIn(4) ? _draw.Around(ops, 30) : ops, random.Next(steps));
        var last = _draw.OneOf(first, first, 0, _draw.Around(first + 1, 3), first * _draw.Amount(1, 1000));
        var spread = _draw.OneOf(0, 0.05, 0.3, 5);
        var values = Enumerable.Range(0, steps)
            .Select(at => double.Lerp(
                first, last, shape == 0 ? (at + 1.0) / steps : shape == 1 ? (at < jump ? 0 : 1) : random.NextDouble()))
            .SelectMany(median => ForecastLevels.All.Select(
                level => Math.Max(0, median * (1 + (spread * Gauss.Sigmas(level))))));
        var state = _draw.OneIn(6) ? _draw.Any<ForecastState>() : ForecastState.Ok;
        return new QuantileForecast(stepSeconds, ForecastLevels.All, [.. values], "test", state)
        {
            AgeSeconds = stepSeconds * _draw.OneOf(0, 0.5, 0.5, 100),
            ErrorLeft = _draw.Share(),
            IsOneGuess = _draw.OneIn(4),
        };
    }

    private CostModel Costs() => new()
    {
        ReadCpuSeconds = _draw.OrZero(1e-7, 1e-2),
        WriteCpuSeconds = _draw.OrZero(1e-7, 1e-2),
        FollowerWriteCpuSeconds = _draw.OrZero(1e-7, 1e-2),
        IdleCores = _draw.OrZero(0.001, 1),
        SampleWeight = _draw.OrZero(1, 1000),
    };

    private DemandCorrection Correction(double seconds) => new(seconds)
    {
        Course = 1.5 * _draw.Share(),
        Return = 1.5 * _draw.Share(),
        Drift = new DemandDrift(_draw.Signed(1), _draw.Signed(1)),
        Spread = _draw.OrZero(0.1, 10),
        Correlation = _draw.Share(),
    };

    private ShardLoad Shard(int id, NodeId[] nodes, int replicaCount, double meanOps, double step)
    {
        var holders = nodes.OrderBy(_ => random.Next()).Take(_draw.OneIn(8) ? random.Next(1, 7) : replicaCount);
        ImmutableArray<ShardReplica> replicas = [.. holders.Select(node => new ShardReplica(node, !_draw.OneIn(30)))];
        var (ops, writes) = (_draw.OneIn(8) ? _draw.OrZero(1e-3, 1e7) : _draw.Around(meanOps, 8), _draw.Share());
        var (bytes, entering) = (ops * _draw.OrZero(10, 1e5), ops * _draw.Share());
        return new ShardLoad
        {
            Id = new ShardId(id),
            Replicas = replicas,
            Leader = _draw.OneIn(25) ? NodeId.None : replicas[0].Node,
            SizeBytes = (long)_draw.OrZero(1e3, _draw.OneOf(1e8, 1e8, 1e12)),
            Demand = new ShardDemand(ops * (1 - writes), ops * writes, bytes),
            LatelyOpsPerSecond = _draw.OneOf<double?>(null, ops, _draw.Around(ops, 4), 0),
            AttributedCpuCores = _draw.OneIn(3) ? _draw.OrZero(1e-4, 4) : null,
            Forecast = _draw.OneIn(8) ? null : Forecast(ops, _draw.OneIn(20) ? 7 : step),
            WrittenBytesPerSecond = bytes * writes,
            GrowthBytesPerSecond = _draw.OneIn(4) ? _draw.Amount(1, 1e8) : 0,
            Drift = _draw.OneIn(2) ? default : new DemandDrift(_draw.Signed(ops), _draw.Signed(ops)),
            DeliberateMoves = _draw.OneIn(5)
                ? [new DeliberateMove(NodeOrGone(nodes), _draw.OneOf([.. replicas]).Node, _draw.OneIn(2))]
                : [],
            Entry = _draw.OneIn(3) ? new EntryNode(NodeOrGone(nodes), entering, ops) : default,
            Layout = _draw.OneIn(10) ? null : Layout(id, ops),
        };
    }

    private ShardLayout Layout(int id, double ops)
    {
        var (first, slots) = (SlotsPerShard * id, _draw.OneIn(5) ? _draw.OneOf(1, 2, 3) : SlotsPerShard);
        var (hot, load) = (random.Next(slots), (float)_draw.OneOf(0, 1, 1e4, 1e4));
        return new ShardLayout(first, first + slots - 1)
        {
            SlotLoads = _draw.OneIn(4)
                ? []
                : [.. Enumerable.Range(0, slots).Select(slot => slot == hot ? load : (float)_draw.Share())],
            CrossedCuts = _draw.OneIn(3) ? [.. Enumerable.Range(0, slots).Select(_ => !_draw.OneIn(4))] : [],
            Root = _draw.OneOf(0, 1, 1, 1),
            AgeSeasons = _draw.OneOf<double?>(null, 0, 8, 8),
            PeakOpsPerSecond = ops * _draw.Share(),
            BytesShare = _draw.Share(),
            SpreadSeconds = _draw.OneIn(8) ? _draw.OrZero(1, 1e6) : null,
        };
    }

    private NodeLoad Node(NodeId id, int zones)
    {
        var state = _draw.OneIn(6) ? _draw.Any<NodeState>() : NodeState.Active;
        var (memory, disk) = (_draw.Amount(1e8, 1e12), _draw.Amount(1e9, 1e13));
        var (memoryShare, diskShare) = (_draw.OneIn(6) ? _draw.Share() : 0.1, _draw.OneIn(6) ? _draw.Share() : 0.1);
        return new NodeLoad
        {
            Id = id,
            CapacityCores = _draw.OneIn(6) ? _draw.Amount(0.01, 256) : 1,
            State = state,
            IsLeaving = state == NodeState.Draining || (state == NodeState.Down && _draw.OneIn(3)),
            InMaintenance = _draw.OneIn(20),
            SilentSeconds = state == NodeState.Down ? _draw.Amount(10, 1e6) : _draw.OneIn(20) ? 6 : 0,
            Zone = new string('z', random.Next(zones)),
            Utilization = new ResourceFractions(0, memoryShare, diskShare, 0),
            Used = Amounts(memory * memoryShare, disk * diskShare),
            Capacity = _draw.OneIn(6) ? Amounts(memory, disk) : default,
            Growth = _draw.OneIn(4) ? Amounts(_draw.OrZero(1, 1e8), _draw.OrZero(1, 1e8)) : default,
            NoiseCores = _draw.OrZero(0.001, 0.5),
        };
    }

    private ResourceAmounts Amounts(double memory, double disk) =>
        new(0, memory, disk, _draw.OrZero(1e3, 1e10)) { DiskWriteBytesPerSecond = _draw.OrZero(1e3, 1e10) };

    private NodeLoad Measured(NodeLoad node, ImmutableArray<ShardLoad> shards, CostModel costs, bool isCalibrated)
    {
        var modeled = shards.Where(shard => shard.Replicas.Any(replica => replica.Node == node.Id)).Sum(
            shard => shard.Leader == node.Id ? costs.LeaderCores(shard.Demand) : costs.FollowerCores(shard.Demand));
        var rate = _draw.OneIn(6) ? _draw.OrZero(0.1, 1e6) : 0;
        var entry = new EntryLoad(rate)
        {
            ForwardedPerSecond = rate * _draw.Share(),
            FollowerReadsPerSecond = rate * _draw.Share(),
            Forecast = rate > 0 && _draw.OneIn(2) ? Forecast(rate, stepSeconds: 60) : null,
        };
        modeled += costs.EntryCores(entry);
        var cores = _draw.OneIn(4) ? _draw.OrZero(0.001, 10) : _draw.Around(modeled, 1.3);
        var share = cores / node.CapacityCores;
        return node with
        {
            Entry = entry,
            IsStarting = _draw.OneIn(12),
            Utilization = node.Utilization with { Cpu = share },
            Used = node.Used with { CpuCores = cores },
            RecentCpu = [.. Enumerable.Range(0, _draw.OneOf(0, 1, 10, 10, 10)).Select(_ => _draw.Around(share, 1.1))],
            BackgroundCores = isCalibrated ? _draw.OneOf(0, cores - modeled, _draw.Signed(2)) : null,
            LatelyUnexplainedCores = isCalibrated && _draw.OneIn(2) ? _draw.OneOf(0, _draw.Signed(2)) : null,
        };
    }

    /// <summary>Moves and measurements may name shards and nodes that are gone, and the placement may have overtaken
    /// a move.</summary>
    private ClusterSnapshot WithMoves(ClusterSnapshot snapshot)
    {
        NodeId[] nodes = [.. snapshot.Nodes.Select(node => node.Id)];
        string[] zones = [.. snapshot.Nodes.Select(node => node.Zone).Distinct()];
        return snapshot with
        {
            InFlight = [.. Some(10, id => Move(id) with { Cause = Cause() }).Where(move => move.From != move.To)],
            RecentMoves = [.. Some(5, Move).Select(Finished)],
            Kept = [.. Some(5, Move).Select(Kept)],
            VetoedShards = [.. Some(15, id => id)],
            Resharding = [.. Some(50, id => id)],
            JointUses = [.. Some(3, id => new JointUse(id, AnyShard(), _draw.OrZero(1, 1e4)))],
            Links =
            [
                .. from source in zones
                   from target in zones
                   where _draw.OneIn(2)
                   select new ZoneLink(source, target, _draw.OrZero(10, 1e6), _draw.OrZero(1, 1e10)),
            ],
        };

        IEnumerable<T> Some<T>(int oneIn, Func<ShardId, T> draw) => Enumerable.Range(1, snapshot.Shards.Length + 1)
            .Where(_ => _draw.OneIn(oneIn)).Select(id => draw(new ShardId(id)));

        ShardId AnyShard() => new(random.Next(1, snapshot.Shards.Length + 2));

        MoveCause? Cause() => _draw.OneIn(3) ? null : _draw.Any<MoveCause>();

        MoveInFlight Move(ShardId id) => new(id, Holder(id), Holder(id), _draw.Any<MoveKind>(), TestCluster.NowMs);

        NodeId Holder(ShardId id) => id.Value > snapshot.Shards.Length || _draw.OneIn(3)
            ? NodeOrGone(nodes)
            : _draw.OneOf([.. snapshot.Shards[id.Value - 1].Replicas]).Node;

        FinishedMove Finished(MoveInFlight move) => new(
            move.Shard, move.From, move.To, move.Kind, move.StartedMs - (long)_draw.OrZero(100, 1e7))
        {
            Succeeded = !_draw.OneIn(3),
            Cause = Cause(),
        };

        KeptProposal Kept(MoveInFlight move) => new(move.Shard, move.From, move.To, move.Kind, _draw.OneIn(2))
        {
            SwappedFor = _draw.OneIn(4) ? AnyShard() : null,
        };
    }

    private NodeId NodeOrGone(NodeId[] nodes) => _draw.OneIn(10) ? new NodeId(99) : _draw.OneOf(nodes);
}
