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
        var tips = TipsOf(spec);
        reply.WriteArrayHeader(tips.Length);
        Array.ForEach(tips, reply.WriteBulk);
        KeySpecReplies.WriteAll(reply, spec);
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
            var syntax = CommandSyntax.Of(spec);
            (string Name, string Value)[] texts =
                [("summary", syntax.Summary), ("since", syntax.Since), ("group", spec.Group)];
            var hasMore = spec.Subcommands.Length > 0 || syntax.Arguments.Length > 0;
            reply.WriteBulk(spec.Name);
            reply.WriteMapHeader(texts.Length + (hasMore ? 1 : 0));
            foreach (var (name, value) in texts)
            {
                reply.WriteBulk(name);
                reply.WriteBulk(value);
            }
            if (spec.Subcommands.Length > 0)
            {
                reply.WriteBulk("subcommands"u8);
                WriteDocs(reply, [.. spec.Subcommands.Where(sub => sub.IsListed)]);
            }
            else if (hasMore)
            {
                var keysSeen = 0;
                WriteArguments(reply, syntax.Arguments, () => Math.Min(keysSeen++, spec.Keys.Length - 1));
            }
        }
    }

    public static void Help(ClientRequest request)
    {
        var container = AllCommands.Table.Find(request.Arguments[0])!;
        var subcommands = container.Subcommands.Where(sub => sub.IsListed)
            .OrderBy(sub => sub == request.Spec).ThenBy(sub => sub.Name, StringComparer.Ordinal).ToArray();
        request.Reply.WriteArrayHeader(1 + (2 * subcommands.Length));
        request.Reply.WriteSimple(
            $"{container.Name.ToUpperInvariant()} <subcommand> [<arg> [value] [opt] ...]. Subcommands are:");
        foreach (var sub in subcommands)
        {
            var syntax = CommandSyntax.Of(sub);
            request.Reply.WriteSimple($"{sub.Name.Split('|')[1].ToUpperInvariant()} {syntax.Usage}".TrimEnd());
            request.Reply.WriteSimple($"    {syntax.Summary}.");
        }
        request.Complete();
    }

    /// <summary>How a cluster client should divide a command and combine the replies. Commands whose effect the cluster
    /// stores, such as SCRIPT LOAD, need only one node.</summary>
    private static string[] TipsOf(CommandSpec spec) => spec.Name switch
    {
        "dbsize" => Policies("all_shards", "agg_sum"),
        "flushall" or "flushdb" or "ping" or "memory|purge" => Policies("all_shards", "all_succeeded"),
        "keys" or "cluster|slot-stats" => Policies("all_shards"),
        "info" or "randomkey" or "function|stats" or "memory|doctor" or "memory|malloc-stats" or "memory|stats" =>
            Policies("all_shards", "special"),
        "script|kill" or "function|kill" => Policies("all_shards", "one_succeeded"),
        "config|set" or "config|resetstat" or "slowlog|reset" or "client|setname" or "client|setinfo" =>
            Policies("all_nodes", "all_succeeded"),
        "slowlog|len" or "latency|reset" => Policies("all_nodes", "agg_sum"),
        "slowlog|get" => Policies("all_nodes"),
        "del" or "unlink" or "exists" or "touch" => Policies("multi_shard", "agg_sum"),
        "mset" => Policies("multi_shard", "all_succeeded"),
        "mget" => Policies("multi_shard"),
        "scan" => Policies("special", "special"),
        _ => [],
    };

    private static string[] Policies(string request, string? response = null) =>
        response is null ? [$"request_policy:{request}"] : [$"request_policy:{request}", $"response_policy:{response}"];

    private static void WriteArguments(RespWriter reply, SyntaxNode[] arguments, Func<int> nextKeySpec)
    {
        reply.WriteBulk("arguments"u8);
        reply.WriteArrayHeader(arguments.Length);
        foreach (var argument in arguments)
        {
            var keySpec = argument.Type == "key" ? nextKeySpec() : -1;
            var (flags, hasChildren) = (argument.Flags, argument.Children.Length > 0);
            var texts = Array.FindAll<(string Name, string? Value)>(
                [("name", argument.Name), ("type", argument.Type), ("token", argument.Token)],
                static text => text.Value is not null);
            reply.WriteMapHeader(
                texts.Length + (keySpec < 0 ? 0 : 1) + Math.Sign(flags.Length) + (hasChildren ? 1 : 0));
            foreach (var (name, value) in texts)
            {
                reply.WriteBulk(name);
                reply.WriteBulk(value!);
            }
            if (keySpec >= 0)
            {
                reply.WriteBulk("key_spec_index"u8);
                reply.WriteInteger(keySpec);
            }
            if (flags.Length > 0)
            {
                reply.WriteBulk("flags"u8);
                reply.WriteSetHeader(flags.Length);
                Array.ForEach(flags, reply.WriteSimple);
            }
            if (hasChildren)
                WriteArguments(reply, argument.Children, nextKeySpec);
        }
    }
}
