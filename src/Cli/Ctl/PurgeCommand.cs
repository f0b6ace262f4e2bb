using System.CommandLine;
using System.Diagnostics;
using System.Text.Json;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using Spectre.Console;

namespace ShardStore.Cli.Ctl;

/// <summary>`ctl purge`: returns once deleted data has left the files of all nodes.</summary>
internal static class PurgeCommand
{
    private static readonly TimeSpan s_requestTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan s_reportPeriod = TimeSpan.FromSeconds(15);

    /// <summary>The command gives up if no node makes progress for this long.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(10);

    /// <summary>The same once the nodes that answer are done. A single answer may have been lost or late.</summary>
    private static readonly TimeSpan s_missingPatience = TimeSpan.FromSeconds(5);

    private static readonly CtlView View = new(
        "purge", "Remove everything that has been deleted or overwritten from the files of all nodes.", "purges", Draw)
    {
        Judge = (client, json) => Parse(client, json).IsDone ? ExitCode.Done : ExitCode.Failed,
    };

    public static Command Build(Func<ParseResult, CtlSession> open)
    {
        var command = new Command(View.Name, View.Help);
        command.SetAction(async (parsed, stop) =>
        {
            using var session = open(parsed);
            using var client = new AdminClient(session.Client.Root, s_requestTimeout);
            var view = await LongCommand.RunAsync(
                parsed, session.AsJson, (progress, token) => RunAsync(client, progress.Say, token), stop);
            var json = JsonSerializer.Serialize(view, AdminJson.Default.PurgeView);
            return await session.ShowAsync(View, _ => Task.FromResult(json), _ => true, stop);
        });
        return command;
    }

    private static async Task<PurgeView> RunAsync(AdminClient client, Action<string> say, CancellationToken stop)
    {
        var view = Parse(client, await client.PostAsync(View.Path, stop));
        var (unchanged, unreported) = (Stopwatch.StartNew(), Stopwatch.StartNew());
        while (!view.IsDone && unchanged.Elapsed < PatienceFor(view))
        {
            await Task.Delay(s_poll, stop);
            var next = await PollAsync(client, view, stop);
            if (!next.Nodes.SequenceEqual(view.Nodes))
                unchanged.Restart();
            view = next;
            if (unreported.Elapsed < s_reportPeriod)
                continue;
            unreported.Restart();
            foreach (var node in view.Nodes.Where(node => node.WaitsFor is not null))
                say(Progress(node));
        }
        return view;
    }

    private static TimeSpan PatienceFor(PurgeView view) =>
        view.Nodes.Any(node => node.WaitsFor is not null) ? s_patience : s_missingPatience;

    /// <summary>A node postpones requests during an election, which must not end a purge of hours.</summary>
    private static async Task<PurgeView> PollAsync(AdminClient client, PurgeView last, CancellationToken stop)
    {
        try
        {
            return Parse(client, await client.GetAsync($"{View.Path}/{last.Id}", stop));
        }
        catch (AdminProblemException problem) when (problem.IsPostponed)
        {
            return last;
        }
    }

    private static PurgeView Parse(AdminClient client, string json) => client.Parse(json, AdminJson.Default.PurgeView);

    private static string Progress(NodePurgeView node) =>
        $"{node.Name} has rewritten {Quantity.Bytes(node.RewrittenBytes)}, and waits for {node.WaitsFor}.";

    private static void Draw(AdminClient client, string json, IAnsiConsole screen)
    {
        var view = Parse(client, json);
        if (view.IsDone)
        {
            screen.Say($"Purged {string.Join(", ", view.Nodes.Select(node => node.Name))}. Backups and exports still "
                + "contain what was deleted.");
            return;
        }
        screen.Say("The purge is not complete. Resolve the following, and run the command again:");
        foreach (var name in view.MissingNodes)
            screen.Say($"{name} could not be reached, and still has its deleted data.");
        foreach (var node in view.Nodes)
        {
            if (node.WaitsFor is not null)
                screen.Say(Progress(node));
            if (node.KeptFile is { } file)
                screen.Say($"{node.Name} has the RDB file {file} from before the purge. Delete it.");
        }
    }
}
