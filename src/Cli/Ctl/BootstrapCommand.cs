using System.CommandLine;

namespace ShardStore.Cli.Ctl;

/// <summary>`ctl bootstrap`: confirms that the missing initial nodes hold no cluster.</summary>
internal static class BootstrapCommand
{
    public static Command Build(Func<ParseResult, CtlSession> open)
    {
        var command = new Command(
            "bootstrap", "Bootstrap a new, empty cluster with only a majority of its initial nodes.");
        command.SetAction(async (parsed, stop) =>
        {
            using var session = open(parsed);
            await session.Client.PostAsync("cluster/bootstrap", stop);
            parsed.InvocationConfiguration.Output.WriteLine(session.AsJson ? "{}"
                : "The cluster is bootstrapped. The missing initial nodes count as down until you start them.");
            return ExitCode.Done;
        });
        return command;
    }
}
