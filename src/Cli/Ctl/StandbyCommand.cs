using System.CommandLine;
using System.Diagnostics;
using System.Text.Json;
using ShardStore.Cli.Settings;
using ShardStore.Node;
using ShardStore.Node.Control.Archive;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using Spectre.Console;

namespace ShardStore.Cli.Ctl;

/// <summary>`ctl standby status`, `demote`, `promote` and `reseed`.</summary>
internal static class StandbyCommand
{
    private static readonly TimeSpan s_reportPeriod = TimeSpan.FromSeconds(15);

    private static readonly Setting<bool> Undo = SettingKinds.Flag("undo",
        "Serve again after a demotion. This is possible until a standby has been promoted.");

    private static readonly Setting<bool> Force = SettingKinds.Flag("force",
        "With --undo, serve without asking the repository, and stop the backup. No standby may be serving.");

    private static readonly Setting<bool> AllowDataLoss = SettingKinds.Flag("allow-data-loss",
        "Promote although the primary has not been demoted, and lose the writes that are not archived.");

    private static readonly Setting<bool> Detach = SettingKinds.Flag("detach",
        "Promote a copy for a drill. The primary keeps serving, and the repository is only read.");

    private static readonly Setting<string> From =
        SettingKinds.Path("from", "Repository of the primary's continuous backup, as the nodes reach it.");

    private static readonly Setting<string> KeyFile = SettingKinds.Path("key-file",
        "File with the key of the repository, which all nodes must have at the same path.") with
    { DefaultWords = "no encryption" };

    private static readonly Setting<bool> Yes = SettingKinds.Flag("yes", "Confirm that the data is deleted.");

    private static readonly CtlView View = new(
        "status", "Show the role of the cluster. The exit code is 1 if a standby has fallen behind.", "standby", Draw)
    {
        Judge = (client, json) => Parse(client, json).IsBehind == true ? ExitCode.Failed : ExitCode.Done,
    };

    public static Command Build(Func<ParseResult, CtlSession> open)
    {
        var status = new Command(View.Name, View.Help);
        var command = new Command("standby", "Run a standby cluster at a second site, and switch over to it.")
        {
            status,
            Changing("demote", "Stop serving and archive all writes, so that a standby can take over without loss.",
                [Undo, Force], Demote, open),
            Changing("promote", "Fence the primary, replay the rest of its backup, and start to serve.",
                [AllowDataLoss, Detach], Promote, open),
            Changing("reseed", "Delete the data of a standby or a former primary, and follow a repository.",
                [From, KeyFile, Yes], Reseed, open),
        };
        foreach (var each in (Command[])[command, status])
        {
            each.SetAction(async (parsed, stop) =>
            {
                using var session = open(parsed);
                return await session.ShowAsync(View, stop);
            });
        }
        return command;
    }

    private static Change Demote(SettingValues values)
    {
        if (values.Get(Undo))
        {
            var request = new ResumeRequest(values.Get(Force));
            return new("resuming", view => view.Role == "primary",
                (client, stop) => client.PostAsync("standby/resume", request, AdminJson.Default.ResumeRequest, stop));
        }
        return values.Get(Force) ? throw new UsageException(values.Refusal(Force, $"requires --{Undo.Name}")) : new(
            "demoting", view => view.Role is "demoted" or "fenced",
            (client, stop) => client.PostAsync("standby/demote", stop));
    }

    private static Change Promote(SettingValues values)
    {
        var request = new PromotionRequest(values.Get(AllowDataLoss), values.Get(Detach));
        return new("promoting", view => view.IsServing,
            (client, stop) => client.PostAsync("standby/promote", request, AdminJson.Default.PromotionRequest, stop));
    }

    private static Change Reseed(SettingValues values)
    {
        var request = new ReseedRequest(
            ContinuousBackupSettings.LocationOf(values.Get(From)),
            values.TryGet(KeyFile, out var key) ? Path.GetFullPath(key) : null);
        if (!values.Get(Yes))
            throw new UsageException("nothing was changed; a reseed deletes all keys, so confirm it with --yes");
        return new("seeding", view => view.Role is "seeding" or "standby",
            (client, stop) => client.PostAsync("standby/reseed", request, AdminJson.Default.ReseedRequest, stop));
    }

