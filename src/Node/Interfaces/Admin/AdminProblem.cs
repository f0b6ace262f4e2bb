using System.Globalization;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Shards.Routing;

namespace ShardStore.Node.Interfaces.Admin;

/// <summary>A request that cannot be answered as asked, in the words its caller gets. Thrown by handlers and written
/// in one place.</summary>
internal sealed class AdminProblem(int status, string kind, string title, string detail) : Exception(detail)
{
    public const string KindPrefix = "urn:shardstore:";

    /// <summary>Asked of the wrong node: whoever asked should look up the leader and ask that one.</summary>
    public const string NotLedKind = "not-leader";

    /// <summary>What was asked for is so already.</summary>
    public const string DoneKind = "done-already";

    /// <summary>Who asks must log in.</summary>
    public const string LoginKind = "login";

    private const string LoginTitle = "Not logged in";

    public ProblemView View { get; } = new()
    {
        Type = KindPrefix + kind,
        Title = title,
        Status = status,
        Detail = detail,
    };

    public static AdminProblem UnknownPath(string path) =>
        new(404, "unknown-path", "No such resource", $"{path}: is not known; GET /api lists the available paths");

    public static AdminProblem UnknownMethod(string method, string path, string allowed) => new(
        405, "method-not-allowed", "Method not allowed",
        $"{method} {path}: is not allowed; allowed: {(allowed.Length > 0 ? allowed : "see GET /api")}");

    public static AdminProblem UnknownNode(string field, string name, IEnumerable<string> known) => new(
        404, "unknown-node", "No such node", $"{field} '{name}': is not a node; nodes are {Listed(known)}");

    public static AdminProblem UnknownTenant(string name, IEnumerable<string> known) => new(
        404, "unknown-tenant", "No such tenant", $"tenant '{name}': is not in the policy; tenants are {Listed(known)}");

    public static AdminProblem UnknownChangeStream(string name, IEnumerable<string> known) => new(
        404, "unknown-change-stream", "No such change stream",
        $"'{name}': is not a change stream; change streams are {Listed(known)}");

    public static AdminProblem UnknownShard(string shard, ShardMap map)
    {
        var isRetired = int.TryParse(shard, NumberStyles.None, CultureInfo.InvariantCulture, out var id)
            && map.Retired.ContainsKey(id);
        long[] others = [.. (isRetired ? map.Successors(id) : map.Shards).Select(entry => (long)entry.Id)];
        return new AdminProblem(404, "unknown-shard", "No such shard", isRetired
            ? $"shard '{shard}': was replaced in a split or merge; its slots are now in "
                + $"{(others.Length == 1 ? "shard" : "shards")} {Ranges(others)}"
            : $"shard '{shard}': does not exist; shards are {Ranges(others)}");
    }

    public static AdminProblem UnknownReshard(string id, IEnumerable<long> known) => new(
        404, "unknown-reshard", "No such split or merge",
        $"split or merge '{id}': does not exist; known ids are {Ranges(known)}");

    public static AdminProblem UnknownPurge(string id, long last) => new(
        404, "unknown-purge", "No such purge",
        $"purge '{id}': does not exist; " + (last == 0 ? "none has been started" : $"the newest is {last}"));

    public static AdminProblem UnknownMigration(string id, IEnumerable<long> known) => new(
        404, "unknown-migration", "No such migration",
        $"migration '{id}': does not exist; known ids are {Listed(known.Select(number => number.ToString()))}");

    public static AdminProblem UnknownRecommendation(string id, IEnumerable<long> known) => new(
        404, "unknown-recommendation", "No such recommendation",
        $"recommendation '{id}': does not exist; known ids are {Listed(known.Select(number => number.ToString()))}");

    public static AdminProblem BadName(string name) => new(
        400, "bad-name", "Invalid name",
        $"name '{name}': must be a shard number such as 7, or a migration id such as m17");

    public static AdminProblem UnknownPolicy(string version, IEnumerable<long> known) => new(
        404, "unknown-policy", "No such policy version",
        $"version '{version}': is not stored; stored versions are {Listed(known.Select(number => number.ToString()))}");

    public static AdminProblem BadQuery(string name, string value, string allowed) => new(
        400, "bad-query", "Invalid query parameter", $"{name} '{value}': must be {allowed}");

    public static AdminProblem BadBody(string detail) => new(400, "bad-body", "Invalid request body", detail);

    public static AdminProblem BadSeries(string detail) => new(400, "bad-series", "Invalid load history", detail);

    public static AdminProblem BadPolicy(string detail) => new(400, "bad-policy", "Invalid policy", detail);

    public static AdminProblem BadModel(string detail) => new(400, "bad-model", "Invalid model", detail);

    public static AdminProblem Refused(string detail) => new(409, "refused", "Rejected by the cluster", detail);

    public static AdminProblem DoneAlready(string detail) => new(409, DoneKind, "Already done", detail);

    public static AdminProblem NotLed(string detail) => new(421, NotLedKind, "Another node leads the shard", detail);

    public static AdminProblem NoLogin(string method, string path) => new(401, LoginKind, LoginTitle,
        $"{method} {path}: needs a login as a user of this cluster: HTTP Basic, or Bearer with USER.PASSWORD");

    public static AdminProblem BadLogin() => new(401, LoginKind, LoginTitle,
        "Authorization: must be Basic with a user and a password, or Bearer with USER.PASSWORD");

    public static AdminProblem WrongLogin(string user) => new(401, LoginKind, LoginTitle,
        $"user '{user}': does not exist, is disabled or has a different password");

    public static AdminProblem BadTicket(string node) => new(401, LoginKind, LoginTitle,
        $"node '{node}': is not a member, or did not forward this request");

    public static AdminProblem TooManyLogins(string detail) => new(429, "too-many-logins", "Too many attempts", detail);

    public static AdminProblem NoToken(string method, string path) => new(403, "csrf", "Invalid CSRF token",
        $"{method} {path}: must have the header {Access.AccessGate.TokenHeader} with the csrf value from GET "
        + "/api/v1/session");

    public static AdminProblem NoRole(string request, string user, string role, string right) => new(
        403, "role", "Missing role",
        $"{request}: needs the role {role}, which user '{user}' does not have; grant it with ACL SETUSER {user} "
        + $"+{right}");

    public static AdminProblem NoPermission(string path, string user, string command) => new(
        403, "permission", "Missing permission",
        $"{path}: user '{user}' may not run the command {command}; grant it with ACL SETUSER {user} +{command}");

    public static AdminProblem Later(string detail) => new(503, "not-now", "Temporarily unavailable", detail);

    public static AdminProblem NotApplied(string node) => new(503, "not-applied", "Committed but not yet applied",
        $"the change was committed, but {node} lags behind and has not applied it yet; check the result through "
        + "another node instead of repeating the change");

    private static string Listed(IEnumerable<string> names)
    {
        var all = string.Join(", ", names);
        return all.Length > 0 ? all : "none yet";
    }

    /// <summary>Lists ids with gaps, such as "1, 2, 4 to 10".</summary>
    internal static string Ranges(IEnumerable<long> ids) => Listed(ids.Order()
        .Select((id, place) => (Id: id, Run: id - place))
        .GroupBy(each => each.Run, each => each.Id)
        .Select(run => run.Count() > 2 ? $"{run.First()} to {run.Last()}" : string.Join(", ", run)));
}
