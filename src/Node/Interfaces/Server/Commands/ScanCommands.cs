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
            "Incrementally iterate the keys") with { Since = "2.8.0" },
    ];

    /// <summary>On the connection: picks the shard and asks it for a page.</summary>
    private static void Scan(ConnectionSession session, ClientRequest request)
    {
        var arguments = request.Arguments.List;
        if (!Token.TryCursor(arguments[1], out var cursor))
        {
            request.Fail(RespErrorText.InvalidCursor);
            return;
        }
        var error = ScanOptions.TryParse(arguments, out _);
        if (error != null)
        {
            request.Fail(error);
            return;
        }
        // A cursor that this release did not return starts again, so that no key is missed.
        if ((cursor & BySlot) == 0 || cursor >> ScanCursors.TokenBits >= ShardMap.SlotCount)
            cursor = 0;
        var slot = (int)(cursor >> ScanCursors.TokenBits);
        var own = ShardFanOut.OwnShards(session, NodeWideCommands.SweepTime);
        if (own.FirstOrDefault(range => range.LastSlot >= slot) is not { Id: > 0 } shard)
        {
            WritePage(request.Reply, 0, "*0\r\n"u8);
            request.Complete();
            return;
        }
        var command = new RespArguments();
        command.Add("shardstore.scan"u8);
        command.Add(shard.FirstSlot == slot ? (long)(cursor & TokenMask) : 0);
        command.AddAll(arguments.Slice(2));
        session.Hold();
        new ShardFanOut(session, request, command, (shards, reply) => MergePage(shards, reply, shard, own[^1].LastSlot))
        {
            Slot = Math.Max(slot, shard.FirstSlot),
        }.Start(shard);
    }

    /// <summary>A shard that is led elsewhere by now gives no page, and is left to its new leader.</summary>
    private static void MergePage(ShardFanOut shards, RespWriter reply, ShardRange asked, int lastSlot)
    {
        var (shard, at) = (shards.Parts is [var part] ? shards.RangeOf(part) : asked, 0);
        var page = shards.Parts.Count == 0 ? ":0\r\n*0\r\n"u8 : shards.Parts[0].Reply.Written;
        var token = (ulong)FanOut.ReadNumber(page, ref at);
        var cursor = token != 0 ? CursorAt(shard.FirstSlot) | token
            : shard.LastSlot < lastSlot ? CursorAt(shard.LastSlot + 1) : 0;
        WritePage(reply, cursor, page[at..]);
    }

    private static ulong CursorAt(int slot) => ((ulong)slot << ScanCursors.TokenBits) | BySlot;

    private static void WritePage(RespWriter reply, ulong cursor, ReadOnlySpan<byte> keys)
    {
        reply.WriteArrayHeader(2);
        reply.WriteBulkInteger((long)cursor);
        reply.WriteRaw(keys);
    }
}
