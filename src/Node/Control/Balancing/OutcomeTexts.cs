using ShardStore.Balancer;

namespace ShardStore.Node.Control.Balancing;

/// <summary>Verdicts in words.</summary>
internal static class OutcomeTexts
{
    public static string Verdict(MoveHelp help) => help switch
    {
        MoveHelp.Yes => "it helped",
        MoveHelp.No => "it did not help",
        MoveHelp.NotNeeded => "it was not needed",
        MoveHelp.CannotTell => "there are too few measurements to determine whether it helped",
        MoveHelp.Ordered => "it was requested by an operator, so its effect on load is not evaluated",
        MoveHelp.Placement => "it maintained the placement, so its effect on load is not evaluated",
        _ => "it is too early to determine whether it helped",
    };
}
