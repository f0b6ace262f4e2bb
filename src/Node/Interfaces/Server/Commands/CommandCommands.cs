using System.Text;
using ShardStore.Engine;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;
using static ShardStore.Node.Interfaces.Server.Commands.ServerCommand;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>COMMAND, from the table. redis-py refuses what is not listed, redis-cli shows the docs.</summary>
internal static class CommandCommands
{
    private const CommandFlags Flags = CommandFlags.Loading | CommandFlags.Stale;

    public static CommandSpec[] All =>
    [
        Row("command", -1, Flags, List, "List the commands") with
        {
            Categories = CommandCategories.Connection,
            Subcommands = [.. Subcommands.Select(row => row with { Categories = CommandCategories.Connection })],
        },
    ];

    private static CommandSpec[] Subcommands =>
    [
        Row("command|count", 2, Flags, Count),
        Row("command|info", -2, Flags, Info),
        Row("command|docs", -2, Flags, Docs),
        Row("command|list", -2, Flags, Names),
        Row("command|getkeys", -3, Flags, static (_, request) => GetKeys(request, withFlags: false)),
        Row("command|getkeysandflags", -3, Flags, static (_, request) => GetKeys(request, withFlags: true)),
        CommandSpec.Help("command"),
    ];

    private static void List(ConnectionSession session, ClientRequest request)
    {
        request.Reply.WriteArrayHeader(AllCommands.Table.Listed.Count);
        foreach (var spec in AllCommands.Table.Listed)
            CommandReplies.WriteEntry(request.Reply, spec);
        request.Complete();
    }

    private static void Count(ConnectionSession session, ClientRequest request)
    {
        request.Reply.WriteInteger(AllCommands.Table.Listed.Count);
        request.Complete();
    }

    private static void Info(ConnectionSession session, ClientRequest request)
    {
        if (request.Arguments.Count == 2)
        {
            List(session, request);
            return;
        }
        request.Reply.WriteArrayHeader(request.Arguments.Count - 2);
        for (var i = 2; i < request.Arguments.Count; i++)
        {
            if (FindListed(request.Arguments[i]) is { } spec)
                CommandReplies.WriteEntry(request.Reply, spec);
            else
                request.Reply.WriteNullArray();
        }
        request.Complete();
    }

    private static void Docs(ConnectionSession session, ClientRequest request)
    {
        var specs = new List<CommandSpec>();
        for (var i = 2; i < request.Arguments.Count; i++)
        {
            if (FindListed(request.Arguments[i]) is { } spec)
                specs.Add(spec);
        }
        if (request.Arguments.Count == 2)
            specs.AddRange(AllCommands.Table.Listed);
        CommandReplies.WriteDocs(request.Reply, specs);
        request.Complete();
    }

    /// <summary>COMMAND LIST [FILTERBY PATTERN pattern | ACLCAT category | MODULE name].</summary>
    private static void Names(ConnectionSession session, ClientRequest request)
    {
        var arguments = request.Arguments;
        var isFiltered = arguments.Count == 5 && Token.Is(arguments[2], "FILTERBY"u8)
            && (Token.Is(arguments[3], "PATTERN"u8) || Token.Is(arguments[3], "ACLCAT"u8)
                || Token.Is(arguments[3], "MODULE"u8));
        if (arguments.Count != 2 && !isFiltered)
        {
            request.Fail(RespErrorText.Syntax);
            return;
        }
        var names = new List<string>();
        foreach (var spec in AllCommands.Table.WithSubcommands.Where(static spec => spec.IsListed))
        {
            var isIn = !isFiltered
                || (Token.Is(arguments[3], "MODULE"u8) && BuiltInModules.Has(arguments[4], spec))
                || (Token.Is(arguments[3], "PATTERN"u8)
                    && Glob.IsMatch(arguments[4], Encoding.ASCII.GetBytes(spec.Name)))
                || (Token.Is(arguments[3], "ACLCAT"u8)
                    && (spec.Categories & CategoryNames.Find(RespErrorText.Show(arguments[4]))) != 0);
            if (isIn)
                names.Add(spec.Name);
        }
        request.Reply.WriteArrayHeader(names.Count);
        foreach (var name in names)
            request.Reply.WriteBulk(name);
        request.Complete();
    }

    private static void GetKeys(ClientRequest request, bool withFlags)
    {
        var arguments = request.Arguments.List.Slice(2);
        var spec = AllCommands.Table.Resolve(arguments);
        if (spec == null || spec.Has(CommandFlags.Internal))
        {
            request.Fail("ERR Invalid command specified");
            return;
        }
        spec = spec.TakesCount(arguments.Count) ? AllCommands.Table.Unwrap(spec, ref arguments) : null;
        if (spec is not { Keys.Length: > 0 })
        {
            request.Fail(spec is null
                ? "ERR Invalid number of arguments specified for command" : "ERR The command has no key arguments");
            return;
        }
        var keys = new List<(int Index, KeySpec Spec)>();
        foreach (var key in spec.KeysOf(arguments))
            keys.Add(key);
        request.Reply.WriteArrayHeader(keys.Count);
        foreach (var (index, found) in keys)
        {
            if (withFlags)
                request.Reply.WriteArrayHeader(2);
            request.Reply.WriteBulk(arguments[index]);
            if (withFlags)
                KeySpecReplies.WriteFlags(request.Reply, spec, found, found.NeedsOf?.Invoke(arguments) ?? found.Needs);
        }
        request.Complete();
    }

    /// <summary>Takes "container|sub", too.</summary>
    internal static CommandSpec? FindListed(ReadOnlySpan<byte> name)
    {
        var bar = name.IndexOf((byte)'|');
        var spec = AllCommands.Table.Find(bar < 0 ? name : name[..bar]);
        if (spec is not null && bar >= 0)
            spec = CommandTable.FindSubcommand(spec, name[(bar + 1)..]);
        return spec is { IsListed: true } ? spec : null;
    }
}
