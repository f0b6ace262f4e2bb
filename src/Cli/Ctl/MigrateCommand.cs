using System.CommandLine;
using ShardStore.Cli.Settings;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Cli.Ctl;

/// <summary>`ctl migrate SHARD --from A --to B`. With --watch it follows the move to its end, and the exit code says
/// how it ended.</summary>
internal static class MigrateCommand
{
    private static readonly Setting<string> From = SettingKinds.Name("from", "Source node.") with
    { DefaultWords = "the shard's leader" };

    private static readonly Setting<string> To = SettingKinds.Name("to", "Destination node.");

    public static Command Build(Func<ParseResult, CtlSession> open)
    {
        var shard = new Argument<string>("shard") { Description = "Shard number." };
        var command = new Command("migrate",
            "Move a shard from one node to another. With --watch, wait until the move has finished.")
        {
            shard,
        };
        var options = new SettingOptions(command, [From, To]);
        command.SetAction(async (parsed, stop) =>
        {
            var values = new SettingValues(options.Given(parsed), _ => null, file: null);
            var (number, to) = (Arguments.Get(Arguments.Shard, parsed.GetValue(shard)), values.Get(To));
            var from = values.TryGet(From, out var given) ? given : null;
            using var session = open(parsed);
            from ??= await LeaderAsync(session.Client, number, stop);
            try
            {
                return await RunAsync(session, new MigrateRequest(number, from, to), stop);
            }
            catch (AdminProblemException e) when (e.Type == AdminProblem.KindPrefix + AdminProblem.DoneKind)
            {
                // With --json there is nothing to print: no move was begun.
                (session.AsJson ? parsed.InvocationConfiguration.Error : parsed.InvocationConfiguration.Output)
                    .WriteLine(e.Message);
                return ExitCode.Done;
            }
        });
        return command;
    }

    private static async Task<string> LeaderAsync(AdminClient client, int shard, CancellationToken stop)
    {
        var shards = await client.GetAsync("shards", AdminJson.Default.IReadOnlyListShardView, stop);
        // The node rejects a shard that does not exist, and its error names the shards that replaced it.
        if (shards.FirstOrDefault(known => known.Id == shard) is not { } found)
            return "";
        return found.Leader
            ?? throw new AdminProblemException(
                $"shard {shard} currently has no leader; try again, or specify the source node with --from");
    }

    private static async Task<int> RunAsync(CtlSession session, MigrateRequest request, CancellationToken stop)
    {
        var client = session.Client;
        var begun = await client.PostAsync("migrations", request, AdminJson.Default.MigrateRequest, stop);
        var id = client.Parse(begun, AdminJson.Default.MigrationView).Id;
        var view = new CtlView("migrate", "", $"migrations/{id}", Draw)
        {
            PollsPerDraw = 5,
            Judge = (_, json) => Parse(client, json).Stage == "Failed" ? ExitCode.Failed : ExitCode.Done,
        };
        if (!session.Watch)
            return await session.ShowAsync(view, _ => Task.FromResult(begun), ended: null, stop);
        return await session.ShowAsync(
            view, ct => client.GetAsync(view.Path, ct), json => Parse(client, json).EndedUnixMs is not null, stop);
    }

    private static void Draw(AdminClient client, string json, Spectre.Console.IAnsiConsole screen) =>
        MoveViews.Draw([Parse(client, json)], screen);

    private static MigrationView Parse(AdminClient client, string json) =>
        client.Parse(json, AdminJson.Default.MigrationView);
}
