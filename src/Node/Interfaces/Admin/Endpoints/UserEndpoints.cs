using System.Text;
using Microsoft.AspNetCore.Http;
using ShardStore.Node.Interfaces.Admin.Access;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Interfaces.Server.Commands;
using ShardStore.Node.Interfaces.Users;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Admin.Endpoints;

/// <summary>Exports the users for a backup, and imports them again.</summary>
internal sealed class UserEndpoints(UserDirectory users)
{
    public Task GetAsync(HttpContext http) => AdminContext.WriteAsync(
        http, new UsersView { Users = users.Accounts.Table.Tell() }, AdminJson.Default.UsersView);

    /// <summary>Creates or replaces the given users in one change, and keeps all others.</summary>
    public async Task RestoreAsync(HttpContext http)
    {
        RequireCommand(http, users, "acl|setuser", "restore users");
        var body = await AdminContext.BodyAsync(http, AdminJson.Default.UsersView);
        var given = body.Users ?? throw AdminProblem.BadBody("users: must be an object with the rules of each user");
        var parsed = await users.Desk.RunAsync(() => given.Select(pair => Parse(pair.Key, pair.Value)).ToArray());
        User[] restored = [];
        var error = await users.ChangeAsync(table =>
        {
            // A backup of an open cluster must not open a protected one.
            restored = [.. parsed.Where(user => user is not { Name: User.DefaultName, IsOpen: true }
                || table.Default.IsOpen)];
            return (restored.Aggregate(table, (next, user) => next.With(user)), null);
        });
        if (error is not null)
            throw AdminProblem.Refused(error["ERR ".Length..]);
        var view = new UsersRestoredView(restored.Length, DefaultKept: restored.Length < parsed.Length)
        {
            Users = users.Accounts.Table.Tell().IntersectBy(restored.Select(user => user.Name), pair => pair.Key)
                .ToDictionary(),
        };
        await AdminContext.WriteAsync(http, view, AdminJson.Default.UsersRestoredView);
    }

    /// <summary>The role alone is not enough: an operator could otherwise grant itself every permission.</summary>
    public static void RequireCommand(HttpContext http, UserDirectory users, string name, string action)
    {
        var (caller, command) = (Caller.Of(http)!, new RespArguments());
        foreach (var word in name.Split('|'))
            command.Add(Encoding.ASCII.GetBytes(word));
        var rights = users.Accounts.Find(caller.Name)?.Rights ?? UserRights.None;
        var refusal = rights.Check(AllCommands.Table.Resolve(command.List)!, command.List);
        if (refusal.IsNone)
            return;
        var missing = refusal.Kind == RefusalKind.Database ? "alldbs" : $"+{name}";
        throw new AdminProblem(StatusCodes.Status403Forbidden, "role", "Permission missing",
            $"user '{caller.ShownName}' may not {action}, because it lacks the permission {missing}");
    }

    private static User Parse(string name, string? rules)
    {
        if (!User.IsValidName(name) || rules is null || (name + rules).Any(letter => letter > byte.MaxValue))
            throw AdminProblem.BadBody($"user '{name}': must have a name and rules as GET /api/v1/users returns them");
        var words = rules.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return UserRules.Apply(new User(name), words, AllCommands.Table, out var error)
            ?? throw AdminProblem.BadBody(User.Display($"user '{name}': {error}"));
    }
}
