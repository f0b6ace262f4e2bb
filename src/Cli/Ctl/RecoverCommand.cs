using System.CommandLine;
using System.Diagnostics;
using ShardStore.Cli.Settings;
using ShardStore.Node;
using ShardStore.Node.Control.Archive;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using Spectre.Console;

namespace ShardStore.Cli.Ctl;

/// <summary>`ctl recover plan` and `ctl recover apply`.</summary>
internal static class RecoverCommand
{
    /// <summary>A request waits for each lost node that neither answers nor refuses the connection.</summary>
    private static readonly TimeSpan s_requestTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan s_reportPeriod = TimeSpan.FromSeconds(15);

    private static readonly Setting<string[]> Lost = new(
        "lost", "names", "comma-separated node names", "The nodes whose data is gone for good.",
        text => text.Split([',', ' '], StringSplitOptions.RemoveEmptyEntries) is [_, ..] names ? new(names) : null);

    private static readonly Setting<bool> Yes = SettingKinds.Flag("yes",
        "Accept the possible loss that the plan shows.");

    private static readonly Setting<bool> AllowEmpty = SettingKinds.Flag("allow-empty",
        "Let the shards of which no replica has survived continue without their keys.");

    private static readonly CtlView View = new("recover", "Recover from the loss of a majority.", "recovery", Draw);

    public static Command Build(Func<ParseResult, CtlSession> open)
    {
        var plan = new Command("plan", "Show for each shard what a recovery may lose. This changes nothing.");
        var apply = new Command("apply", "Remove the lost nodes, and make the survivors serve again.");
        var (ofPlan, ofApply) = (new SettingOptions(plan, [Lost]), new SettingOptions(apply, [Lost, Yes, AllowEmpty]));
        plan.SetAction((parsed, stop) => RunAsync(parsed, ofPlan, isApplying: false, stop));
        apply.SetAction((parsed, stop) => RunAsync(parsed, ofApply, isApplying: true, stop));
        return new Command(View.Name, View.Help) { plan, apply };

        async Task<int> RunAsync(ParseResult parsed, SettingOptions options, bool isApplying, CancellationToken stop)
        {
            var values = new SettingValues(options.Given(parsed), _ => null, file: null);
            var request = new RecoveryRequest(values.Get(Lost), values.Get(AllowEmpty));
            var names = string.Join(',', request.Lost);
            using var session = open(parsed);
            using var client = new AdminClient(session.Client.Root, s_requestTimeout);
            var output = session.AsJson ? TextWriter.Null : parsed.InvocationConfiguration.Output;
            var json = await client.GetAsync($"{View.Path}?lost={Uri.EscapeDataString(names)}", stop);
            await session.ShowAsync(View, _ => Task.FromResult(json), _ => true, stop);
            if (!isApplying)
                output.WriteLine($"To apply this plan, run `shardstore ctl recover apply --lost {names} --yes`.");
            else if (values.Get(Yes))
                await ApplyAsync(client, request, output, stop);
            else
                throw new UsageException("nothing was changed; a recovery cannot be undone, so confirm it with --yes");
            return ExitCode.Done;
        }
    }

    /// <summary>The survivors restart between the steps, so requests that fail are repeated.</summary>
    private static async Task ApplyAsync(
        AdminClient client, RecoveryRequest request, TextWriter output, CancellationToken stop)
    {
        var (waited, nextReport) = (Stopwatch.StartNew(), s_reportPeriod);
        while (await StepAsync(client, request, stop) is { } reason)
        {
            if (waited.Elapsed > s_patience)
                throw new AdminProblemException($"the recovery has not finished: {reason}; run the command again");
            if (waited.Elapsed > nextReport)
            {
                output.WriteLine($"Still recovering: {reason}");
                nextReport = waited.Elapsed + s_reportPeriod;
            }
            await Task.Delay(TimeSpan.FromMilliseconds(500), stop);
        }
        output.WriteLine("The cluster serves again. Erase the lost nodes' disks, and add nodes with --join-existing to "
            + "restore the replica count.");
    }

