namespace ShardStore.Balancer;

/// <summary>Moves that together relieve a node, in their order, weighed over the whole horizon.</summary>
/// <param name="Node">The node that they relieve.</param>
/// <param name="Moves">At least one.</param>
/// <param name="Start">The span at whose end the first should start; 0 is now.</param>
/// <param name="After">The node's outlook for each resource once all are done.</param>
internal sealed record ReliefChain(int Node, MoveCandidate[] Moves, int Start, OverloadOutlook[] After)
{
    /// <summary>Null if the moves are not worth their cost, or would overload another node at another time.</summary>
    public static ReliefChain? Weigh(Round round, int node, MoveCandidate[] moves)
    {
        var state = round.State;
        var changes = ChangesOf(state, moves).ToList();
        int[] nodes = [.. changes.Select(change => change.Node).Distinct()];
        var before = Array.ConvertAll(nodes, each => round.Harm.Of(each).ToArray());
        var bounds = state.Resources.SelectMany(curves => nodes.Select(each => (Curves: curves, Node: each,
            Peak: Math.Max(curves.Peak(each), VisibleGain.TargetMax(state, curves, node, each))))).ToList();

        Apply(round, changes, nodes);
        var gains = new double[state.Grid.Times.Count];
        foreach (var (each, rates) in nodes.Zip(before))
            NodeHarm.AddGains(rates, round.Harm.Of(each), gains);
        var isSafe = bounds.TrueForAll(bound => bound.Curves.Peak(bound.Node) <= bound.Peak + 1e-9);
        var after = Array.ConvertAll(state.Resources, curves => round.Outlooks.Of(curves, NodeChange.None(node)));
        Apply(round, changes.Select(each => (each.Node, each.Change.Reverse())), nodes);

        var first = round.Worth.OfChain(moves, node, gains);
        return isSafe && first.Worth > 0 ? new ReliefChain(node, moves, first.Start, after) : null;
    }

    /// <summary>The moves that start together: one copy, or the leader transfers up to the next copy.</summary>
    public MoveCandidate[] FirstStage() => Moves[0].Kind == MoveKind.LeaderTransfer
        ? [.. Moves.TakeWhile(move => move.Kind == MoveKind.LeaderTransfer)]
        : [Moves[0]];

    /// <summary>The later move that one which does not itself relieve the node prepares, if there is one.</summary>
    public MoveCandidate? PreparedBy(MoveCandidate move) => Moves.SkipWhile(each => each != move).Skip(1)
        .Where(later => later.Shard == move.Shard || later.To == move.From)
        .Select(later => (MoveCandidate?)later).FirstOrDefault();

    private static IEnumerable<(int Node, RoleChange Change)> ChangesOf(PlanState state, MoveCandidate[] moves)
    {
        for (var at = 0; at < moves.Length; at++)
        {
            var move = moves[at];
            var hasArrived = at > 0 && moves[at - 1].Shard == move.Shard;
            yield return (move.From, state.AtSource(move));
            yield return (move.To, hasArrived
                ? new RoleChange(move.Shard, ReplicaRole.Follower, ReplicaRole.Leader) : state.AtTarget(move));
        }
    }

    private static void Apply(Round round, IEnumerable<(int Node, RoleChange Change)> changes, int[] nodes)
    {
        foreach (var (node, change) in changes)
            Array.ForEach(round.State.Resources, curves => curves.Apply(node, change, 0));
        Array.ForEach(nodes, round.Harm.Weigh);
    }
}
