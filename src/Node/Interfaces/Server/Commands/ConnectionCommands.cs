using ShardStore.Engine;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;
using static ShardStore.Node.Interfaces.Server.Commands.ServerCommand;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>What a connection is asked, and its modes.</summary>
internal static class ConnectionCommands
{
    private const CommandFlags Open = CommandFlags.Loading | CommandFlags.Stale | CommandFlags.Fast
        | CommandFlags.NoScript;
    private const CommandFlags BeforeLogin = Open | CommandFlags.NoAuthentication;

    public static CommandSpec[] All =>
    [
        Row("ping", -1, CommandFlags.Fast, Ping, "Ping the server"),
        Row("echo", 2, CommandFlags.Loading | CommandFlags.Stale | CommandFlags.Fast, Echo, "Echo the given string"),
        Row("select", 2, CommandFlags.Loading | CommandFlags.Stale | CommandFlags.Fast | CommandFlags.NamesDatabase,
            Select, "Change the selected database"),
        Row("quit", -1, BeforeLogin | CommandFlags.NotQueued, Quit, "Close the connection"),
        Row("reset", 1, BeforeLogin | CommandFlags.NotQueued, Reset, "Reset the connection"),
        Row("readonly", 1, CommandFlags.Loading | CommandFlags.Stale | CommandFlags.Fast,
            static (session, request) => SetReadOnly(session, request, true), "Allow reads from replicas"),
        Row("readwrite", 1, CommandFlags.Loading | CommandFlags.Stale | CommandFlags.Fast,
            static (session, request) => SetReadOnly(session, request, false), "Read from leaders only"),
        Row("asking", 1, CommandFlags.Fast, Asking, "Signal that the client follows an ASK redirect"),
        StandaloneCommand.Spec,
    ];

    internal static void Ok(ClientRequest request)
    {
        request.Reply.WriteOk();
        request.Complete();
    }

    /// <summary>Returns the error of a SELECT, or null.</summary>
    internal static string? CheckSelect(
        ConnectionSession session, CommandSpec select, ArgumentList arguments, out int database)
    {
        var isNumber = Token.TryInteger(arguments[1], out var number);
        database = (int)number;
        if (!isNumber)
            return RespErrorText.NotAnInteger;
        return DatabaseCommands.CheckRange(select, arguments, session.Server.Live.DatabaseCount);
    }

    private static void Ping(ConnectionSession session, ClientRequest request)
    {
        var arguments = request.Arguments;
        if (arguments.Count > 2)
        {
            request.Fail(RespErrorText.WrongArity("ping"));
            return;
        }
        if (session.Server.Cluster.LoadedShare is not null)
        {
            request.Fail(RequestOutcome.Loading);
            return;
        }
        if (session.IsListening && session.Protocol == 2)
        {
            request.Reply.WriteArrayHeader(2);
            request.Reply.WriteBulk("pong"u8);
            request.Reply.WriteBulk(arguments.Count == 2 ? arguments[1] : []);
        }
        else if (arguments.Count == 2)
        {
            request.Reply.WriteBulk(arguments[1]);
        }
        else
        {
            request.Reply.WriteRaw("+PONG\r\n"u8);
        }
        request.Complete();
    }

    private static void Echo(ConnectionSession session, ClientRequest request)
    {
        request.Reply.WriteBulk(request.Arguments[1]);
        request.Complete();
    }

    private static void Select(ConnectionSession session, ClientRequest request)
    {
        if (CheckSelect(session, request.Spec, request.Arguments.List, out var database) is { } error)
        {
            request.Fail(error);
            return;
        }
        session.Database = database;
        Ok(request);
    }

    private static void Quit(ConnectionSession session, ClientRequest request)
    {
        session.IsClosing = true;
        request.Connection.ClosesConnection = true;
        Ok(request);
    }

    private static void Reset(ConnectionSession session, ClientRequest request)
    {
        session.Reset();
        request.Connection.IsSilent = false;
        request.Reply.Protocol = session.Protocol;
        request.Reply.WriteSimple("RESET");
        request.Complete();
    }

    private static void SetReadOnly(ConnectionSession session, ClientRequest request, bool value)
    {
        session.IsReadOnly = value;
        Ok(request);
    }

    private static void Asking(ConnectionSession session, ClientRequest request)
    {
        session.IsAsking = true;
        Ok(request);
    }
}
