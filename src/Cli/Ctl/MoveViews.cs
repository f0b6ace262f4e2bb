using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using Spectre.Console;
using static ShardStore.Cli.Ctl.Screen;

namespace ShardStore.Cli.Ctl;

/// <summary>Draws moves and proposals.</summary>
internal static class MoveViews
{
    public static void DrawMigrations(AdminClient client, string json, IAnsiConsole screen) =>
        Draw(client.Parse(json, AdminJson.Default.IReadOnlyListMigrationView), screen);

    public static void Draw(IReadOnlyList<MigrationView> migrations, IAnsiConsole screen)
    {
        if (migrations.Count == 0)
        {
            screen.Say("no migrations");
            return;
        }
        var table = Table("id>", "shard>", "from", "to", "kind", "stage", "moved>", "sent>", "speed>", "reads>",
            "held>", "left>", "started", "why");
        foreach (var move in migrations)
        {
            table.Row(
                Text($"{move.Id}"), Text($"{move.Shard}"), Text(move.From), Text(move.To),
                Text(Terms.InTable(screen, move.Kind)),
                Text(Terms.InTable(screen, move.Stage), move.Stage is "Failed" or "RollingBack" ? "red" : ""),
                Text($"{Quantity.Bytes(move.BytesMoved)} of {Quantity.Bytes(move.BytesTotal)}"),
                Text(Quantity.Bytes(move.BytesOnWire)), Text(Quantity.Bytes(move.BytesPerSecond) + "/s"),
                Text($"{move.ReadPercent} %"), Text(move.HeldMs is { } heldMs ? Quantity.Ms(heldMs) : "-"),
                Text(move.SecondsLeft is { } left ? Quantity.Seconds(left) : "-"),
                Text(Quantity.Time(move.StartedUnixMs)), Text(move.Problem ?? move.Reason));
        }
        screen.Write(table);
        foreach (var move in migrations.Where(move => move.LimitedBy is not null))
        {
            screen.Say($"Move {move.Id} is limited by {move.LimitedBy}. Clients write "
                + $"{Quantity.Bytes(move.WrittenBytesPerSecond ?? 0)}/s to the shard"
                + (move.SlowsWriters == true ? ", and are slowed down until the copy has caught up." : "."));
        }
    }

    public static void DrawRecommendations(AdminClient client, string json, IAnsiConsole screen)
    {
        var rows = client.Parse(json, AdminJson.Default.IReadOnlyListRecommendationView);
        if (rows.Count == 0)
        {
            screen.Say("no recommendations");
            return;
        }
        var table = Table("id>", "state", "rank>", "urgency>", "shard>", "from", "to", "kind", "breach P50",
            "breach alert", "move>", "deadline", "planned", "rejected>", "why");
        foreach (var row in rows)
        {
            table.Row(
                Text(row.Id?.ToString()), Text(StateOf(row), row.NeedsApproval ? "yellow" : ""),
                Text(row.Rank == 0 ? "-" : $"{row.Rank}"),
                Text(Quantity.Number(row.Urgency), row.Urgency >= 70 ? "red" : ""),
                Text($"{row.Shard}"), Text(row.From), Text(row.To),
                Text(KindOf(Terms.InTable(screen, row.Kind), row.SwappedFor)),
                Text(Quantity.Time(row.BreachUnixMsP50)), Text(Quantity.Time(row.BreachUnixMsAct)),
                Text(Quantity.Seconds(row.MoveSeconds)), Text(Quantity.Time(row.DeadlineUnixMs)),
                Text(Quantity.Time(row.ExecuteUnixMs)), Text($"{row.Rejected.Count}"), Text(row.Reason));
        }
        screen.Write(table);
    }

    /// <summary>What was done to the other half of a swap along with the one that was named; empty for a move that
    /// stands alone.</summary>
    public static string OtherHalf(RecommendationView row) => row.SwappedFor is { } shard
        ? $"; so is the other half of the swap, recommendation {row.SwapId} (shard {shard} from {row.To} to {row.From})"
        : "";

    public static string KindOf(string kind, int? swappedFor) =>
        swappedFor is { } shard ? $"{kind}, swap with {shard}" : kind;

    /// <summary>With the end of what does not last.</summary>
    private static string StateOf(RecommendationView row) => row switch
    {
        { NeedsApproval: true } => "proposed, needs approval",
        { State: "approved", ApprovedUntilUnixMs: { } until } => $"approved until {Quantity.Time(until)}",
        { State: "vetoed", VetoedUntilUnixMs: { } until } => $"vetoed until {Quantity.Time(until)}",
        { MigrationId: { } migration } => $"{row.State} (m{migration})",
        _ => row.State,
    };
}
