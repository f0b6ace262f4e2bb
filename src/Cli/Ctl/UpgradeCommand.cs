using System.CommandLine;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using Spectre.Console;
using static ShardStore.Cli.Ctl.Screen;

namespace ShardStore.Cli.Ctl;

/// <summary>`ctl upgrade status` and `ctl upgrade finalize`.</summary>
internal static class UpgradeCommand
{
    private static readonly CtlView View = new(
        "status", "Show each node's release, whether a rollback is possible, and which features wait.", "upgrade",
        Draw);

    public static Command Build(Func<ParseResult, CtlSession> open)
    {
        var status = new Command(View.Name, View.Help);
        var finalize = new Command(
            "finalize", "Enable the formats and features of this release. A rollback is impossible afterward.");
        var command = new Command("upgrade", "Show or finalize an upgrade.") { status, finalize };
        command.SetAction((parsed, stop) => RunAsync(open(parsed), isFinalizing: false, stop));
        status.SetAction((parsed, stop) => RunAsync(open(parsed), isFinalizing: false, stop));
        finalize.SetAction((parsed, stop) => RunAsync(open(parsed), isFinalizing: true, stop));
        return command;
    }

    private static async Task<int> RunAsync(CtlSession opened, bool isFinalizing, CancellationToken stop)
    {
        using var session = opened;
        return isFinalizing
            ? await session.ShowAsync(View, ct => session.Client.PostAsync("upgrade/finalize", ct), _ => true, stop)
            : await session.ShowAsync(View, stop);
    }

    private static void Draw(AdminClient client, string json, IAnsiConsole screen)
    {
        var upgrade = client.Parse(json, AdminJson.Default.UpgradeView);
        screen.Say(upgrade.IsFinalized
            ? $"The upgrade to {upgrade.Release} is finalized."
            : $"The upgrade to {upgrade.Release} is not finalized. The cluster writes the formats of "
                + $"{upgrade.FormatRelease}.");
        screen.Say(upgrade switch
        {
            { RollbackRelease: { } release } => $"A rollback to {release} is possible, one node at a time.",
            { IsFinalized: true } => "A rollback to an older release is not possible.",
            _ => "A rollback is not possible, because a finalization was interrupted. Run it again.",
        });
        var table = Table("node", "release");
        foreach (var node in upgrade.Nodes)
            table.Row(Text(node.Name), Text(node.Release ?? "unknown (down)", node.Release is null ? "red" : ""));
        screen.Write(table);
        List(screen, "These features wait for ctl upgrade finalize:", upgrade.PendingFeatures);
        List(screen, "The upgrade cannot be finalized yet:", upgrade.Obstacles);
    }

    private static void List(IAnsiConsole screen, string heading, IReadOnlyList<string> items)
    {
        if (items.Count > 0)
            screen.Say(heading);
        foreach (var item in items)
            screen.Say($"- {item}");
    }
}
