using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using Spectre.Console;
using static ShardStore.Cli.Ctl.Screen;

namespace ShardStore.Cli.Ctl;

/// <summary>Draws what demand costs the nodes, and how sure that is.</summary>
internal static class CostViews
{
    public static void Draw(AdminClient client, string json, IAnsiConsole screen)
    {
        var costs = client.Parse(json, AdminJson.Default.CostView);
        screen.Say(costs.Samples == 0
            ? "Nothing has been measured yet, so these are default values."
            : $"Estimated from {Quantity.Number(costs.Samples)} samples"
                + (costs.ResidualCores is { } left ? $", with a residual error of {Quantity.Number(left)} cores" : ""));
        var table = Table("operation", "cpu>", "margin>", "");
        table.Row(CostRow("a read", costs.ReadMicros, "µs"));
        table.Row(CostRow("a write on the leader", costs.WriteMicros, "µs"));
        table.Row(CostRow("a write on each follower", costs.FollowerWriteMicros, "µs"));
        table.Row(CostRow("a read on a follower", costs.FollowerReadMicros, "µs"));
        table.Row(CostRow("forwarding a request", costs.ForwardMicros, "µs"));
        table.Row(CostRow("coordinating a transaction", costs.TransactionMicros, "µs"));
        table.Row(CostRow("an idle node", costs.IdleCores, "cores"));
        screen.Write(table);
        if (costs is { LogEntryMicros: var entry, WritesPerLogEntry: { } writes })
        {
            screen.Say($"The costs of writes include {Quantity.Number(entry)} µs for each Raft entry, which holds "
                + $"{Quantity.Number(writes)} writes on average.");
        }
        var nodes = Table("node", "cores>", "overhead>", "for clients>", "speed>");
        foreach (var node in costs.Nodes)
        {
            nodes.Row(
                Text(node.Node), Text(Quantity.Number(node.Cores)), Text(Quantity.Number(node.UnattributedCores)),
                Text(Quantity.Number(node.EntryCores)), Text(Quantity.Number(node.Speed)));
        }
        screen.Write(nodes);
    }

    /// <summary>Two standard errors: that far from the true figure it is once in twenty.</summary>
    private static Cell[] CostRow(string what, CostFigureView figure, string unit) =>
    [
        Text(what), Text(Quantity.Number(figure.Value)),
        Text(figure.Error is { } error ? Quantity.Number(2 * error) : "?"), Text(unit),
    ];
}
