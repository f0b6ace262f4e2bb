using System.Globalization;

namespace ShardStore.Balancer.Learning;

/// <summary>Says in a sentence or two what an agent chose, why, and who has the say.</summary>
internal static class ChoiceText
{
    public static string Of(LearnedAgent agent, ArmChoice choice, KnobHand hand)
    {
        var arm = KnobArm.All.First(arm => arm.Name == agent.Arms[choice.Arm]);
        var text = $"The agent {arm.Deed}"
            + (choice.Arm == 0 ? "" : $" ({Knobs(arm.Knobs)})") + Reason(choice);
        return hand switch
        {
            KnobHand.OwnForComparison => text + " For an hour the policy's own values are in force, to compare with.",
            KnobHand.OwnInShadow => text + " The policy's own values are in force: the agent is in the shadow.",
            KnobHand.OwnAfterFall => text + " The policy's own values are in force: with the agent's it cost more.",
            KnobHand.OwnWhileDraining =>
                text + " Until the node that is being drained is empty, the policy's own values are in force.",
            _ => text,
        };
    }

    private static string Reason(ArmChoice choice)
    {
        var (arm, estimate, figure) = choice;
        var (change, doubt) = (Percent(Math.Abs(estimate.Change)), Percent(estimate.Deviation));
        return arm == 0 ? ": no other setting is surely better here."
            : !estimate.IsTested ? $" and expects {change} less cost, give or take {doubt}"
                + (figure < 0 ? "." : $", mostly for {ClusterContext.Figures[figure].Words}.")
            : estimate.Change < 0
                ? $": it would have cost {change} less in this cluster's last days, give or take {doubt}."
            : ": it was worth most elsewhere, and in this cluster's last days nothing else was clearly better.";
    }

    private static string Knobs(TuningKnobs knobs) => $"price of waiting × {Number(knobs.WaitingFactor)}, spread × "
        + $"{Number(knobs.SpreadFactor)}, sight × {Number(knobs.SightFactor)}";

    private static string Number(double value) => value.ToString("0.###", CultureInfo.InvariantCulture);

    private static string Percent(double share) => share.ToString("0 %", CultureInfo.InvariantCulture);
}
