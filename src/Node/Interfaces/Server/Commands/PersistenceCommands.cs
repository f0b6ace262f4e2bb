using System.Globalization;
using ShardStore.Engine;
using ShardStore.Node.Interfaces.Server.FanOuts;
using ShardStore.Node.Interfaces.Server.Snapshots;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;
using static ShardStore.Node.Interfaces.Server.Commands.ServerCommand;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>SAVE and its relatives. Every acknowledged write is already on the disks of a majority, so the RDB file is
/// only a copy for the operator, and the log needs no rewrite.</summary>
internal static class PersistenceCommands
{
    private const CommandFlags Flags = CommandFlags.Admin | CommandFlags.NoScript;
    private const string SaveStarted = "Background saving started";

    public static CommandSpec[] All =>
    [
        Row("save", 1, Flags | CommandFlags.NoMulti, Save, "Write dump.rdb in the data directory"),
        Row("bgsave", -1, Flags, SaveInBackground, "Write dump.rdb in the background"),
        Row("bgrewriteaof", 1, Flags, static (_, request) =>
            Confirm(request, "Background append only file rewriting started"),
            "Confirm that all acknowledged writes are on disk"),
        Row("lastsave", 1, CommandFlags.Loading | CommandFlags.Stale | CommandFlags.Fast, LastSave,
            "Return the time of the last successful save") with { Categories = Administration },
    ];

    /// <summary>A node that fails to sync its log stops, so one that answers has had no such failure.</summary>
    public static IEnumerable<string> ReportLines(ServerState server) =>
    [
        .. LoadingLines(server.Cluster.LoadedShare),
        "async_loading:0",
        "rdb_changes_since_last_save:0",
        server.Saves.IsRunning ? "rdb_bgsave_in_progress:1" : "rdb_bgsave_in_progress:0",
        string.Create(CultureInfo.InvariantCulture, $"rdb_last_save_time:{server.Saves.SavedAtSeconds}"),
        server.Saves.HasFailed ? "rdb_last_bgsave_status:err" : "rdb_last_bgsave_status:ok",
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

    private static void Save(ConnectionSession session, ClientRequest request)
    {
        if (TryStart(session, request) is { } save)
            BackgroundCommand.Run(session, request, () => save.Ended, () => ConnectionCommands.Ok(request));
    }

    /// <summary>Fails the request if it returns null.</summary>
    private static RunningSave? TryStart(ConnectionSession session, ClientRequest request)
    {
        var path = session.Server.Options.SavePath;
        var error = path is null ? "ERR this server has no data directory"
            : session.Server.Options.IsEncrypted ? "ERR this node encrypts its data at rest, but an RDB file would be "
                + "plaintext; use `shardstore ctl backup --key-file`, or download one with `redis-cli --rdb`"
            : RdbSnapshot.Refuse(session, request.Spec.Name);
        var saving = error is null ? session.Server.Saves.TryStart(path!, ShardFanOut.OwnShards(session)) : null;
        if (saving is null)
            request.Fail(error ?? "ERR Background save already in progress");
        return saving;
    }

    private static void SaveInBackground(ConnectionSession session, ClientRequest request)
    {
        var arguments = request.Arguments;
        if (arguments.Count > 2 || (arguments.Count == 2 && !Token.Is(arguments[1], "SCHEDULE"u8)))
        {
            request.Fail(RespErrorText.Syntax);
            return;
        }
        if (TryStart(session, request) is not { } save)
            return;
        // The client's next writes must not be in the file. A transaction cannot wait for that.
        if (request.IsDetached)
            Confirm(request, "Background saving scheduled");
        else
            BackgroundCommand.Run(session, request, () => save.Begun, () => Confirm(request, SaveStarted));
    }

    private static void Confirm(ClientRequest request, string status)
    {
        request.Reply.WriteSimple(status);
        request.Complete();
    }

    private static void LastSave(ConnectionSession session, ClientRequest request)
    {
        request.Reply.WriteInteger(session.Server.Saves.SavedAtSeconds);
        request.Complete();
    }
}
