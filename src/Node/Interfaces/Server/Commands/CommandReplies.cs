using ShardStore.Engine;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>How COMMAND tells about one command: the ten fields of Redis 7.</summary>
internal static class CommandReplies
{
    private static readonly (CommandFlags Flag, string Name)[] FlagNames =
    [
        (CommandFlags.Write, "write"),
        (CommandFlags.ReadOnly, "readonly"),
        (CommandFlags.DenyOutOfMemory, "denyoom"),
        (CommandFlags.Admin, "admin"),
        (CommandFlags.PubSub, "pubsub"),
        (CommandFlags.NoScript, "noscript"),
        (CommandFlags.Blocking, "blocking"),
        (CommandFlags.Loading, "loading"),
        (CommandFlags.Stale, "stale"),
        (CommandFlags.Fast, "fast"),
        (CommandFlags.NoAuthentication, "no_auth"),
        (CommandFlags.NoMulti, "no_multi"),
    ];

    public static void WriteEntry(RespWriter reply, CommandSpec spec)
    {
        reply.WriteArrayHeader(10);
        reply.WriteBulk(spec.Name);
        reply.WriteInteger(spec.Arity);
        var flags = FlagNames.Where(pair => spec.Has(pair.Flag)).Select(pair => pair.Name).ToList();
        if (spec.InnerAt > 0 || spec.Keys.Any(keys => !keys.IsFixed))
            flags.Add("movablekeys");
        reply.WriteSetHeader(flags.Count);
        foreach (var flag in flags)
            reply.WriteSimple(flag);
        var keys = spec.Keys.TakeWhile(keys => keys.IsFixed).ToArray();
        reply.WriteInteger(keys is [var first, ..] ? first.Index : 0);
        reply.WriteInteger(keys is [.., var last] ? last.Last + (last.Last < 0 ? 0 : last.Index) : 0);
        reply.WriteInteger(keys is [] ? 0 : keys[^1].Step);
        var categories = CategoryNames.Of(spec.Categories);
        reply.WriteSetHeader(categories.Count);
        foreach (var category in categories)
            reply.WriteSimple("@" + category);
        // Tips and key specifications. The three numbers above describe the keys of every command.
        reply.WriteArrayHeader(0);
        reply.WriteArrayHeader(0);
        var subcommands = Array.FindAll(spec.Subcommands, sub => sub.IsListed);
        reply.WriteArrayHeader(subcommands.Length);
        foreach (var sub in subcommands)
            WriteEntry(reply, sub);
    }

    public static void WriteDocs(RespWriter reply, List<CommandSpec> specs)
    {
        reply.WriteMapHeader(specs.Count);
        foreach (var spec in specs)
        {
            reply.WriteBulk(spec.Name);
            reply.WriteMapHeader(spec.Subcommands.Length > 0 ? 4 : 3);
            reply.WriteBulk("summary"u8);
            reply.WriteBulk(spec.Summary);
            reply.WriteBulk("since"u8);
            reply.WriteBulk(spec.Since);
            reply.WriteBulk("group"u8);
            reply.WriteBulk(spec.Group);
            if (spec.Subcommands.Length == 0)
                continue;
            reply.WriteBulk("subcommands"u8);
            WriteDocs(reply, [.. spec.Subcommands.Where(sub => sub.IsListed)]);
        }
    }

    public static void Help(ClientRequest request)
    {
        var container = request.Spec.Name.Split('|')[0].ToUpperInvariant();
        string[] lines =
        [
            $"{container} <subcommand> [<arg> [value] [opt] ...]. Subcommands are:", .. request.Spec.Usages, "HELP",
            "    Prints this help.",
        ];
        request.Reply.WriteArrayHeader(lines.Length);
        Array.ForEach(lines, request.Reply.WriteSimple);
        request.Complete();
    }
}