    private static Command Changing(
        string name, string help, Setting[] settings, Func<SettingValues, Change> read,
        Func<ParseResult, CtlSession> open)
    {
        var command = new Command(name, help);
        var options = new SettingOptions(command, settings);
        command.SetAction(async (parsed, stop) =>
        {
            var change = read(new SettingValues(options.Given(parsed), _ => null, file: null));
            using var session = open(parsed);
            using var client = new AdminClient(session.Client.Root, StandbyPolling.RequestTimeout);
            var view = await LongCommand.RunAsync(
                parsed, session.AsJson, (progress, token) => RunAsync(client, change, progress.Say, token), stop);
            var json = JsonSerializer.Serialize(view, AdminJson.Default.StandbyView);
            return await session.ShowAsync(View with { Judge = null }, _ => Task.FromResult(json), _ => true, stop);
        });
        return command;
    }

    private static async Task<StandbyView> RunAsync(
        AdminClient client, Change change, Action<string> say, CancellationToken stop)
    {
        var (waited, nextReport) = (Stopwatch.StartNew(), s_reportPeriod);
        var view = await StandbyPolling.SendAsync(client, change.Send, stop);
        while (!change.IsDone(view))
        {
            // A promoted cluster is the primary before its shards have elected their leaders.
            if (view.Role != change.Meanwhile && (change.Meanwhile, view.Role) != ("promoting", "primary"))
                throw new AdminProblemException(view.Refusal ?? $"the cluster is now {view.Role}. {Describe(view)}");
            var state = $"still {change.Meanwhile}" + (view.Problem is null ? "" : $": {view.Problem}");
            if (waited.Elapsed > StandbyPolling.Patience)
                throw new AdminProblemException($"the cluster is {state}. It continues; run the command again to wait");
            if (waited.Elapsed > nextReport)
            {
                say(state);
                nextReport = waited.Elapsed + s_reportPeriod;
            }
            view = await StandbyPolling.NextAsync(client, stop);
        }
        return view;
    }

    private static StandbyView Parse(AdminClient client, string json) =>
        client.Parse(json, AdminJson.Default.StandbyView);

    private static string Describe(StandbyView view) => view.Role switch
    {
        "primary" when view.ReplayedUnixMs is { } promotedMs =>
            $"This cluster is the primary. It was promoted from {view.Location} with " + (view.IsLossless == true
                ? "all acknowledged writes." : $"the writes up to {RestoreWindow.Format(promotedMs)}."),
        "primary" => "This cluster is the primary.",
        "demoting" => "This cluster rejects requests, and is archiving its last writes.",
        "demoted" => "This cluster is demoted, and all its writes are archived. Run `ctl standby promote` on the "
            + "standby, or `ctl standby demote --undo` here.",
        "resuming" => "This cluster serves again once its repository has recorded that.",
        "fenced" => "A standby has been promoted in place of this cluster. Follow it with `ctl standby reseed`.",
        "seeding" => $"This cluster is a standby of {view.Location}, and is loading its shards.",
        "restoring" => $"This cluster rejects requests while it is restored from {view.Location}.",
        "promoting" => $"This cluster is being promoted from {view.Location}.",
        _ => $"This cluster is a standby of {view.Location}, and is {Quantity.Seconds(view.LagSeconds ?? 0)} behind.",
    };

    private static void Draw(AdminClient client, string json, IAnsiConsole screen)
    {
        var view = Parse(client, json);
        screen.Say(Describe(view));
        if (view is { ReplicasWanted: { } wanted, RestoreId: null })
        {
            screen.Say($"Archived: {TimeOf(view.ArchivedUnixMs)}");
            screen.Say($"Replayed: {TimeOf(view.ReplayedUnixMs)}");
            screen.Say($"Verified: {TimeOf(view.VerifiedUnixMs)}");
            screen.Say($"Replicas: {view.ReplicasLoaded} of {wanted} are loaded"
                + (view.Role == "seeding" ? $", and {Quantity.Bytes(view.BytesRead ?? 0)} have been read" : ""));
            if (view.CoresNeeded is { } needed)
                screen.Say($"Capacity: the primary's forecast peak needs {needed:0.0} of {view.Cores:0.0} cores");
            if (view.IsLossless == true)
                screen.Say("The primary has been demoted, so a promotion loses no writes.");
        }
        if (view.Problem is { } problem)
            screen.Say($"Problem: {problem}");

        static string TimeOf(long? unixMs) => unixMs is { } ms ? RestoreWindow.Format(ms) : "not yet";
    }

    /// <param name="Meanwhile">The role while the controller carries out the change.</param>
    /// <param name="IsDone">Whether the change has taken effect.</param>
    /// <param name="Send">Starts the change, unless it has been started.</param>
    private sealed record Change(
        string Meanwhile, Func<StandbyView, bool> IsDone, Func<AdminClient, CancellationToken, Task<string>> Send);
}
