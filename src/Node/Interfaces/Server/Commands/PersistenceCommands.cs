using System.Globalization;
using ShardStore.Engine;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;
using static ShardStore.Node.Interfaces.Server.Commands.ServerCommand;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>SAVE and its relatives. Every acknowledged write is already on the disks of a majority, and replies keep
/// their order, so a save is complete when it is answered, and the last one was always just now.</summary>
internal static class PersistenceCommands
{
    private const CommandFlags Flags = CommandFlags.Admin | CommandFlags.NoScript;
    private const string Summary = "Confirm that all acknowledged writes are on disk; no file is written";

    public static CommandSpec[] All =>
    [
        Row("save", 1, Flags | CommandFlags.NoMulti, static (_, request) => ConnectionCommands.Ok(request), Summary),
        Row("bgsave", -1, Flags, SaveInBackground, Summary),
        Row("bgrewriteaof", 1, Flags, static (_, request) =>
            Confirm(request, "Background append only file rewriting started"), Summary),
        Row("lastsave", 1, CommandFlags.Loading | CommandFlags.Stale | CommandFlags.Fast, LastSave,
            "Return the time up to which all acknowledged writes are on disk") with { Categories = Administration },
    ];

    /// <summary>A node that fails to sync its log stops, so one that answers has had no such failure.</summary>
    public static IEnumerable<string> ReportLines(ServerState server) =>
    [
        .. LoadingLines(server.Cluster.LoadedShare),
        "async_loading:0",
        "rdb_changes_since_last_save:0",
        "rdb_bgsave_in_progress:0",
        string.Create(CultureInfo.InvariantCulture, $"rdb_last_save_time:{SavedAt(server)}"),
        "rdb_last_bgsave_status:ok",
        "rdb_current_bgsave_time_sec:-1",
        "aof_enabled:1",
        "aof_rewrite_in_progress:0",
        "aof_rewrite_scheduled:0",
        "aof_current_rewrite_time_sec:-1",
        "aof_last_bgrewrite_status:ok",
        "aof_last_write_status:ok",
        "aof_pending_rewrite:0",
        "aof_delayed_fsync:0",
    ];

    private static string[] LoadingLines(double? share) => share is null ? ["loading:0"]
        : ["loading:1", string.Create(CultureInfo.InvariantCulture, $"loading_loaded_perc:{100 * share:0.00}")];

    private static long SavedAt(ServerState server) => server.Options.Time() / 1_000_000;

    private static void SaveInBackground(ConnectionSession session, ClientRequest request)
    {
        var arguments = request.Arguments;
        if (arguments.Count == 1 || (arguments.Count == 2 && Token.Is(arguments[1], "SCHEDULE"u8)))
            Confirm(request, "Background saving started");
        else
            request.Fail(RespErrorText.Syntax);
    }

    private static void Confirm(ClientRequest request, string status)
    {
        request.Reply.WriteSimple(status);
        request.Complete();
    }

    private static void LastSave(ConnectionSession session, ClientRequest request)
    {
        request.Reply.WriteInteger(SavedAt(session.Server));
        request.Complete();
    }
}
