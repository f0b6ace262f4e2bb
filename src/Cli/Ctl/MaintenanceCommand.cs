using System.CommandLine;
using ShardStore.Cli.Settings;
using ShardStore.Node;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using Spectre.Console;

namespace ShardStore.Cli.Ctl;

/// <summary>`ctl maintenance NODE [--minutes 30 | --end]`: prepares a node for a planned stop.</summary>
internal static class MaintenanceCommand
{
    private static readonly Setting<int> Minutes = SettingKinds.Whole(
        "minutes", "minutes", MaintenanceRequest.MinutesDefault, (1, MaintenanceRequest.MinutesMax),
        "How long the maintenance lasts.");

    private static readonly Setting<bool> End = SettingKinds.Flag("end", "End the maintenance now.");

    public static Command Build(Func<ParseResult, CtlSession> open)
    {
        var node = new Argument<string>("node") { Description = Arguments.Node.Help };
        var command = new Command(
            "maintenance", "Hand over a node's leaderships and suspend its repair; --watch waits until it leads none.")
        {
            node,
        };
        var options = new SettingOptions(command, [Minutes, End]);
        command.SetAction(async (parsed, stop) =>
        {
            var name = Arguments.Get(Arguments.Node, parsed.GetValue(node));
            var values = new SettingValues(options.Given(parsed), _ => null, file: null);
            var (minutes, ends) = (values.Get(Minutes), values.Get(End));
            if (ends && options.Given(parsed).ContainsKey(Minutes.Name))
                throw new UsageException("--end and --minutes cannot be combined");
            using var session = open(parsed);
            var (client, path) = (session.Client, $"nodes/{name}/maintenance");
            var changed = ends
                ? await client.DeleteAsync(path, stop)
                : await client.PostAsync(path, new(minutes), AdminJson.Default.MaintenanceRequest, stop);
            var view = new CtlView("maintenance", "", $"nodes/{name}", Draw)
            {
                // The maintenance can expire before the node has handed over its leaderships.
                Judge = (_, json) => !ends && Parse(client, json).MaintenanceUntilUnixMs is null
                    ? ExitCode.Failed : ExitCode.Done,
            };
            return await session.ShowAsync(
                view, ct => session.Watch ? client.GetAsync(view.Path, ct) : Task.FromResult(changed),
                json => Parse(client, json) is { ShardsLed: 0 } or { MaintenanceUntilUnixMs: null }, stop);
        });
        return command;
    }

    private static void Draw(AdminClient client, string json, IAnsiConsole screen)
    {
        var node = Parse(client, json);
        screen.Say(node.MaintenanceUntilUnixMs is { } until
            ? $"{node.Name} is in maintenance until {Quantity.Time(until)} and leads {node.ShardsLed} shards."
            : $"{node.Name} is not in maintenance.");
    }

    private static NodeView Parse(AdminClient client, string json) => client.Parse(json, AdminJson.Default.NodeView);
}
