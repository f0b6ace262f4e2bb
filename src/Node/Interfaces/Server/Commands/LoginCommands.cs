using System.Security.Cryptography;
using System.Text;
using ShardStore.Engine;
using ShardStore.Node.Interfaces.Users;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;
using static ShardStore.Node.Interfaces.Server.Commands.ServerCommand;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>AUTH and HELLO: who a client is, and how it wants to be answered.</summary>
internal static class LoginCommands
{
    private const CommandFlags Flags = CommandFlags.Loading | CommandFlags.Stale | CommandFlags.Fast
        | CommandFlags.NoScript | CommandFlags.NoAuthentication;

    private const string HelloBeforeLogin = "NOAUTH HELLO must be called with the client already authenticated, "
        + "otherwise the HELLO AUTH <user> <pass> option can be used to authenticate the client and select the RESP "
        + "protocol version at the same time";

    public static CommandSpec[] All =>
    [
        Row("hello", -1, Flags, Hello, "Handshake: protocol, login, name"),
        Row("auth", -2, Flags, Auth, "Log in"),
    ];

    /// <summary>Returns the session's account. As in Valkey, a client whose certificate names no enabled user is
    /// treated like one without a certificate. A node that has just started may not know the user yet, and decides
    /// later.</summary>
    public static Account? LogInByCertificate(ConnectionSession session)
    {
        var users = session.Server.Users;
        var isCurrent = users.IsCurrent;
        if (session.CertificateUser is not { } name)
            return session.Account;
        if (users.Accounts.Find(name) is { IsOn: true } account)
        {
            (session.Account, session.CertificateUser) = (account, null);
            users.Audit.RecordLogin(account, session.Remote, "certificate");
        }
        else if (isCurrent || session.IsAuthenticated)
        {
            session.CertificateUser = null;
            var entry = new AuditEntry(name, session.Remote, "login", "certificate", IsChange: false);
            users.Audit.Record(entry, AuditOutcome.Denied);
        }
        return session.Account;
    }

    private static void Auth(ConnectionSession session, ClientRequest request)
    {
        var arguments = request.Arguments;
        if (arguments.Count > 3)
        {
            request.Fail(RespErrorText.Syntax);
            return;
        }
        var isDefault = arguments.Count == 2;
        if (isDefault && session.Server.Users.Accounts.Find(User.DefaultName) is { User.NeedsNoPassword: true })
        {
            request.Fail(RespErrorText.NoPasswordSet);
            return;
        }
        var login = new Login(
            isDefault ? User.DefaultName : Encoding.Latin1.GetString(arguments[1]),
            SHA256.HashData(arguments[arguments.Count - 1]));
        LogIn(session, request, login, () => ConnectionCommands.Ok(request));
    }

    /// <summary>HELLO [version [AUTH user password] [SETNAME name]]: takes effect as a whole or not at all.</summary>
    private static void Hello(ConnectionSession session, ClientRequest request)
    {
        var arguments = request.Arguments.List;
        var protocol = (long)session.Protocol;
        if (arguments.Count > 1 && !Token.TryInteger(arguments[1], out protocol))
        {
            request.Fail(RespErrorText.NotAProtocol);
            return;
        }
        if (protocol is not (2 or 3))
        {
            request.Fail(RespErrorText.NoProtocol);
            return;
        }
        var error = TryOptions(session, arguments, out var login, out var name);
        if (error is null && login is null && !session.IsAuthenticated)
            error = HelloBeforeLogin;
        if (error is not null)
        {
            request.Fail(error);
            return;
        }
        void Finish()
        {
            session.Name = name ?? session.Name;
            session.Protocol = request.Reply.Protocol = (int)protocol;
            WriteHello(session, request.Reply);
            request.Complete();
        }
        if (login is null)
            Finish();
        else
            LogIn(session, request, login, Finish);
    }

    private static string? TryOptions(
        ConnectionSession session, ArgumentList arguments, out Login? login, out string? name)
    {
        login = null;
        name = null;
        for (var i = 2; i < arguments.Count; i++)
        {
            if (Token.Is(arguments[i], "AUTH"u8) && i + 2 < arguments.Count)
            {
                login = new Login(Encoding.Latin1.GetString(arguments[i + 1]), SHA256.HashData(arguments[i + 2]));
                i += 2;
            }
            else if (Token.Is(arguments[i], "SETNAME"u8) && i + 1 < arguments.Count)
            {
                if (ClientCommands.CheckName(session, arguments[++i], out name) is { } error)
                    return error;
            }
            else
            {
                // After AUTH, the word may be the rest of a password that was not quoted.
                var option = login is null ? arguments[i] : Secrets.Placeholder;
                return $"ERR Syntax error in HELLO option '{RespErrorText.Show(option)}'";
            }
        }
        return null;
    }

    /// <summary>At once where no password is needed or it was found right before; else beside the loop.</summary>
    private static void LogIn(ConnectionSession session, ClientRequest request, Login login, Action finish)
    {
        var users = session.Server.Users;
        if (users.StaleError is { } stale)
        {
            request.Fail(stale);
            return;
        }
        var account = users.Accounts.Find(login.User) is { IsOn: true } found ? found : null;
        if (account is not null && IsProven(session, account.User, login))
        {
            session.Account = account;
            Finish();
            return;
        }
        var command = request.Spec.Name;
        BackgroundCommand.Run(session, request, async () =>
        {
            User? user;
            string? error;
            do
            {
                user = account?.User;
                error = await users.Desk.CheckAsync(login.User, user, login.Sha256, session.Address)
                    .ConfigureAwait(false);
            }
            // What was checked may have changed meanwhile: for one, when a new cluster has agreed on its users.
            while (!ReferenceEquals(user, account?.User));
            if (error is null && !user!.IsOn)
                error = RespErrorText.WrongPassword;
            if (error is null)
                session.Account = account;
            else
                AccessCheck.NoteLogin(session, command, login.User);
            return error;
        }, Finish);

        void Finish()
        {
            session.CertificateUser = null;
            users.Audit.RecordLogin(account!, session.Remote, "client port");
            // Subscriptions from before the login must be allowed for the new user too.
            session.FollowUser();
            finish();
        }
    }

    private static bool IsProven(ConnectionSession session, User user, Login login) =>
        user.NeedsNoPassword || session.Server.Users.Desk.Knows(user, login.Sha256, session.Address);

    private static void WriteHello(ConnectionSession session, RespWriter reply)
    {
        var zone = session.Server.Zone;
        reply.WriteMapHeader(zone.Length > 0 ? 8 : 7);
        reply.WriteBulk("server"u8);
        reply.WriteBulk("redis"u8);
        reply.WriteBulk("version"u8);
        reply.WriteBulk(session.Server.RedisVersion.ToString());
        reply.WriteBulk("proto"u8);
        reply.WriteInteger(session.Protocol);
        reply.WriteBulk("id"u8);
        reply.WriteInteger(session.Id);
        reply.WriteBulk("mode"u8);
        reply.WriteBulk(session.IsStandalone ? "standalone"u8 : "cluster"u8);
        reply.WriteBulk("role"u8);
        reply.WriteBulk("master"u8);
        reply.WriteBulk("modules"u8);
        BuiltInModules.WriteList(reply);
        if (zone.Length == 0)
            return;
        reply.WriteBulk("availability_zone"u8);
        reply.WriteBulk(zone);
    }

    /// <summary>What a client says of itself; of the password only what it is compared by.</summary>
    private sealed record Login(string User, byte[] Sha256);
}
