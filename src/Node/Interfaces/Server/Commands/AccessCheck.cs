using System.Text;
using ShardStore.Engine;
using ShardStore.Node.Interfaces.Users;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>Asks the rules about a user whether it may send a command, and notes what was refused.</summary>
internal static class AccessCheck
{
    /// <summary>Null when it may; else the error to answer.</summary>
    public static string? Refuse(ConnectionSession session, CommandSpec spec, ArgumentList arguments)
    {
        var database = session.Transaction.SelectedDatabase ?? session.Database;
        var (rights, changes) = (session.Account!.Rights, session.Server.Cluster.Map.Changes);
        var refusal = session.Transaction.IsOpen
            ? CheckNested(rights, spec, arguments, database, changes)
            : rights.Check(spec, arguments, database, changes);
        if (refusal.IsNone)
            return null;
        if (refusal.Kind == RefusalKind.Database
            && DatabaseCommands.CheckRange(spec, arguments, session.Server.Live.DatabaseCount) is { } outOfRange)
            return outOfRange;
        Note(session, refusal, spec, arguments);
        return refusal.Tell(spec);
    }

    /// <summary>As <see cref="Refuse"/>, for a command that was queued when the user may have had other rules.
    /// </summary>
    public static string? RefuseQueued(ConnectionSession session, QueuedCommand command, int database)
    {
        if (session.Account is not { Rights.HasAll: false })
            return null;
        var arguments = command.Arguments.List;
        var refusal = CheckNested(
            session.Account.Rights, command.Spec, arguments, database, session.Server.Cluster.Map.Changes);
        if (refusal.IsNone)
            return null;
        Note(session, refusal, command.Spec, arguments);
        return "NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC call. This "
            + "command is no longer allowed for the following reason: " + refusal.Kind switch
            {
                RefusalKind.Command => "no permission to execute the command or subcommand",
                RefusalKind.Key => "no permission to touch the specified keys",
                RefusalKind.Database => "no permission to access the database",
                _ => "no permission to access one of the channels used as arguments",
            };
    }

    public static void NoteLogin(ConnectionSession session, string command, string user)
    {
        var users = session.Server.Users;
        users.Audit.RecordFailedLogin(users.Accounts.Find(user), session.Remote, "client port");
        Note(session, RefusalKind.Login, command, user);
    }

    /// <summary>A nested command is part of a transaction or a script.</summary>
    public static Refusal CheckNested(
        UserRights rights, CommandSpec spec, ArgumentList arguments, int database, ChangeCatalog changes)
    {
        var refusal = rights.Check(spec, arguments, database, changes);
        // KEYS answers for all keys then; alone, the forbidden ones are left out.
        return refusal.IsNone && spec.Name is "keys" or "scan" && !rights.HasAllKeysIn(DatabaseSet.Of(database))
            ? new Refusal(RefusalKind.Key, 1) : refusal;
    }

    public static string SubjectOf(Refusal refusal, CommandSpec spec, ArgumentList arguments) =>
        refusal is { Kind: RefusalKind.Command } or { Kind: RefusalKind.Database, Index: 0 }
            ? (refusal.Inner ?? spec).Name : Encoding.Latin1.GetString(arguments[refusal.Index]);

    public static void Note(
        ConnectionSession session, RefusalKind kind, string about, string user, string? context = null)
    {
        var users = session.Server.Users;
        if (kind != RefusalKind.Login)
            users.Audit.RecordDenial(user, session.Remote, kind, about);
        users.Log.Add(
            kind, context ?? (session.Transaction.IsOpen ? "multi" : "toplevel"), about, user,
            () => ClientCommands.Describe(session).TrimEnd());
    }

    private static void Note(ConnectionSession session, Refusal refusal, CommandSpec spec, ArgumentList arguments) =>
        Note(session, refusal.Kind, SubjectOf(refusal, spec, arguments), session.Account!.Name);
}
