using System.CommandLine;
using ShardStore.Cli.Settings;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Shards.Telemetry;
using Spectre.Console;
using static ShardStore.Cli.Ctl.Screen;

namespace ShardStore.Cli.Ctl;

/// <summary>`ctl hotkeys` and `ctl bigkeys`.</summary>
internal static class KeyCommands
{
    private static readonly Setting<int> Limit = SettingKinds.Whole(
        "limit", "keys", 20, (1, KeyInventory.BigKeysMax), "How many keys to list.");

    private static readonly CtlView Hot = new("hotkeys", "List the most requested keys.", "keys/hot", DrawHot);
    private static readonly CtlView Big = new("bigkeys", "Scan the shards for the biggest keys.", "keys/big", DrawBig);

    public static Command BuildHot(Func<ParseResult, CtlSession> open) =>
        Build(Hot, open, (client, path, stop) => client.GetAsync(path, stop));

    public static Command BuildBig(Func<ParseResult, CtlSession> open) => Build(Big, open, GetWhenScannedAsync);

    private static Command Build(
        CtlView view, Func<ParseResult, CtlSession> open,
        Func<AdminClient, string, CancellationToken, Task<string>> get)
    {
        var command = new Command(view.Name, view.Help);
        var options = new SettingOptions(command, [Limit]);
        command.SetAction(async (parsed, stop) =>
        {
            var limit = new SettingValues(options.Given(parsed), _ => null, file: null).Get(Limit);
            using var session = open(parsed);
            return await session.ShowAsync(
                view, cancel => get(session.Client, $"{view.Path}?limit={limit}", cancel), ended: null, stop);
        });
        return command;
    }

    /// <summary>A node that is scanning holds each request for a moment, so this does not spin.</summary>
    private static async Task<string> GetWhenScannedAsync(AdminClient client, string path, CancellationToken stop)
    {
        while (true)
        {
            var json = await client.GetAsync(path, stop);
            if (client.Parse(json, AdminJson.Default.BigKeysView).ScanningNodes.Count == 0)
                return json;
        }
    }

    private static void DrawHot(AdminClient client, string json, IAnsiConsole screen)
    {
        var view = client.Parse(json, AdminJson.Default.HotKeysView);
        var table = Table("key", "slot>", "shard>", "node", "reads/s>", "writes/s>", "of node>");
        foreach (var row in view.Keys)
        {
            table.Row([
                .. CellsOf(row.Key), Text(row.Node), Text(Quantity.Number(row.ReadsPerSecond)),
                Text(Quantity.Number(row.WritesPerSecond)), Text($"{Quantity.Number(100 * row.Share)} %"),
            ]);
        }
        if (view.Keys.Count == 0)
            screen.Say($"No key stands out among the requests of the last {view.WindowSeconds} seconds.");
        else
            screen.Write(table);
        DrawNotes(screen, view.Keys.Select(row => row.Key), view.MissingNodes);
    }

    private static void DrawBig(AdminClient client, string json, IAnsiConsole screen)
    {
        var view = client.Parse(json, AdminJson.Default.BigKeysView);
        var table = Table("key", "slot>", "shard>", "node", "size>");
        foreach (var row in view.Keys)
            table.Row([.. CellsOf(row.Key), Text(row.Node), Text(Quantity.Bytes(row.Bytes))]);
        if (view.Keys.Count == 0)
            screen.Say("No keys were found.");
        else
            screen.Write(table);
        DrawNotes(screen, view.Keys.Select(row => row.Key), view.MissingNodes);
    }

    /// <summary>The quotes keep a key from passing for a hidden one, and show spaces at its ends.</summary>
    private static Cell[] CellsOf(KeyView key) =>
    [
        Text(key.Name is null ? "(hidden)" : $"\"{key.Name}\"{(key.IsTruncated ? "..." : "")}"),
        Text($"{key.Slot}"), Text($"{key.Shard}"),
    ];

    private static void DrawNotes(IAnsiConsole screen, IEnumerable<KeyView> keys, IReadOnlyList<string> missingNodes)
    {
        if (keys.Any(key => key.Name is null))
            screen.Say("The names of keys that your user may not read are hidden.");
        if (missingNodes.Count > 0)
            screen.Say($"The keys of nodes that did not respond are missing: {string.Join(", ", missingNodes)}.");
    }
}
