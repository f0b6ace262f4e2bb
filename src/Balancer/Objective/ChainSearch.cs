namespace ShardStore.Balancer;

/// <summary>The way out where no node has room for a leadership as it is: one takes it all the same, and passes on some
/// of its own (an ejection chain). Without it a node with two large shards stays over its threshold for hours in a
/// cluster with room for all.</summary>
internal static class ChainSearch
{
    /// <summary>Points a second from which a node is worth the search.</summary>
    private const double HarmMin = 0.2;

    /// <summary>Of that harm: a single action that takes so much away is enough, and a chain must take that.</summary>
    private const double EnoughPart = 0.5;
    private const double PartMin = 0.1;

    /// <summary>Leaderships that are tried as its beginning.</summary>
    private const int OffersMax = 3;

    /// <summary>Transfers that together are worth more than a given action, in their order; or none.</summary>
    public static List<PlannedAction> Find(Round round, int source, double worth, int transfersMax)
    {
        List<PlannedAction> best = [];
        if (round.Harm.Of(source)[1] < HarmMin || worth > EnoughPart * round.Worth.HarmOf(source))
            return best;
        // What is refused on the way is so in a cluster that may never be.
        var refusals = round.Refusals;
        round.Refusals = null;
        worth = Math.Max(worth, PartMin * round.Worth.HarmOf(source));
        var search = new ActionSearch(round, source, (0, 0));
        foreach (var offer in search.Offers(MoveKind.LeaderTransfer).Take(OffersMax))
        {
            foreach (var move in search.Targets(offer.Away).TakeWhile(_ => offer.Worth > worth))
            {
                var chain = Follow(round, round.Worth.Of(new PlannedAction(move), (0, 0)), transfersMax);
                if (chain.Count > 1 && chain.Sum(action => action.Worth) is var sum && sum > worth)
                    (best, worth) = (chain, sum);
            }
        }
        round.Refusals = refusals;
        return best;
    }

    private static List<PlannedAction> Follow(Round round, PlannedAction first, int transfersMax)
    {
        List<PlannedAction> chain = [];
        var (cpu, (shard, source, target, _)) = (round.State.Cpu, first.Away);
        // It would fill any node that is emptied for it, if what no shard explains goes with it.
        if (cpu.Amount(shard, ReplicaRole.Leader, 1) + cpu.Background(source) > cpu.Limit * cpu.Capacity(target))
            return chain;
        var harm = round.Harm.Of(source)[1];
        for (PlannedAction? next = first; next is { } action && chain.Count < transfersMax;)
        {
            chain.Add(action);
            round.Take(action, startsNow: true);
            next = new ActionSearch(round, target, (0, 0)).Find(MoveKind.LeaderTransfer, maySwap: false);
        }
        var isBetterOff = round.Harm.Of(target)[1] < harm;
        for (var i = chain.Count - 1; i >= 0; i--)
            round.Undo(chain[i].Away);
        return isBetterOff ? chain : [];
    }
}
