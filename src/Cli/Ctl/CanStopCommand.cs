using System.CommandLine;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using Spectre.Console;

namespace ShardStore.Cli.Ctl;

/// <summary>`ctl can-stop NODE`: exits with 0 if every group keeps its majority when the node stops now.</summary>
internal static class CanStopCommand
{
    public static Command Build(Func<ParseResult, CtlSession> open)
    {
        var node = new Argument<string>("node") { Description = Arguments.Node.Help };
        var command = new Command(
            "can-stop", "Exit with 0 if stopping a node now keeps every quorum; --watch waits until it does.") { node };
        command.SetAction(async (parsed, stop) =>
        {
            var name = Arguments.Get(Arguments.Node, parsed.GetValue(node));
            using var session = open(parsed);
            var client = session.Client;
            var view = new CtlView("can-stop", "", $"nodes/{name}/can-stop", Draw)
            {
                Judge = (_, json) => Parse(client, json).CanStop ? ExitCode.Done : ExitCode.Failed,
            };
            return await session.ShowAsync(
                view, ct => client.GetAsync(view.Path, ct), json => Parse(client, json).CanStop, stop);
        });
        return command;
    }

    private static void Draw(AdminClient client, string json, IAnsiConsole screen)
    {
        var answer = Parse(client, json);
        screen.Say(answer.CanStop
            ? $"{answer.Node} can be stopped: every group keeps its majority."
            : $"{answer.Node} cannot be stopped now; {answer.ShardsAtRisk} shards would be without a majority.");
        foreach (var reason in answer.Reasons)
            screen.Say($"- {reason}");
    }

    private static CanStopView Parse(AdminClient client, string json) =>
        client.Parse(json, AdminJson.Default.CanStopView);
}
