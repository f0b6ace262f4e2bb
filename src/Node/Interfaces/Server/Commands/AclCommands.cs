using System.Security.Cryptography;
using System.Text;
using ShardStore.Engine;
using ShardStore.Node.Interfaces.Users;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;
using static ShardStore.Node.Interfaces.Server.Commands.ServerCommand;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>ACL: what users there are and what they may do. Changes go through the cluster's own state.</summary>
internal static class AclCommands
{
    private const CommandFlags Open = CommandFlags.NoScript | CommandFlags.Loading | CommandFlags.Stale;
    private const CommandFlags AdminOnly = Open | CommandFlags.Admin;
    private const int PasswordBits = 256;
    private const int PasswordBitsMax = 4096;
    private const string KeptElsewhere =
        "ERR the cluster stores its users itself; to load an ACL file, restart a node with --reset-users";

    public static CommandSpec[] All =>
    [
        new("acl", -2, Open, "Manage users and what they may do")
        {
            Subcommands =
            [
                Row("acl|cat", -2, Open, Categories),
                Row("acl|deluser", -3, AdminOnly, Delete),
                Row("acl|dryrun", -4, AdminOnly, DryRun),
                Row("acl|genpass", -2, Open, Generate),
                Row("acl|getuser", 3, AdminOnly, AclReplies.Get),
                Row("acl|list", 2, AdminOnly, AclReplies.List),
                Unsupported("acl|load", 2, AdminOnly, KeptElsewhere),
                Row("acl|log", -2, AdminOnly, AclReplies.Log),
                Unsupported("acl|save", 2, AdminOnly, KeptElsewhere),
                Row("acl|setuser", -3, AdminOnly | CommandFlags.Secret, Set),
                Row("acl|users", 2, AdminOnly, AclReplies.Names),
                Row("acl|whoami", 2, Open, static (session, request) =>
                {
                    request.Reply.WriteBulk(Encoding.Latin1.GetBytes(session.Account!.Name));
                    request.Complete();
                }),
                CommandSpec.Help("acl"),
            ],
        },
    ];

    private static void Set(ConnectionSession session, ClientRequest request)
    {
        var words = TextOf(request.Arguments.List, from: 2);
        var name = words[0];
        if (!User.IsValidName(name))
        {
            request.Fail("ERR Usernames can't contain spaces or null characters");
            return;
        }
        BackgroundCommand.Run(session, request, () => session.Server.Users.ChangeAsync(table =>
        {
            var user = table.Users.GetValueOrDefault(name) ?? new User(name);
            return UserRules.Apply(user, words.Skip(1), AllCommands.Table, out var error) is { } changed
                ? (table.With(changed), null) : (null, "ERR " + error);
        }), () => ConnectionCommands.Ok(request));
    }

    private static void Delete(ConnectionSession session, ClientRequest request)
    {
        var names = TextOf(request.Arguments.List, from: 2);
        if (names.Contains(User.DefaultName))
        {
            request.Fail("ERR The 'default' user cannot be removed");
            return;
        }
        var count = 0;
        BackgroundCommand.Run(session, request, () => session.Server.Users.ChangeAsync(table =>
        {
            var known = names.Distinct().Where(table.Users.ContainsKey).ToArray();
            count = known.Length;
            return (count == 0 ? null : known.Aggregate(table, (left, name) => left.Without(name)), null);
        }), () =>
        {
            request.Reply.WriteInteger(count);
            request.Complete();
        });
    }

    private static void Categories(ConnectionSession session, ClientRequest request)
    {
        var arguments = request.Arguments;
        if (arguments.Count > 3)
        {
            request.Fail(RespErrorText.WrongArity("acl|cat"));
            return;
        }
        var names = CategoryNames.All.ToArray();
        if (arguments.Count == 3)
        {
            var category = CategoryNames.Find(RespErrorText.Show(arguments[2]));
            if (category == CommandCategories.None)
            {
                request.Fail($"ERR Unknown category '{RespErrorText.Show(arguments[2])}'");
                return;
            }
            names = [.. AllCommands.Table.WithSubcommands
                .Where(spec => (spec.Categories & category) != 0 && spec.IsListed)
                .Select(spec => spec.Name)];
            if ((category & AdminRights.Categories) != 0)
                names = [.. names, .. AdminRights.Names];
        }
        request.Reply.WriteArrayHeader(names.Length);
        foreach (var name in names)
            request.Reply.WriteBulk(name);
        request.Complete();
    }

    private static void DryRun(ConnectionSession session, ClientRequest request)
    {
        var name = Encoding.Latin1.GetString(request.Arguments[2]);
        var command = request.Arguments.List.Slice(3);
        var spec = AllCommands.Table.Resolve(command);
        if (session.Server.Users.Accounts.Find(name) is not { } account)
            request.Fail($"ERR User '{name}' not found");
        else if (spec is null || spec.Has(CommandFlags.Internal))
            request.Fail($"ERR Command '{RespErrorText.Show(command[0])}' not found");
        else if (!spec.TakesCount(command.Count))
            request.Fail(RespErrorText.WrongArity(spec.Name));
        else if (new UserRights(account.User, AllCommands.Table)
            .Check(spec, command, session.Database, session.Server.Cluster.Map.Changes) is { IsNone: false } refusal)
            Tell(request, refusal, spec, command);
        else
            ConnectionCommands.Ok(request);
    }

    private static void Tell(ClientRequest request, Refusal refusal, CommandSpec spec, ArgumentList command)
    {
        var about = RespErrorText.Show(command[refusal.Index]);
        var user = refusal.Kind == RefusalKind.Database
            ? "User " + RespErrorText.Show(request.Arguments[2]) : "This user";
        request.Reply.WriteBulk($"{user} has no permissions to " + refusal.Kind switch
        {
            RefusalKind.Database => $"access database {about}",
            RefusalKind.Command => $"run the '{(refusal.Inner ?? spec).Name}' command",
            RefusalKind.Key => $"access the '{about}' key",
            _ => $"access the '{about}' channel",
        });
        request.Complete();
    }

    private static void Generate(ConnectionSession session, ClientRequest request)
    {
        long bits = PasswordBits;
        if (request.Arguments.Count > 3)
            request.Fail(RespErrorText.WrongArity("acl|genpass"));
        else if (request.Arguments.Count == 3 && !Token.TryInteger(request.Arguments[2], out bits))
            request.Fail(RespErrorText.NotAnInteger);
        else if (bits is <= 0 or > PasswordBitsMax)
        {
            request.Fail("ERR ACL GENPASS argument must be the number of bits for the output password, a positive "
                + $"number up to {PasswordBitsMax}");
        }
        else
        {
            request.Reply.WriteBulk(RandomNumberGenerator.GetHexString((int)(bits + 3) / 4, lowercase: true));
            request.Complete();
        }
    }

    /// <summary>A character a byte.</summary>
    private static string[] TextOf(ArgumentList arguments, int from)
    {
        var words = new string[arguments.Count - from];
        for (var i = 0; i < words.Length; i++)
            words[i] = Encoding.Latin1.GetString(arguments[from + i]);
        return words;
    }
}
