using System.CommandLine;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using Spectre.Console;

namespace ShardStore.Cli.Ctl;

/// <summary>`ctl drain NODE`: all its shards move away, and none comes back. With --watch until it holds
/// none.</summary>
internal static class DrainCommand
{
    public static Command Build(Func<ParseResult, CtlSession> open)
    {
        var node = new Argument<string>("node") { Description = Arguments.Node.Help };
        var command = new Command("drain",
            "Move all shards off a node. With --watch, wait until it holds none.") { node };
        command.SetAction(async (parsed, stop) =>
        {
            var name = Arguments.Get(Arguments.Node, parsed.GetValue(node));
            using var session = open(parsed);
            var client = session.Client;
            var begun = await client.PostAsync($"nodes/{name}/drain", stop);
            var view = new CtlView("drain", "", $"nodes/{name}", Draw);
            if (!session.Watch)
                return await session.ShowAsync(view, _ => Task.FromResult(begun), ended: null, stop);
            view = view with
            {
                Judge = (_, json) => Parse(client, json).ReplicasHeld == 0 ? ExitCode.Done : ExitCode.Failed,
            };
            return await session.ShowAsync(
                view, ct => client.GetAsync(view.Path, ct),
                json => Parse(client, json) is { ReplicasHeld: 0 } or { DrainProblem: not null }, stop);
        });
        return command;
    }

    private static void Draw(AdminClient client, string json, IAnsiConsole screen)
    {
        var node = Parse(client, json);
        screen.Say($"{node.Name}: {node.State}, leads {node.ShardsLed}, holds {node.ReplicasHeld} replicas");
        if (node.DrainProblem is { } problem)
            screen.Say($"The drain cannot finish: {problem}");
    }

    private static NodeView Parse(AdminClient client, string json) => client.Parse(json, AdminJson.Default.NodeView);
}
