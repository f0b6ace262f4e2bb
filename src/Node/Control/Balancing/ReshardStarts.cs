using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;

namespace ShardStore.Node.Control.Balancing;

/// <summary>Turns the splits, merges and read spreading that the planner wants into commands, as far as the policy
/// allows them without an operator.</summary>
internal static class ReshardStarts
{
    public static IEnumerable<MetaCommand> Due(MetaView view, ControllerRound round, ShardLayouts layouts)
    {
        var policy = round.Snapshot.Policy;
        if (policy.Mode == BalancerMode.Off)
        {
            return view.Shards.Where(shard => shard.SpreadSinceMs > 0)
                .Select(shard => new SpreadReads(shard.Id, IsOn: false, "the balancer is off"));
        }
        var isAutomatic = policy.Execution == ExecutionMode.Automatic;
        var spreads = round.Decision.ReadSpreads.Where(spread => isAutomatic || !spread.IsOn)
            .Select(spread => new SpreadReads((int)spread.Shard.Value, spread.IsOn, spread.Explanation));
        var maySplit = isAutomatic && policy.Splits == SplitMode.Automatic && view.Reshards.Active is null
            && round.Snapshot.HasAllSizes;
        var starts = round.Decision.Reshards
            .Where(proposal => maySplit && proposal.StartMs <= round.AtMs && IsInformed(proposal))
            .Where(proposal => !proposal.NeedsApproval && !proposal.Shards.Any(IsCoolingDown)).Take(1)
            .Select(proposal => new StartReshard(
                proposal.Kind, [.. proposal.Shards.Select(id => (int)id.Value)], proposal.Cuts, proposal.Explanation)
            { IsPlanned = true });
        return [.. spreads, .. starts];

        // Otherwise, a copy that has failed or that an operator has cancelled would start again in the next round.
        bool IsCoolingDown(ShardId shard) => view.Reshards.HasFailedSince(
            (int)shard.Value, round.AtMs - (1000.0 * policy.Limits.CooldownSeconds));

        // Until the nodes have answered, the planner assumes an even load per slot and may cut in the wrong place.
        bool IsInformed(ReshardProposal proposal) => proposal.Cause != ReshardCause.Overload
            || layouts.IsMeasured(view.Map.Shard((int)proposal.Shards[0].Value)!);
    }
}
