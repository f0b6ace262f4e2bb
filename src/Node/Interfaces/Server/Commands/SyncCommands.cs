using System.Runtime.CompilerServices;
using ShardStore.Engine;
using ShardStore.Node.Interfaces.Server.Snapshots;
using ShardStore.Node.Shards.Requests;
using static ShardStore.Node.Interfaces.Server.Commands.ServerCommand;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>REPLCONF and SYNC, as far as <c>redis-cli --rdb</c> needs them. A real replica is rejected, because it
/// would get no writes after the file.</summary>
internal static class SyncCommands
{
    private const CommandFlags Flags = CommandFlags.Admin | CommandFlags.NoScript | CommandFlags.NoMulti;
    private const string Sync = "sync";
    private const string OnlyFiles =
        "ERR ShardStore does not replicate to Redis; use 'redis-cli --rdb' 6.2 or later, or 'shardstore export'";

    /// <summary>The connections that have asked for a file, each with its transfer once that has begun.</summary>
    private static readonly ConditionalWeakTable<ConnectionSession, RdbTransfer?> s_transfers = [];

    public static CommandSpec[] All =>
    [
        Row("replconf", -3, Flags, Configure, "Prepare a connection for SYNC"),
        Row(Sync, 1, Flags | CommandFlags.ArbitraryKeys, Start, "Send an RDB file to redis-cli --rdb"),
    ];

    public static RdbTransfer? TransferOf(ConnectionSession session) =>
        session.LastCommand == Sync && s_transfers.TryGetValue(session, out var transfer) ? transfer : null;

    private static void Configure(ConnectionSession session, ClientRequest request)
    {
        var arguments = request.Arguments;
        var wantsFile = Token.Is(arguments[1], "rdb-only"u8) && arguments[2] is [(byte)'1'];
        if (wantsFile)
            s_transfers.TryAdd(session, null);
        if (wantsFile || Token.Is(arguments[1], "capa"u8))
            ConnectionCommands.Ok(request);
        else
            request.Fail(OnlyFiles);
    }

    private static void Start(ConnectionSession session, ClientRequest request)
    {
        var transfer = new RdbTransfer(session);
        var error = !s_transfers.TryGetValue(session, out _) ? OnlyFiles
            : RdbSnapshot.Refuse(session, Sync)
                ?? (TryBegin(session, transfer) ? null : "ERR this node is already sending an RDB file; try later");
        if (error is not null)
        {
            request.Fail(error);
            return;
        }
        BackgroundCommand.Run(session, request, () => Task.Run(transfer.SendAsync), () =>
        {
            request.Connection.IsSilent = request.Connection.ClosesConnection = true;
            request.Complete();
        });
    }

    private static bool TryBegin(ConnectionSession session, RdbTransfer transfer)
    {
        lock (s_transfers)
        {
            if (s_transfers.Any(each => each.Key.Server == session.Server && each.Value is { IsOver: false }))
                return false;
            s_transfers.AddOrUpdate(session, transfer);
            return true;
        }
    }
}
