using ShardStore.Engine;
using ShardStore.Node.Requests;
using ShardStore.Resp;
using static ShardStore.Node.Server.Commands.ServerCommand;

namespace ShardStore.Node.Server.Commands;

/// <summary>What a connection is asked, and its modes.</summary>
internal static class ConnectionCommands
{
    /// <summary>What we claim to speak: clients choose features by it.</summary>
    public const string RedisVersion = ShardCommands.RedisVersion;

    private const string OnlyOneDatabase =
        RespErrorText.DbIndexOutOfRange + "; there is only database 0, so separate applications by key prefixes";

    private const CommandFlags Open = CommandFlags.Loading | CommandFlags.Stale | CommandFlags.Fast
        | CommandFlags.NoScript;
    private const CommandFlags BeforeLogin = Open | CommandFlags.NoAuthentication;

    public static CommandSpec[] All =>
    [
        Row("ping", -1, CommandFlags.Fast, Ping, "Ping the server"),
        Row("echo", 2, CommandFlags.Loading | CommandFlags.Stale | CommandFlags.Fast, Echo, "Echo the given string"),
        Row("select", 2, CommandFlags.Loading | CommandFlags.Stale | CommandFlags.Fast, Select, "Select database 0"),
        Row("quit", -1, BeforeLogin | CommandFlags.NotQueued, Quit, "Close the connection"),
        Row("reset", 1, BeforeLogin | CommandFlags.NotQueued, Reset, "Reset the connection"),
        Row("readonly", 1, CommandFlags.Loading | CommandFlags.Stale | CommandFlags.Fast,
            static (session, request) => SetReadOnly(session, request, true), "Allow reads from replicas"),
        Row("readwrite", 1, CommandFlags.Loading | CommandFlags.Stale | CommandFlags.Fast,
            static (session, request) => SetReadOnly(session, request, false), "Read from leaders only"),
        Row("asking", 1, CommandFlags.Fast, Asking, "Signal that the client follows an ASK redirect"),
    ];

    internal static void Ok(ClientRequest request)
    {
        request.Reply.WriteOk();
        request.Complete();
    }

    private static void Ping(ConnectionSession session, ClientRequest request)
    {
        var arguments = request.Arguments;
        if (arguments.Count > 2)
        {
            request.Fail(RespErrorText.WrongArity("ping"));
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
        if (!Token.TryInteger(request.Arguments[1], out var number))
            request.Fail(RespErrorText.NotAnInteger);
        else if (number != 0)
            request.Fail(session.IsStandalone ? OnlyOneDatabase : RespErrorText.SelectRefused);
        else
            Ok(request);
    }

    private static void Quit(ConnectionSession session, ClientRequest request)
    {
        session.IsClosing = true;
        request.ClosesConnection = true;
        Ok(request);
    }

    private static void Reset(ConnectionSession session, ClientRequest request)
    {
        session.Reset();
        request.IsSilent = false;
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
