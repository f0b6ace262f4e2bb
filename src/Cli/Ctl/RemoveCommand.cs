using System.CommandLine;

namespace ShardStore.Cli.Ctl;

/// <summary>`ctl remove NODE`: ends the membership of a node that holds no copies any more, up or down.</summary>
internal static class RemoveCommand
{
    public static Command Build(Func<ParseResult, CtlSession> open)
    {
        var node = new Argument<string>("node") { Description = Arguments.Node.Help };
        var command = new Command("remove", "Remove a drained node from the cluster.") { node };
        command.SetAction(async (parsed, stop) =>
        {
            var name = Arguments.Get(Arguments.Node, parsed.GetValue(node));
            using var session = open(parsed);
            await session.Client.DeleteAsync($"nodes/{name}", stop);
            parsed.InvocationConfiguration.Output.WriteLine(session.AsJson ? "{}"
                : $"{name} was removed from the cluster; if it is running, it deletes its data and exits");
            return ExitCode.Done;
        });
        return command;
    }
}
