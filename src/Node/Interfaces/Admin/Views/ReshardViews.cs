using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Interfaces.Admin.Views;

/// <summary>Splits and merges: those on record, and those that the controller's last round proposes.</summary>
internal static class ReshardViews
{
    public static ReshardsView All(ClusterReading reading, ControllerRound? round)
    {
        var (view, policy) = (reading.View, reading.Policy);
        var mode = PolicyInForce.Resolve(policy, view).Splits!.Value;
        var needsApproval = mode != SplitMode.Automatic || policy.Execution != ExecutionMode.Automatic;
        var proposals = (round?.Decision.Reshards ?? []).Where(proposal => IsOpen(view, proposal));
        return new ReshardsView
        {
            Reshards = [.. view.Reshards.Records.Values.Select(record => Of(reading, record))],
            Proposals = [.. proposals.Select(proposal => Of(proposal, needsApproval))],
            Splits = Words.Camel(mode.ToString()),
        };
    }

    public static string CountReason(MetaView view, BalancingPolicy policy)
    {
        var start = view.SplitsByDefault ? $"its default of {view.FoundingShards}" : $"{view.FoundingShards}";
        var later = (PolicyInForce.Resolve(policy, view).Splits, policy.Mode, policy.Execution) switch
        {
            (SplitMode.Off, _, _) or (_, BalancerMode.Off, _) => "the balancer does not split or merge shards",
            (SplitMode.Automatic, _, ExecutionMode.Automatic) => "the balancer splits shards as needed",
            _ => "splits and merges need approval",
        };
        return $"The cluster started with {start} {(view.FoundingShards == 1 ? "shard" : "shards")}, and {later}.";
    }

    public static ReshardView Of(ClusterReading reading, ReshardRecord record) => new()
    {
        Id = record.Id,
        Kind = Words.Camel(record.Kind.ToString()),
        Stage = record.Stage.ToString(),
        Parents = [.. record.Parents.Select(Of)],
        Children = [.. record.Children.Select(Of)],
        StartedUnixMs = record.StartedMs,
        EndedUnixMs = record.IsOver ? record.EndedMs : null,
        Bytes = record.Bytes,
        Reason = reading.Names.In(record.Reason),
        Error = record.Error.Length > 0 ? reading.Names.In(record.Error) : null,
    };

    /// <summary>The round may be older than the start of the split or merge that it proposes.</summary>
    private static bool IsOpen(MetaView view, ReshardProposal proposal) => proposal.Shards.All(shard =>
        view.Map.Shard(shard.Value) is not null && view.Reshards.Active?.Shards.Contains(shard.Value) != true);

    private static ShardRangeView Of(ShardRange range) => new(range.Id, range.FirstSlot, range.LastSlot);

    private static ReshardProposalView Of(ReshardProposal proposal, bool needsApproval)
    {
        int[] shards = [.. proposal.Shards.Select(shard => shard.Value)];
        return new ReshardProposalView
        {
            Kind = Words.Camel(proposal.Kind.ToString()),
            Shards = shards,
            Cuts = proposal.Cuts,
            Cause = Words.Camel(proposal.Cause.ToString()),
            Reason = proposal.Explanation,
            StartUnixMs = proposal.StartMs,
            NeedsApproval = needsApproval || proposal.NeedsApproval,
            Command = proposal.Kind == ReshardKind.Split
                ? $"ctl split {shards[0]} --at {string.Join(',', proposal.Cuts)}"
                : $"ctl merge {string.Join(' ', shards)}",
        };
    }
}
