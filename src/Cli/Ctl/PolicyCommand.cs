using System.CommandLine;
using System.Text.Json;
using ShardStore.Cli.Files;
using ShardStore.Cli.Settings;
using ShardStore.Node;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using Spectre.Console;

namespace ShardStore.Cli.Ctl;

/// <summary>`ctl policy` with `get`, `check FILE`, `set FILE`, `history`, `rollback VERSION` and `schema`.</summary>
internal static class PolicyCommand
{
    private static readonly Setting<int> Version = SettingKinds.Whole(
        "version", "", 0, (0, int.MaxValue), "Policy version. Version 0 is the built-in default.");

    private static readonly CtlView View = new("policy", "Print the policy document.", "policy", Draw);

    public static Command Build(Func<ParseResult, CtlSession> open)
    {
        var get = new Command("get", View.Help);
        get.SetAction(async (parsed, stop) =>
        {
            using var session = open(parsed);
            return await session.ShowAsync(DocumentView(parsed.InvocationConfiguration.Error), stop);
        });
        return new Command("policy", "Show or change the balancing policy.")
        {
            get,
            OfFile(open, "check", "Preview what a policy document would change, without applying it.", CheckAsync),
            OfFile(open, "set", "Replace the policy document.", SetAsync),
            Of(open, PolicyViews.History),
            RollBack(open),
            Of(open, PolicyViews.Schema),
        };
    }

    private static Command Of(Func<ParseResult, CtlSession> open, CtlView view)
    {
        var command = new Command(view.Name, view.Help);
        command.SetAction(async (parsed, stop) =>
        {
            using var session = open(parsed);
            return await session.ShowAsync(view, stop);
        });
        return command;
    }

    private static Command OfFile(
        Func<ParseResult, CtlSession> open, string name, string help,
        Func<CtlSession, JsonElement, CancellationToken, Task<int>> run)
    {
        var file = new Argument<string>("file") { Description = "JSON document in the format of `policy get`." };
        var command = new Command(name, help) { file };
        command.SetAction(async (parsed, stop) =>
        {
            var document = Read(parsed.GetValue(file) ?? "");
            using var session = open(parsed);
            return await run(session, document, stop);
        });
        return command;
    }

    private static Command RollBack(Func<ParseResult, CtlSession> open)
    {
        var version = new Argument<string>("version")
        {
            Description = "Version as shown by `ctl policy history`. Version 0 is the built-in default.",
        };
        var command = new Command("rollback", "Restore an earlier version of the policy as a new version.")
        {
            version,
        };
        command.SetAction(async (parsed, stop) =>
        {
            var number = Arguments.Get(Version, parsed.GetValue(version));
            using var session = open(parsed);
            var old = await session.Client.GetAsync(
                $"policy/versions/{number}", AdminJson.Default.PolicyView, stop);
            return await SetAsync(session, old.Document, stop);
        });
        return command;
    }

    private static async Task<int> CheckAsync(CtlSession session, JsonElement document, CancellationToken stop)
    {
        var checkedPolicy = await session.Client.PostAsync(
            "policy/check", new PolicyView(0, document), AdminJson.Default.PolicyView, stop);
        return await session.ShowAsync(PolicyViews.Check, _ => Task.FromResult(checkedPolicy), ended: null, stop);
    }

    /// <summary>Names the version it replaces: another operator's change in between is refused, not overwritten.
    /// </summary>
    private static async Task<int> SetAsync(CtlSession session, JsonElement document, CancellationToken stop)
    {
        var client = session.Client;
        var current = await client.GetAsync("policy", AdminJson.Default.PolicyView, stop);
        var stored = await client.PutAsync(
            "policy", new PolicyView(current.Version, document), AdminJson.Default.PolicyView, stop);
        return await session.ShowAsync(View, _ => Task.FromResult(stored), ended: null, stop);
    }

    private static JsonElement Read(string path)
    {
        using var document = JsonDocument.Parse(PolicyFile.Read(path, $"FILE '{path}'"));
        return document.RootElement.Clone();
    }

    /// <summary>The document alone, so that what goes into a file can be set again.</summary>
    private static CtlView DocumentView(TextWriter errors) => View with
    {
        Draw = (client, json, screen) =>
        {
            var policy = client.Parse(json, AdminJson.Default.PolicyView);
            errors.WriteLine($"version {policy.Version}");
            screen.Profile.Out.Writer.WriteLine(JsonSerializer.Serialize(policy.Document, IndentedJson.Options));
        },
    };

    private static void Draw(AdminClient client, string json, IAnsiConsole screen)
    {
        var policy = client.Parse(json, AdminJson.Default.PolicyView);
        screen.Say($"version {policy.Version}");
        screen.Profile.Out.Writer.WriteLine(JsonSerializer.Serialize(policy.Document, IndentedJson.Options));
        foreach (var warning in policy.Warnings ?? [])
            screen.Say($"warning: {warning}");
    }
}
