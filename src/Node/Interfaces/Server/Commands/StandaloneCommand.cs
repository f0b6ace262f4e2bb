using ShardStore.Engine;
using ShardStore.Node.Shards.Requests;
using static ShardStore.Node.Interfaces.Server.Commands.ServerCommand;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>SHARDSTORE.STANDALONE, with which a cluster client gets transactions across shards without knowing the
/// address of a standalone port.</summary>
internal static class StandaloneCommand
{
    public static CommandSpec Spec { get; } = Row(
        "shardstore.standalone", 1, CommandFlags.Fast | CommandFlags.NoScript | CommandFlags.NoMulti, Run,
        "Make the connection behave like one to the standalone port");

    private static void Run(ConnectionSession session, ClientRequest request)
    {
        if (!session.IsStandalone && !TrySwitch(session))
        {
            request.Fail("ERR SHARDSTORE.STANDALONE must be sent before subscriptions and tracking, and while no "
                + "other request of the connection is in progress");
            return;
        }
        session.NeedsAtomicity = true;
        ConnectionCommands.Ok(request);
    }

    private static bool TrySwitch(ConnectionSession session)
    {
        if (session is not { Connection: { } connection, Subscriptions: null, Tracking: null, IsMonitor: false }
            || !session.Submitter.IsIdle || session.Server.Options.Gateway is not { } gateway)
            return false;
        session.Forwarding = gateway.Connect(connection.Loop.Index, () => connection.IsBackedUp);
        session.IsStandalone = true;
        return true;
    }
}
