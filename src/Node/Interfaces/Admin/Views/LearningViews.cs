using System.Security.Cryptography;
using System.Text.Json;
using ShardStore.Balancer;
using ShardStore.Balancer.Learning;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Interfaces.Admin.Contracts;
using static System.FormattableString;

namespace ShardStore.Node.Interfaces.Admin.Views;

/// <summary>Reports what the tuning agent has learned, from what evidence, and what it does about it.</summary>
internal static class LearningViews
{
    public static LearningView Of(MetaView view, BalancingPolicy policy)
    {
        var stored = view.Learning?.State;
        var state = stored?.LatencyTargetMs == policy.Agent.LatencyTargetMs ? stored : new LearningState();
        var isDraining = view.Nodes.Any(node => node.Draining
            && view.Map.Shards.Any(shard => shard.Replicas.Any(replica => replica.Node == node.Number)));
        var (guard, hand) = (state.Guard, TuningAgent.HandOf(policy, state, isDraining));
        var learned = policy.Learning == LearningMode.Off ? null : Learned(state, policy, hand);
        return new LearningView
        {
            Mode = Words.Camel(policy.Learning.ToString()),
            AgentSha256 = DigestOf(state),
            Training = Invariant($"online, {state.Intervals} intervals on this cluster"),
            Falls = guard.Falls,
            CostRatio = guard.Expected > 0 ? guard.AgentCost / guard.Expected : null,
            AgentIntervals = guard.AgentIntervals,
            Arms = [],
            Learned = learned,
            Choices = [.. (view.Learning?.Choices ?? []).Select(Choice)],
        };
    }

    private static string DigestOf(LearningState state) => Convert.ToHexStringLower(
        SHA256.HashData(JsonSerializer.SerializeToUtf8Bytes(state, MetaJson.Default.LearningState)));

    private static LearnedView Learned(LearningState state, BalancingPolicy policy, KnobHand hand)
    {
        var setting = state.Choice.Within(policy);
        return new LearnedView
        {
            Sentences =
            [
                $"{Finding(state.Belief.Knee())}; {Action(setting, hand)}"
                    + $"{(setting.CpuThreshold is null ? " of" : " instead of")} "
                    + $"{Words.Percent(policy.Triggers.Threshold)}{Reason(hand)}.",
                MoveSentence("leader transfer", state.Transfers, setting.TransferPrice),
                MoveSentence("replica move", state.Copies, setting.CopyPrice),
                .. EvidenceSentences(state, policy),
            ],
            InForce = Words.Camel(hand.ToString()),
            Knee = state.Belief.Knee(),
            Threshold = setting.CpuThreshold ?? policy.Triggers.Threshold,
            TransferPrice = setting.TransferPrice,
            CopyPrice = setting.CopyPrice,
            Evidence =
            [
                .. state.Evidence.Select(
                    bin => new LearningEvidenceView(bin.Percent / 100.0, bin.Seconds, bin.Degraded / bin.Seconds)),
            ],
        };
    }

    private static IEnumerable<string> EvidenceSentences(LearningState state, BalancingPolicy policy)
    {
        var interval = Phrases.Duration(TuningAgent.IntervalSeconds(policy));
        yield return state.Evidence.IsEmpty
            ? $"There is no evidence yet. The agent learns from client requests every {interval}."
            : Invariant($"A node is degraded in a second in which its p99 exceeds {state.LatencyTargetMs} ms or more ")
                + $"than 1 % of its requests fail. The load is mostly {(state.IsMostlyWrites ? "writes" : "reads")}.";
        if (!state.Evidence.IsEmpty && state.Evidence.All(bin => bin.Degraded > bin.Seconds / 2))
            yield return "The nodes are degraded at every load. Check them, or raise agent.latencyTargetMs.";
    }

    private static string MoveSentence(string move, MoveCost cost, double price) => Math.Round(cost.Moves) == 0
        ? $"No {move} has been measured recently."
        : Invariant($"A {move} degrades {cost.SecondsPerMove():0.0} node-seconds ({cost.Moves:0} measured recently); ")
            + (price == 1 ? "its price is unchanged." : Invariant($"the agent multiplies its price by {price}."));

    private static LearningChoiceView Choice(LearningChoice choice)
    {
        var setting = choice.Setting;
        var prices = setting is { TransferPrice: 1, CopyPrice: 1 } ? ""
            : Invariant($", with transfers at {setting.TransferPrice} × and copies at {setting.CopyPrice} × the price");
        return new LearningChoiceView(
            choice.AtMs, setting == TuningKnobs.Neutral ? "own" : "learned", Words.Camel(choice.Hand.ToString()),
            $"{Finding(choice.Knee)}; {Action(setting, choice.Hand)}{prices}{Reason(choice.Hand)}.",
            choice.PolicyVersion);
    }

    private static string Finding(double? knee) => knee is { } found
        ? $"Latency degrades above {Words.Percent(found)} CPU on these nodes"
        : "Latency has not been seen to degrade with load";

    private static string Action(TuningKnobs setting, KnobHand hand) =>
        (hand == KnobHand.Agent ? "acting at " : "the agent would act at ")
        + (setting.CpuThreshold is { } threshold ? Words.Percent(threshold) : "the policy's threshold");

    private static string Reason(KnobHand hand) => hand switch
    {
        KnobHand.OwnInShadow => " (shadow mode)",
        KnobHand.OwnAfterFall => " (suspended, because it cost more than the untuned planner)",
        KnobHand.OwnWhileDraining => " (suspended while a node drains)",
        _ => "",
    };
}
