using ShardStore.Engine;
using ShardStore.Node.Interfaces.Server.FanOuts;
using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Shards.Routing;
using ShardStore.Resp;
using static ShardStore.Node.Interfaces.Server.Commands.ServerCommand;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>SCAN across the shards, in the order of their slots. A client's cursor is a shard's first slot above a
/// token of that shard's replica, so it stays valid when shards are split or merged. Cursors are below 2^53, because
/// some clients keep them as doubles.</summary>
internal static class ScanCommands
{
    /// <summary>Is set in every cursor. Releases before 1.2.0 put a shard's id in place of the slot.</summary>
    private const ulong BySlot = ScanCursors.UnusedBit;
    private const ulong TokenMask = (1UL << ScanCursors.TokenBits) - 1 - BySlot;

    public static CommandSpec[] All =>
    [
        Row("scan", -2, CommandFlags.ReadOnly | CommandFlags.NoMulti | CommandFlags.AllShards, Scan,
            "Incrementally iterate the keys"),
    ];

    /// <summary>Runs on the connection.</summary>
    private static void Scan(ConnectionSession session, ClientRequest request)
    {
        var arguments = request.Arguments.List;
        if (!Token.TryCursor(arguments[1], out var cursor))
        {
            request.Fail(RespErrorText.InvalidCursor);
            return;
        }
        var error = ScanOptions.TryParse(arguments, out var options);
        if (error != null)
        {
            request.Fail(error);
            return;
        }
        // A cursor that this release did not return starts again, so that no key is missed.
        if ((cursor & BySlot) == 0 || cursor >> ScanCursors.TokenBits >= ShardMap.SlotCount)
            cursor = 0;
        session.Hold();
        new ScanFanOut(session, request, options, WriteCursor)
            .Start((int)(cursor >> ScanCursors.TokenBits), (long)(cursor & TokenMask));
    }

    private static void WriteCursor(RespWriter reply, int slot, long token) => reply.WriteBulkInteger(
        slot == ShardMap.SlotCount ? 0 : ((long)slot << ScanCursors.TokenBits) | (long)BySlot | token);
}
