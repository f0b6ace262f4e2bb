using Microsoft.AspNetCore.Http;
using ShardStore.Engine;
using ShardStore.Node.Control.Recovery;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Interfaces.Admin.Endpoints;

/// <summary>Plans and applies the recovery from a lost majority.</summary>
internal sealed class RecoveryEndpoints(AdminContext context)
{
    public Task PlanAsync(HttpContext http)
    {
        Query.Only(http, "lost");
        var lost = http.Request.Query["lost"].ToString();
        return lost.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) is [_, ..] names
            ? AnswerAsync(http, names, plan => ViewWithTransactionsAsync(http, plan))
            : throw AdminProblem.BadQuery("lost", lost, "the comma-separated names of the lost nodes");
    }

    public async Task ApplyAsync(HttpContext http)
    {
        var request = await AdminContext.BodyAsync(http, AdminJson.Default.RecoveryRequest);
        if (request.Lost is not [_, ..])
            throw AdminProblem.BadBody("lost: must be an array with the names of the lost nodes");
        await AnswerAsync(http, request.Lost, async plan =>
        {
            long[] empty = [.. plan.Shards.Where(shard => shard.IsEmpty).Select(shard => (long)shard.Range.Id)];
            if (empty.Length > 0 && !request.AllowEmpty)
            {
                throw AdminProblem.Refused($"no replica of shards {AdminProblem.Ranges(empty)} has survived; restore "
                    + "a backup into a new cluster, or pass --allow-empty to continue without their keys");
            }
            if (plan.HasWork)
                await context.Source.Recovery.ApplyAsync(plan, http.RequestAborted);
            return ViewOf(plan);
        });
    }

    private static RecoveryView ViewOf(RecoveryPlan plan)
    {
        var shards = plan.Shards.Where(shard => !shard.IsParent).Select(shard => new RecoveredShardView(
            shard.Range.Id, shard.Range.FirstSlot, shard.Range.LastSlot,
            shard.IsEmpty ? null : GroupOf(shard.Replica.Node, shard.LastMs)));
        return new RecoveryView(
            [.. plan.Lost.Select(node => node.Name)],
            [.. plan.Layout.Nodes.Except(plan.Lost).Select(node => node.Name)],
            plan.Metadata is { } metadata ? GroupOf(metadata.State.Node, metadata.LastMs) : null,
            [.. shards.OrderBy(shard => shard.Shard)])
        {
            FinalizesUpgrade = plan.Layout.Cluster.FinalizedLevel < CommandLevel.Current,
            Backup = plan.Layout.Cluster.Backup?.Location,
        };

        // The entry's time comes from a clock that may have been ahead of the operator's.
        RecoveredGroupView GroupOf(int number, long lastMs) => new(
            Array.Find(plan.Layout.Nodes, node => node.Number == number)?.Name ?? $"node {number}",
            lastMs - ClusterClock.AgreementMs);
    }

    private async Task<RecoveryView> ViewWithTransactionsAsync(HttpContext http, RecoveryPlan plan)
    {
        var (found, isPartial) = await context.Source.Recovery.FindIncompleteAsync(plan, http.RequestAborted);
        var reading = await context.ReadAsync(http.RequestAborted);
        return ViewOf(plan) with
        {
            IncompleteTransactions = [.. found.Select(each => new IncompleteTransactionView(
                each.CommittedMs > 0 ? each.CommittedMs : null, PartsOf(each.Applied), PartsOf(each.Missing)))],
            IsTransactionListPartial = isPartial,
        };

        TransactionPartView[] PartsOf(TransactionTrace[] traces) => Array.ConvertAll(traces, trace =>
        {
            var keys = trace.Keys.Select(key => KeyName.Of(key)).Distinct()
                .Select(name => KeyNames.ViewOf(name, context, http, reading));
            return new TransactionPartView(trace.Shard, [.. keys], trace.HasAllKeys);
        });
    }

    private async Task AnswerAsync(
        HttpContext http, IReadOnlyList<string> lost, Func<RecoveryPlan, Task<RecoveryView>> act)
    {
        try
        {
            var plan = await context.Source.Recovery.PlanAsync(lost, http.RequestAborted);
            var view = await context.Source.ViewAsync(http.RequestAborted);
            var isComplete = !plan.HasWork && plan.HasLeaders && context.Source.Users.IsCurrent
                && view.Nodes.Length == plan.Layout.Nodes.Length && view.Shards.All(shard => shard.LeaderNode != 0);
            await AdminContext.WriteAsync(
                http, await act(plan) with { IsComplete = isComplete }, AdminJson.Default.RecoveryView);
        }
        catch (RecoveryException failure)
        {
            throw failure.IsTemporary ? AdminProblem.Later(failure.Message) : AdminProblem.Refused(failure.Message);
        }
    }
}
