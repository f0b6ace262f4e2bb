using Microsoft.AspNetCore.Http;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Interfaces.Admin.Views;

namespace ShardStore.Node.Interfaces.Admin.Endpoints;

/// <summary>The command statistics of all nodes. They contain no keys or arguments.</summary>
internal sealed class CommandEndpoints(AdminContext context)
{
    public async Task GetAsync(HttpContext http)
    {
        var reading = await context.ReadAsync(http.RequestAborted);
        var own = CommandViews.Of(context.Source.Calls).ToArray();
        var (others, missing) = await OtherNodes.AskAsync(context, http, reading, AdminJson.Default.CommandsView);
        var view = new CommandsView
        {
            UnixMs = reading.UnixMs,
            Commands = [.. CommandViews.Sum(own.Concat(others.SelectMany(other => other.Commands)))],
            Transactions = others.Select(other => other.Transactions)
                .Aggregate(context.Source.Transactions, TransactionsView.Sum),
            MissingNodes = missing,
        };
        await AdminContext.WriteAsync(http, view, AdminJson.Default.CommandsView);
    }
}