    /// <summary>Returns null when the recovery is complete, and otherwise what it waits for.</summary>
    private static async Task<string?> StepAsync(AdminClient client, RecoveryRequest request, CancellationToken stop)
    {
        try
        {
            var json = await client.PostAsync(View.Path, request, AdminJson.Default.RecoveryRequest, stop);
            return client.Parse(json, AdminJson.Default.RecoveryView).IsComplete
                ? null : "not every shard has a leader";
        }
        catch (AdminProblemException problem) when (!problem.IsFinal)
        {
            return problem.Message;
        }
    }

    private static void Draw(AdminClient client, string json, IAnsiConsole screen)
    {
        var plan = client.Parse(json, AdminJson.Default.RecoveryView);
        screen.Say((plan.Lost.Count == 0 ? "The lost nodes have been removed" : $"This removes {Listed(plan.Lost)}")
            + $", and the cluster continues on {Listed(plan.Survivors)}.");
        screen.Say(plan.Metadata is { } metadata
            ? $"The cluster metadata continues from {metadata.Node}. Changes to users, settings and the policy after "
                + $"{RestoreWindow.Format(metadata.LossAfterUnixMs)} may be lost."
            : "The cluster metadata has a majority, and loses nothing.");
        if (plan.FinalizesUpgrade)
            screen.Say("The recovery also finalizes the upgrade to this release.");
        if (plan.Shards.Count == 0)
        {
            screen.Say("Every shard has a majority, and loses nothing.");
            DrawTransactions(plan, screen);
            return;
        }
        var table = Screen.Table("shard", "slots", "survivor", "may lose");
        foreach (var (shard, first, last, survivor) in plan.Shards)
        {
            var loss = survivor is null ? Screen.Text("all keys", "red")
                : Screen.Text($"writes acknowledged after {RestoreWindow.Format(survivor.LossAfterUnixMs)}");
            table.Row(Screen.Text($"{shard}"), Screen.Text($"{first}-{last}"), Screen.Text(survivor?.Node), loss);
        }
        screen.Write(table);
        screen.Say("Each time is just before the last write that the survivor has. Writes that were never acknowledged "
            + "may appear. Other shards lose nothing.");
        DrawTransactions(plan, screen);
        if (plan.Backup is { } backup)
            screen.Say($"To see whether the continuous backup is newer, run `ctl backup verify` on {backup}.");
    }

    private static void DrawTransactions(RecoveryView plan, IAnsiConsole screen)
    {
        var found = plan.IncompleteTransactions ?? [];
        if (found.Count > 0)
        {
            screen.Say("These transactions across shards will be applied in some of their shards only. Save this list "
                + "and check their keys afterward, because it cannot be shown again once the recovery has started.");
        }
        foreach (var (unixMs, applied, missing) in found)
        {
            screen.Say($"Transaction committed at {(unixMs is { } ms ? RestoreWindow.Format(ms) : "an unknown time")}");
            foreach (var part in applied)
                screen.Say($"  applied in shard {part.Shard}: {KeysOf(part)}");
            foreach (var part in missing)
                screen.Say($"  missing in shard {part.Shard}: {KeysOf(part)}");
        }
        if (plan.IsTransactionListPartial != false)
        {
            screen.Say("Not all logs could be read far enough, so any transaction across shards after these times may "
                + "be incomplete.");
        }
        else if (found.Count == 0 && plan.Shards.Count > 0)
        {
            screen.Say("The survivors' logs show no transaction across shards that is left incomplete.");
        }
    }

    private static string KeysOf(TransactionPartView part)
    {
        var names = part.Keys.Select(key => key.Name is null ? $"(a key in slot {key.Slot} that you may not read)"
            : $"\"{key.Name}\"{(key.IsTruncated ? "..." : "")}");
        return part.HasAllKeys ? "possibly all keys"
            : part.Keys.Count == 0 ? "no survivor knows its keys" : Listed([.. names]);
    }

    private static string Listed(IReadOnlyList<string> names) => string.Join(", ", names);
}
