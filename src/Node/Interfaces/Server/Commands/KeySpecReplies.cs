using System.Collections.Frozen;
using ShardStore.Engine;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>Describes the keys of a command in the form of the key specifications of Redis.</summary>
internal static class KeySpecReplies
{
    /// <summary>These take elements from their first key and add them to the second.</summary>
    private const string Moves = "blmove brpoplpush lmove rpoplpush smove";

    // A row knows only the permissions that a key needs, and not what kind of write it gets.
    private static readonly FrozenSet<string> s_deleting = Words($"""
        {Moves} blmpop blpop brpop bzmpop bzpopmax bzpopmin del delex delifeq getdel hdel hgetdel lmpop lpop lrem ltrim
        rename renamenx rpop spop srem unlink xautoclaim xdel xdelex xgroup|delconsumer xgroup|destroy xtrim zmpop
        zpopmax zpopmin zrem zremrangebylex zremrangebyrank zremrangebyscore
        """);

    private static readonly FrozenSet<string> s_inserting = Words($"""
        {Moves} append hsetnx linsert lpush lpushx msetnx pfadd pfmerge renamenx rpush rpushx sadd setnx xgroup|create
        xgroup|createconsumer
        """);

    private static readonly FrozenSet<string> s_overwriting = Words("""
        bitop copy georadius georadiusbymember geosearchstore mset msetex msetnx psetex rename renamenx restore
        restore-asking sdiffstore set setex setnx sinterstore sort sunionstore zdiffstore zinterstore zrangestore
        zunionstore
        """);

    public static void WriteAll(RespWriter reply, CommandSpec command)
    {
        reply.WriteArrayHeader(command.Keys.Length);
        foreach (var keys in command.Keys)
        {
            reply.WriteMapHeader(3);
            reply.WriteBulk("flags"u8);
            WriteFlags(reply, command, keys, keys.NeedsOf is null ? keys.Needs : null);
            reply.WriteBulk("begin_search"u8);
            if (keys.Keyword is { } keyword)
            {
                WriteMethod(reply, "keyword", fieldCount: 2);
                reply.WriteBulk("keyword"u8);
                reply.WriteBulk(keyword);
            }
            else
            {
                WriteMethod(reply, "index", fieldCount: 1);
            }
            WriteNumbers(reply, (keys.Keyword is null ? "index" : "startfrom", keys.Index));
            reply.WriteBulk("find_keys"u8);
            WriteMethod(reply, keys.IsCounted ? "keynum" : "range", fieldCount: 3);
            if (keys.IsCounted)
                WriteNumbers(reply, ("keynumidx", 0), ("firstkey", 1), ("keystep", keys.Step));
            else
                WriteNumbers(reply, ("lastkey", keys.Last), ("keystep", keys.Step), ("limit", LimitOf(keys)));
        }

        static int LimitOf(KeySpec keys) => keys.Limit == 1 ? 0 : keys.Limit;
    }

    /// <summary>The permissions are null if they depend on the options of a call.</summary>
    public static void WriteFlags(RespWriter reply, CommandSpec command, KeySpec keys, KeyPermissions? needs)
    {
        var (name, isSource) = (command.Name, ReferenceEquals(keys, command.Keys[0]));
        string[] flags = needs switch
        {
            _ when command.Group == "pubsub" => ["not_key"],
            null => ["RW", "access", "update", "variable_flags"],
            KeyPermissions.Any => ["RO"],
            KeyPermissions.Read => ["RO", "access"],
            KeyPermissions.Write when name is "del" or "unlink" => ["RM", Change()],
            KeyPermissions.Write => [s_overwriting.Contains(name) ? "OW" : "RW", Change()],
            _ => ["RW", "access", Change()],
        };
        reply.WriteSetHeader(flags.Length);
        Array.ForEach(flags, reply.WriteSimple);

        string Change() => isSource && s_deleting.Contains(name) ? "delete"
            : s_inserting.Contains(name) ? "insert" : "update";
    }

    private static void WriteMethod(RespWriter reply, string type, int fieldCount)
    {
        reply.WriteMapHeader(2);
        reply.WriteBulk("type"u8);
        reply.WriteBulk(type);
        reply.WriteBulk("spec"u8);
        reply.WriteMapHeader(fieldCount);
    }

    private static void WriteNumbers(RespWriter reply, params ReadOnlySpan<(string Name, int Value)> fields)
    {
        foreach (var (name, value) in fields)
        {
            reply.WriteBulk(name);
            reply.WriteInteger(value);
        }
    }

    private static FrozenSet<string> Words(string text) =>
        [.. text.Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries)];
}
