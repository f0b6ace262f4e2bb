using System.Collections.Immutable;

namespace ShardStore.Balancer;

/// <summary>The balancer's one question: which actions lower the expected points of the policy's objective. Pure: the
/// same snapshot, time and seed give the same answer, whatever the order of the lists in the snapshot.</summary>
public static class Planner
{
    /// <param name="snapshot">Everything the decision may know; refused with an
    /// <see cref="ArgumentException"/> that names the field if it contradicts itself.</param>
    /// <param name="nowMs">Unix milliseconds; all times of the answer are relative to it.</param>
    /// <param name="seed">Decides between targets that are exactly alike.</param>
    /// <param name="pause">Is called between the steps of the work, and may block. It changes no result.</param>
    public static Decision Decide(ClusterSnapshot snapshot, long nowMs, ulong seed, Action? pause = null) =>
        Decide(snapshot, nowMs, seed, PredictiveParts.All, pause);

    /// <summary>The same with parts of predictive balancing left out.</summary>
    internal static Decision Decide(
        ClusterSnapshot snapshot, long nowMs, ulong seed, PredictiveParts parts, Action? pause = null)
    {
        var round = new Round(snapshot, nowMs, seed, parts, isExplained: true) { Pause = pause };
        pause?.Invoke();
        var outlooks = round.Outlooks.OfAll();
        var recommender = new Recommender(round);
        var endangered = Enumerable.Range(0, outlooks.Length)
            .Where(node => outlooks[node].Worst.BreachMsAct is not null && recommender.IsBelieved(node)).ToList();
        recommender.Plan();
        ImmutableArray<Recommendation> rows = [.. recommender.Ranked()];
        var reshards = ReshardPlan.Of(round, recommender);
        pause?.Invoke();
        // An operator need not be asked to divide a shard that the balancer is about to split.
        var advice = endangered
            .SelectMany(node => AdviceRules.For(round, node, outlooks[node].Worst, rows, recommender.HasChain(node)))
            .Where(advice => snapshot.Policy.Splits != SplitMode.Automatic
                || !reshards.Any(split => split.Cause == ReshardCause.Overload && split.Shards[0] == advice.Shard));
        return new Decision
        {
            Strategy = snapshot.Policy.Mode.ToString().ToLowerInvariant(),
            PolicyVersion = snapshot.Policy.Version,
            Recommendations = rows,
            Reshards = reshards,
            ReadSpreads = new ReadSpreading(round).Changes(recommender),
            Advice = [.. advice],
            Outlooks = outlooks,
            Rejections = round.Refusals!.Counts(),
            Refusals = round.Refusals.OfShards(round.IsMoving),
            WhyNothing = rows.Length > 0 ? ""
                : snapshot.Policy.Mode == BalancerMode.Off ? "The balancer is off."
                : endangered.Count == 0 ? Explanations.NothingToDo(round, outlooks)
                : Explanations.AllDropped(round, outlooks[endangered.MaxBy(round.Worth.HarmOf)].Node),
        };
    }

    /// <summary>The drains and placement moves of <see cref="Decide"/> that can start now, for the time between two
    /// decisions. Moves for load are planned too and left out, so the room they need under the limits stays free.
    /// </summary>
    public static IEnumerable<Recommendation> Continue(ClusterSnapshot snapshot, long nowMs, ulong seed) =>
        Due(snapshot, nowMs, seed, PredictiveParts.All).Where(row => !row.Cause.IsForLoad());

    /// <summary>The leader transfers that relieve saturated nodes, for the time between two decisions.</summary>
    /// <inheritdoc cref="SurpriseRelief.Find"/>
    public static IEnumerable<Recommendation> Relieve(ClusterSnapshot second, long nowMs, ulong seed) =>
        SurpriseRelief.Find(second, nowMs, seed);

    /// <summary>The rows of <see cref="Decide"/> that start now, without all that only people read: in a simulation
    /// that would take most of the time.</summary>
    internal static IEnumerable<Recommendation> Due(
        ClusterSnapshot snapshot, long nowMs, ulong seed, PredictiveParts parts)
    {
        var recommender = new Recommender(new Round(snapshot, nowMs, seed, parts, isExplained: false));
        recommender.Plan();
        return recommender.Ranked().Where(row => row.ExecuteAtMs <= nowMs);
    }

    /// <summary>The same, and the split or merge that starts now, if there is one.</summary>
    internal static (IEnumerable<Recommendation> Moves, ReshardProposal? Reshard) DueWithReshard(
        ClusterSnapshot snapshot, long nowMs, ulong seed, PredictiveParts parts)
    {
        var round = new Round(snapshot, nowMs, seed, parts, isExplained: false);
        var recommender = new Recommender(round);
        recommender.Plan();
        return (recommender.Ranked().Where(row => row.ExecuteAtMs <= nowMs),
            ReshardPlan.Of(round, recommender).FirstOrDefault(each => each.StartMs <= nowMs && !each.NeedsApproval));
    }
}
