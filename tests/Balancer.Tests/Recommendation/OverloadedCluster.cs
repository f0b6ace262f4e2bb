namespace ShardStore.Balancer.Tests;

/// <summary>A cluster with a steady load whose moves and splits take time. Loads are parts of a core.</summary>
internal sealed class OverloadedCluster
{
    private const long RoundMs = 10_000;
    private const long CopyMs = 25_000;
    private const long SplitMs = 20_000;
    private const int RoundsMax = 4000;
    private const int Slots = 16_384;

    /// <summary>Longer than any cooldown, and than the time in which a move may not be reversed.</summary>
    private const long RestMs = 2_000_000;

    private readonly List<(Recommendation Row, long EndMs)> _running = [];
    private (ReshardProposal Proposal, long EndMs)? _splitting;
    private long _nowMs = TestCluster.NowMs;

    /// <param name="zones">One letter for each node.</param>
    /// <param name="cores">Of each node.</param>
    /// <param name="shards">The load of the leader and that of a follower, and the nodes, with the leader first.
    /// </param>
    public OverloadedCluster(string zones, double[] cores, IReadOnlyList<DrawnShard> shards, SplitMode splits)
    {
        var cluster = new TestCluster { Policy = new() { Splits = splits } }.AddNodes(zones.Length);
        foreach (var id in Enumerable.Range(1, zones.Length))
        {
            cluster.ChangeNode(
                id, node => node with { Name = $"n{id}", Zone = $"{zones[id - 1]}", CapacityCores = cores[id - 1] });
        }
        foreach (var (at, drawn) in shards.Index())
        {
            var (ops, writes) = (drawn.Leader / TestCluster.CoresPerOp, 2 * drawn.Follower / TestCluster.CoresPerOp);
            cluster.AddShard(drawn.Leader, drawn.Nodes, TestCluster.Flat(drawn.Leader));
            cluster.ChangeShard(at + 1, shard => shard with
            {
                Demand = new ShardDemand(Math.Max(0, ops - writes), writes, 0),
                Layout = new(at * Slots / shards.Count, ((at + 1) * Slots / shards.Count) - 1) { Root = at + 1 },
            });
        }
        Snapshot = cluster.Snapshot() with { MaintainsPlacement = true, ReplicaCount = 3 };
    }

    public ClusterSnapshot Snapshot { get; set; }

    /// <summary>In the order in which they began.</summary>
    public List<Recommendation> Moves { get; } = [];

    public int Splits { get; private set; }

    public List<Advice> Advice { get; } = [];

    public double Peak => Snapshot.Nodes.Max(node => node.Utilization.Cpu);

    /// <summary>The highest load that a move for load has caused on its target.</summary>
    public double HighestCaused { get; private set; }

    public Decision Decide() => Planner.Decide(
        Snapshot with
        {
            InFlight = [.. _running.Select(each => each.Row).Select(
                row => new MoveInFlight(row.Shard, row.From, row.To, row.Kind, _nowMs) { Cause = row.Cause })],
            Resharding = _splitting?.Proposal.Shards ?? [],
        },
        _nowMs, seed: 1);

    /// <summary>Returns false if the planner does not come to rest.</summary>
    public bool Settle()
    {
        for (var (round, idleMs) = (0, 0L); round < RoundsMax; round++)
        {
            var isBusy = Start(Decide());
            if (!isBusy && idleMs >= RestMs)
                return true;
            var passedMs = isBusy ? RoundMs : Math.Max(RoundMs, idleMs);
            idleMs = isBusy ? 0 : idleMs + passedMs;
            Pass(passedMs);
        }
        return false;
    }

    private bool Start(Decision decision)
    {
        Advice.AddRange(decision.Advice.Where(advice => advice.Kind != AdviceKind.Throttle));
        foreach (var row in decision.Recommendations.Where(row => row.ExecuteAtMs <= _nowMs))
        {
            Moves.Add(row);
            _running.Add((row, _nowMs + (row.Kind == MoveKind.LeaderTransfer ? 0 : CopyMs)));
        }
        if (decision.Reshards.FirstOrDefault(each => each.StartMs <= _nowMs) is { Kind: ReshardKind.Split } due)
            _splitting = (due, _nowMs + SplitMs);
        return _running.Count > 0 || _splitting is not null;
    }

    private void Pass(long ms)
    {
        _nowMs += ms;
        foreach (var together in _running.Where(each => each.EndMs <= _nowMs).ToLookup(each => each.EndMs)
            .OrderBy(ended => ended.Key))
        {
            foreach (var (row, endMs) in together)
                Finish(row, endMs);
            HighestCaused = together.Where(each => each.Row.Cause.IsForLoad())
                .Select(each => Snapshot.Nodes[each.Row.To.Value - 1].Utilization.Cpu).Append(HighestCaused).Max();
        }
        _running.RemoveAll(each => each.EndMs <= _nowMs);
        Change(shard =>
            [shard with { Layout = shard.Layout! with { AgeSeconds = shard.Layout.AgeSeconds + (ms / 1e3) } }]);
        if (_splitting is not var (split, doneMs) || doneMs > _nowMs)
            return;
        Change(shard => shard.Id == split.Shards[0] ? Pieces(shard, [.. split.Cuts]) : [shard]);
        (_splitting, Splits) = (null, Splits + 1);
    }

    private void Finish(Recommendation row, long endMs)
    {
        var move = new FinishedMove(row.Shard, row.From, row.To, row.Kind, endMs) { Cause = row.Cause };
        Change(shard => shard.Id != row.Shard ? [shard] : [Placements.Move(shard, row) with
        {
            DeliberateMoves = DeliberateMove.After(shard.DeliberateMoves, move, shard.Leader == row.From),
        }]);
        Snapshot = Snapshot with { RecentMoves = Snapshot.RecentMoves.Add(move) };
    }

    private IEnumerable<ShardLoad> Pieces(ShardLoad parent, int[] cuts)
    {
        var (layout, firstId) = (parent.Layout!, Snapshot.Shards.Max(shard => shard.Id.Value) + 1);
        int[] bounds = [layout.FirstSlot, .. cuts, layout.LastSlot + 1];
        for (var at = 0; at <= cuts.Length; at++)
        {
            var share = (bounds[at + 1] - bounds[at]) / (layout.LastSlot + 1.0 - layout.FirstSlot);
            yield return parent with
            {
                Id = new ShardId(firstId + at),
                Layout = layout with { FirstSlot = bounds[at], LastSlot = bounds[at + 1] - 1, AgeSeconds = 0 },
                Demand = new(share * parent.Demand.ReadsPerSecond, share * parent.Demand.WritesPerSecond, 0),
                Forecast = TestCluster.Flat(share * parent.Demand.OpsPerSecond * TestCluster.CoresPerOp),
                SizeBytes = (long)(share * parent.SizeBytes),
                DeliberateMoves = [],
            };
        }
    }

    private void Change(Func<ShardLoad, IEnumerable<ShardLoad>> change) =>
        Snapshot = Placements.Remeasure(Snapshot with { Shards = [.. Snapshot.Shards.SelectMany(change)] });
}

internal sealed record DrawnShard(double Leader, double Follower, int[] Nodes);
