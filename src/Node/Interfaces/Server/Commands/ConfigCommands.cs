using System.Text;
using ShardStore.Engine;
using ShardStore.Node.Interfaces.Users;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;
using static ShardStore.Node.Interfaces.Server.Commands.ServerCommand;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>CONFIG, for the names that clients and tools ask for.</summary>
internal static class ConfigCommands
{
    private const string Password = "requirepass";

    private const CommandFlags Flags =
        CommandFlags.Admin | CommandFlags.NoScript | CommandFlags.Loading | CommandFlags.Stale;

    public static CommandSpec[] All =>
    [
        new("config", -2, Flags, "Read and set configuration")
        {
            Subcommands =
            [
                Row("config|get", -3, Flags, Get),
                Row("config|set", -4, Flags | CommandFlags.Secret, Set),
                Row("config|resetstat", 2, Flags, ResetStat),
                Unsupported("config|rewrite", 2, Flags,
                    "ERR CONFIG REWRITE is not supported; to keep a parameter across restarts, set the node option of "
                    + "the same name on the command line, in the environment or in the configuration file"),
                CommandSpec.Help("config"),
            ],
        },
    ];

    private static void Get(ConnectionSession session, ClientRequest request)
    {
        var patterns = request.Arguments.List.Slice(2);
        var found = new List<KeyValuePair<string, string>>();
        foreach (var pair in session.Server.Config.All)
        {
            if (MatchesAny(patterns, pair.Key))
                found.Add(session.IsStandalone && pair.Key == "cluster-enabled" ? new(pair.Key, "no") : pair);
        }
        request.Reply.WriteMapHeader(found.Count);
        foreach (var (name, value) in found)
        {
            request.Reply.WriteBulk(name);
            request.Reply.WriteBulk(value);
        }
        request.Complete();
    }

    private static bool MatchesAny(ArgumentList patterns, string name)
    {
        var bytes = Encoding.ASCII.GetBytes(name);
        for (var i = 0; i < patterns.Count; i++)
        {
            var lower = Encoding.Latin1.GetBytes(Encoding.Latin1.GetString(patterns[i]).ToLowerInvariant());
            if (Glob.IsMatch(lower, bytes))
                return true;
        }
        return false;
    }

    /// <summary>All or nothing, as in Redis 7.</summary>
    private static void Set(ConnectionSession session, ClientRequest request)
    {
        var words = request.Arguments.List.Slice(2);
        var pairs = new List<KeyValuePair<string, string>>();
        for (var i = 0; i + 1 < words.Count; i += 2)
            pairs.Add(new(RespErrorText.Show(words[i]), RespErrorText.Show(words[i + 1], 1024)));
        if (pairs.Exists(pair => pair.Key.Equals(Password, StringComparison.OrdinalIgnoreCase)))
        {
            SetPassword(session, request, pairs);
            return;
        }
        var last = Secrets.CountToKeyword(words) < words.Count ? Secrets.Placeholder : words[words.Count - 1];
        var error = words.Count % 2 == 0 ? session.Server.Config.Check(pairs)
            : $"ERR Unknown option or number of arguments for CONFIG SET - '{RespErrorText.Show(last)}'";
        if (error is not null)
            request.Fail(error);
        else
            Apply(session, request, pairs);
    }

    /// <summary>A transaction cannot wait for the cluster, so it changes only this node.</summary>
    private static void Apply(
        ConnectionSession session, ClientRequest request, List<KeyValuePair<string, string>> pairs)
    {
        var cluster = request.IsDetached ? null : session.Server.Options.ClusterParameters;
        var shared = pairs.FindAll(
            pair => cluster is not null && ClusterParameters.Covers(pair.Key, session.IsStandalone));
        if (shared.Count > 0)
            BackgroundCommand.Run(session, request, () => cluster!.StoreAsync(shared), ApplyRest);
        else
            ApplyRest();

        void ApplyRest()
        {
            session.Server.Config.Set([.. pairs.Except(shared)]);
            ConnectionCommands.Ok(request);
        }
    }

    /// <summary>The password of the default user, everywhere; an empty one means that none is needed.</summary>
    private static void SetPassword(
        ConnectionSession session, ClientRequest request, List<KeyValuePair<string, string>> pairs)
    {
        if (pairs.Count > 1 || request.Arguments.Count != 4)
        {
            request.Fail($"ERR CONFIG SET failed (possibly related to argument '{Password}') - must be set alone");
            return;
        }
        var password = Encoding.Latin1.GetString(request.Arguments[3]);
        string[] rules = password.Length == 0 ? ["nopass"] : ["resetpass", ">" + password];
        BackgroundCommand.Run(session, request, () => session.Server.Users.ChangeAsync(table =>
        {
            var user = table.Users.GetValueOrDefault(User.DefaultName) ?? new User(User.DefaultName);
            return (table.With(UserRules.Apply(user, rules, known: null, out _)!), null);
        }), () => ConnectionCommands.Ok(request));
    }

    private static void ResetStat(ConnectionSession session, ClientRequest request)
    {
        session.Server.ResetCounters();
        ConnectionCommands.Ok(request);
    }
}
