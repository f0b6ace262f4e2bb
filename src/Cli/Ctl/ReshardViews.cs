using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using Spectre.Console;
using static ShardStore.Cli.Ctl.Screen;

namespace ShardStore.Cli.Ctl;

/// <summary>Draws splits and merges.</summary>
internal static class ReshardViews
{
    public static void DrawOne(AdminClient client, string json, IAnsiConsole screen) =>
        Draw([client.Parse(json, AdminJson.Default.ReshardView)], screen);

    public static void DrawAll(AdminClient client, string json, IAnsiConsole screen)
    {
        var all = client.Parse(json, AdminJson.Default.ReshardsView);
        if (all.Reshards.Count == 0)
            screen.Say("no splits or merges");
        else
            Draw(all.Reshards, screen);
        screen.Say($"{(all.Proposals.Count == 0 ? "no proposals" : "proposals")} (splits: {all.Splits})");
        if (all.Proposals.Count == 0)
            return;
        var table = Table("command", "state", "cause", "planned", "why");
        foreach (var proposal in all.Proposals)
        {
            table.Row(
                Text(proposal.Command), proposal.NeedsApproval ? Text("needs approval", "yellow") : Text("proposed"),
                Text(proposal.Cause), Text(Quantity.Time(proposal.StartUnixMs)), Text(proposal.Reason));
        }
        screen.Write(table);
    }

    private static void Draw(IReadOnlyList<ReshardView> reshards, IAnsiConsole screen)
    {
        var table = Table("id>", "kind", "stage", "old shards", "new shards", "size>", "started", "took>", "why");
        foreach (var one in reshards)
        {
            table.Row(
                Text($"{one.Id}"), Text(one.Kind), Text(one.Stage, one.Stage == "Failed" ? "red" : ""),
                Text(Listed(one.Parents)), Text(Listed(one.Children)),
                Text(one.Bytes > 0 ? Quantity.Bytes(one.Bytes) : null), Text(Quantity.Time(one.StartedUnixMs)),
                Text(one.EndedUnixMs is { } endedMs ? Quantity.Seconds((endedMs - one.StartedUnixMs) / 1000.0) : null),
                Text(one.Error ?? one.Reason));
        }
        screen.Write(table);
    }

    private static string Listed(IEnumerable<ShardRangeView> shards) =>
        string.Join(", ", shards.Select(shard => $"{shard.Id} ({shard.FirstSlot}-{shard.LastSlot})"));
}
