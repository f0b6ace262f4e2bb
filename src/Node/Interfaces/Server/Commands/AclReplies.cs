using System.Globalization;
using System.Text;
using ShardStore.Engine;
using ShardStore.Node.Interfaces.Users;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>How ACL tells about users, and about what was refused to them.</summary>
internal static class AclReplies
{
    private const int EntriesShown = 10;

    public static void Get(ConnectionSession session, ClientRequest request)
    {
        var reply = request.Reply;
        var name = Encoding.Latin1.GetString(request.Arguments[2]);
        if (session.Server.Users.Accounts.Find(name) is not { User: var user })
        {
            reply.WriteNullArray();
            request.Complete();
            return;
        }
        // Some clients read the fields by their position, so only a user with such rules has the one for databases.
        var hasDatabases = user.HasDatabaseRules;
        reply.WriteMapHeader(hasDatabases ? 7 : 6);
        reply.WriteBulk("flags"u8);
        reply.WriteSetHeader(user.NeedsNoPassword ? 2 : 1);
        reply.WriteBulk(user.IsOn ? "on" : "off");
        if (user.NeedsNoPassword)
            reply.WriteBulk("nopass"u8);
        reply.WriteBulk("passwords"u8);
        reply.WriteArrayHeader(user.Passwords.Length);
        foreach (var password in user.Passwords)
            reply.WriteBulk(password.ToString());
        WriteRules(reply, user.Root, hasDatabases);
        reply.WriteBulk("selectors"u8);
        reply.WriteArrayHeader(user.Selectors.Length);
        foreach (var selector in user.Selectors)
        {
            reply.WriteMapHeader(hasDatabases ? 4 : 3);
            WriteRules(reply, selector, hasDatabases);
        }
        request.Complete();
    }

    /// <summary>Lines of an ACL file.</summary>
    public static void List(ConnectionSession session, ClientRequest request) =>
        Write(request, session.Server.Users.Accounts.Table.Users.Values.Select(
            user => $"user {user.Name} {user.TellRules()}"));

    public static void Names(ConnectionSession session, ClientRequest request) =>
        Write(request, session.Server.Users.Accounts.Table.Users.Keys);

    /// <summary>ACL LOG [count | RESET].</summary>
    public static void Log(ConnectionSession session, ClientRequest request)
    {
        var arguments = request.Arguments;
        var log = session.Server.Users.Log;
        long count = EntriesShown;
        if (arguments.Count > 3)
        {
            request.Fail(RespErrorText.WrongArity("acl|log"));
            return;
        }
        if (arguments.Count == 3 && Token.Is(arguments[2], "RESET"u8))
        {
            log.Clear();
            ConnectionCommands.Ok(request);
            return;
        }
        if (arguments.Count == 3 && !Token.TryInteger(arguments[2], out count))
        {
            request.Fail(RespErrorText.NotAnInteger);
            return;
        }
        var entries = log.Entries.Take((int)Math.Clamp(count, 0, int.MaxValue)).ToArray();
        request.Reply.WriteArrayHeader(entries.Length);
        foreach (var entry in entries)
            Write(request.Reply, entry);
        request.Complete();
    }

    private static void Write(RespWriter reply, AccessLog.Entry entry)
    {
        reply.WriteMapHeader(7);
        reply.WriteBulk("count"u8);
        reply.WriteInteger(entry.Count);
        reply.WriteBulk("reason"u8);
        reply.WriteBulk(entry.Kind == RefusalKind.Login ? "auth" : entry.Kind.ToString().ToLowerInvariant());
        reply.WriteBulk("context"u8);
        reply.WriteBulk(entry.Context);
        reply.WriteBulk("object"u8);
        reply.WriteBulk(Encoding.Latin1.GetBytes(entry.About));
        reply.WriteBulk("username"u8);
        reply.WriteBulk(Encoding.Latin1.GetBytes(entry.User));
        reply.WriteBulk("age-seconds"u8);
        reply.WriteBulk(entry.Age.TotalSeconds.ToString("0.###", CultureInfo.InvariantCulture));
        reply.WriteBulk("client-info"u8);
        reply.WriteBulk(entry.Client);
    }

    private static void WriteRules(RespWriter reply, RuleSet rules, bool hasDatabases)
    {
        reply.WriteBulk("commands"u8);
        reply.WriteBulk(Encoding.Latin1.GetBytes(rules.TellCommands()));
        reply.WriteBulk("keys"u8);
        reply.WriteBulk(Encoding.Latin1.GetBytes(rules.TellKeys()));
        reply.WriteBulk("channels"u8);
        reply.WriteBulk(Encoding.Latin1.GetBytes(rules.TellChannels()));
        if (!hasDatabases)
            return;
        reply.WriteBulk("databases"u8);
        reply.WriteBulk(rules.Databases == DatabaseSet.None ? "" : rules.Databases.ToString());
    }

    private static void Write(ClientRequest request, IEnumerable<string> lines)
    {
        var all = lines.ToArray();
        request.Reply.WriteArrayHeader(all.Length);
        foreach (var line in all)
            request.Reply.WriteBulk(Encoding.Latin1.GetBytes(line));
        request.Complete();
    }
}
