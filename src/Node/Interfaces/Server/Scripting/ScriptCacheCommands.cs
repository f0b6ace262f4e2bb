using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Interfaces.Server.Commands;
using ShardStore.Node.Shards.Requests;
using static ShardStore.Node.Interfaces.Server.Commands.ServerCommand;

namespace ShardStore.Node.Interfaces.Server.Scripting;

/// <summary>SCRIPT and its subcommands.</summary>
internal static class ScriptCacheCommands
{
    public static CommandSpec Container => new("script", -2, CommandFlags.None, "Manage the cluster's Lua scripts")
    {
        Subcommands =
        [
            Row("script|load", 3, CommandFlags.NoScript | CommandFlags.Stale, Load),
            Row("script|exists", -3, CommandFlags.NoScript, Exists),
            Row("script|flush", -2, CommandFlags.NoScript, Flush),
            Row("script|kill", 2, CommandFlags.NoScript, Kill(isFunction: false)),
            Unsupported("script|debug", 3, CommandFlags.NoScript,
                "ERR SCRIPT DEBUG is not supported; use redis.log to trace a script"),
            CommandSpec.Help("script") with { Group = "scripting" },
        ],
    };

    public static ConnectionHandler Kill(bool isFunction) => (session, request) =>
    {
        if (session.IsStandalone && !request.IsDetached)
            BackgroundCommand.Run(session, request, () => session.Server.Questions.KillScriptsAsync(isFunction), Ok);
        else if (session.Server.Scripts.Running.Kill(isFunction) is { } error)
            request.Fail(error);
        else
            Ok();

        void Ok() => ConnectionCommands.Ok(request);
    };

    public static void Change(ConnectionSession session, ClientRequest request, ScriptChange change) =>
        BackgroundCommand.Run(
            session, request, () => session.Server.Scripts.ChangeAsync(() => change),
            () => ConnectionCommands.Ok(request));

    /// <summary>A transaction cannot wait for the metadata, so there the script is only cached, as by EVAL.</summary>
    private static void Load(ConnectionSession session, ClientRequest request)
    {
        var scripts = session.Server.Scripts;
        EvalScript script;
        try
        {
            script = scripts.Cache(request.Arguments[2]);
        }
        catch (CommandException invalid)
        {
            request.Fail(invalid.Message);
            return;
        }
        request.Reply.WriteBulk(script.Name);
        if (request.IsDetached || scripts.State.Scripts.ContainsKey(script.Name))
            request.Complete();
        else
            BackgroundCommand.Run(session, request, () => scripts.ChangeAsync(Compile), request.Complete);

        StoreScript Compile()
        {
            script.Compile();
            return new StoreScript(request.Arguments[2].ToArray());
        }
    }

    private static void Exists(ConnectionSession session, ClientRequest request)
    {
        request.Reply.WriteArrayHeader(request.Arguments.Count - 2);
        for (var i = 2; i < request.Arguments.Count; i++)
            request.Reply.WriteInteger(session.Server.Scripts.FindScript(request.Arguments[i]) is null ? 0 : 1);
        request.Complete();
    }

    private static void Flush(ConnectionSession session, ClientRequest request)
    {
        if (WholeShardCommands.IsFlushMode(request.Arguments.List.Slice(1)))
            Change(session, request, new FlushScripts());
        else
            request.Fail("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
    }
}
