using System.Text;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Interfaces.Server.Commands;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;
using static ShardStore.Node.Interfaces.Server.Commands.ServerCommand;

namespace ShardStore.Node.Interfaces.Server.Scripting;

/// <summary>FUNCTION and its subcommands.</summary>
internal static class FunctionCommands
{
    public static CommandSpec Container => new("function", -2, CommandFlags.None, "Manage the cluster's Lua functions")
    {
        Subcommands =
        [
            Writing("function|load", -3, Load),
            Writing("function|delete", 3, Delete),
            Writing("function|flush", -2, Flush),
            Writing("function|restore", -3, Restore),
            Reading("function|list", -2, List),
            Reading("function|dump", 2, Dump),
            Reading("function|stats", 2, Stats),
            Row("function|kill", 2, CommandFlags.NoScript, ScriptCacheCommands.Kill(isFunction: true)),
            CommandSpec.Help("function") with { Group = "scripting" },
        ],
    };

    private static CommandSpec Writing(string name, int arity, ConnectionHandler handler) =>
        Reading(name, arity, handler) with { Categories = CommandCategories.Write };

    /// <summary>A node that has just started may have outdated functions, like outdated users.</summary>
    private static CommandSpec Reading(string name, int arity, ConnectionHandler handler) =>
        Row(name, arity, CommandFlags.NoScript, (session, request) =>
        {
            try
            {
                CommandException.ThrowIf(!session.Server.Users.IsCurrent, ConnectionSession.UsersUnknown);
                handler(session, request);
            }
            catch (CommandException invalid)
            {
                request.Fail(invalid.Message);
            }
        });

    private static void Load(ConnectionSession session, ClientRequest request)
    {
        var arguments = request.Arguments;
        for (var i = 2; i < arguments.Count - 1; i++)
        {
            if (!Token.Is(arguments[i], "REPLACE"u8))
                throw new CommandException($"ERR Unknown option given: {RespErrorText.Show(arguments[i])}");
        }
        request.Reply.WriteBulk(FunctionLibrary.ParseName(arguments[^1]));
        var policy = arguments.Count > 3 ? LibraryPolicy.Replace : LibraryPolicy.Load;
        Add(session, request, () => [arguments[^1].ToArray()], policy);
    }

    private static void Restore(ConnectionSession session, ClientRequest request)
    {
        var arguments = request.Arguments;
        CheckCount(arguments, countMax: 4);
        var policy = arguments.Count == 3 || Token.Is(arguments[3], "APPEND"u8) ? LibraryPolicy.Append
            : Token.Is(arguments[3], "REPLACE"u8) ? LibraryPolicy.Replace
            : Token.Is(arguments[3], "FLUSH"u8) ? LibraryPolicy.Flush
            : throw new CommandException(
                "ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.");
        request.Reply.WriteOk();
        Add(session, request, () => FunctionDump.Read(arguments[2]), policy);
    }

    /// <summary>The request already has the reply for success.</summary>
    private static void Add(
        ConnectionSession session, ClientRequest request, Func<IEnumerable<byte[]>> sources, LibraryPolicy policy)
    {
        var server = session.Server;
        CommandException.ThrowIf(server.Live.Memory.IsReached, MemoryLimit.Refusal);
        BackgroundCommand.Run(session, request, () => server.Scripts.LoadAsync(sources, policy), request.Complete);
    }

    private static void Delete(ConnectionSession session, ClientRequest request)
    {
        var name = request.Arguments[2];
        CommandException.ThrowIf(name.Length > FunctionLibrary.NameLengthMax, "ERR Library not found");
        ScriptCacheCommands.Change(session, request, new DeleteLibrary(Encoding.Latin1.GetString(name)));
    }

    /// <summary>Earlier releases, which had no functions, accepted the command in a transaction.</summary>
    private static void Flush(ConnectionSession session, ClientRequest request)
    {
        CheckCount(request.Arguments, countMax: 3);
        if (!WholeShardCommands.IsFlushMode(request.Arguments.List.Slice(1)))
            request.Fail("ERR FUNCTION FLUSH only supports SYNC|ASYNC option");
        else if (request.IsDetached && session.Server.Scripts.State.Libraries.IsEmpty)
            ConnectionCommands.Ok(request);
        else
            ScriptCacheCommands.Change(session, request, new AddLibraries([], LibraryPolicy.Flush));
    }

    private static void CheckCount(RespArguments arguments, int countMax) => CommandException.ThrowIf(
        arguments.Count > countMax, "ERR unknown subcommand or wrong number of arguments for "
        + $"'{RespErrorText.Show(arguments[1])}'. Try FUNCTION HELP.");

    private static void Dump(ConnectionSession session, ClientRequest request)
    {
        var libraries = session.Server.Scripts.State.Libraries.Values;
        request.Reply.WriteBulk(FunctionDump.Write(libraries.Select(library => library.Source)));
        request.Complete();
    }

    private static void List(ConnectionSession session, ClientRequest request)
    {
        var (arguments, hasCode, patternAt) = (request.Arguments, false, 0);
        for (var i = 2; i < arguments.Count; i++)
        {
            if (!hasCode && Token.Is(arguments[i], "WITHCODE"u8))
                hasCode = true;
            else if (patternAt == 0 && Token.Is(arguments[i], "LIBRARYNAME"u8))
                patternAt = ++i;
            else
                throw new CommandException($"ERR Unknown argument {RespErrorText.Show(arguments[i])}");
        }
        CommandException.ThrowIf(patternAt == arguments.Count, "ERR library name argument was not given");
        var libraries = session.Server.Scripts.State.Libraries.Values.Where(
            library => patternAt == 0 || Glob.IsMatch(arguments[patternAt], Encoding.ASCII.GetBytes(library.Name)));
        FunctionReplies.WriteLibraries(request.Reply, [.. libraries], hasCode);
        request.Complete();
    }

    private static void Stats(ConnectionSession session, ClientRequest request)
    {
        FunctionReplies.WriteStats(request.Reply, session.Server.Scripts);
        request.Complete();
    }
}
