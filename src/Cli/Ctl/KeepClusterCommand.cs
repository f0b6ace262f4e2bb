using System.CommandLine;

namespace ShardStore.Cli.Ctl;

/// <summary>`ctl keep-cluster`: decides a conflict between two clusters in favor of the newer one.</summary>
internal static class KeepClusterCommand
{
    public static Command Build(Func<ParseResult, CtlSession> open)
    {
        var command = new Command(
            "keep-cluster", "Resume serving although an initial node belongs to an older cluster.");
        command.SetAction(async (parsed, stop) =>
        {
            using var session = open(parsed);
            await session.Client.PostAsync("cluster/keep", stop);
            parsed.InvocationConfiguration.Output.WriteLine(session.AsJson ? "{}"
                : "The cluster serves again. Start the nodes of the older cluster with an empty --dir to add them.");
            return ExitCode.Done;
        });
        return command;
    }
}
