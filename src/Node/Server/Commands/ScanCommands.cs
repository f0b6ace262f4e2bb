using System.Buffers.Text;
using ShardStore.Engine;
using ShardStore.Node.Requests;
using ShardStore.Node.Routing;
using ShardStore.Resp;
using static ShardStore.Node.Server.Commands.ServerCommand;

namespace ShardStore.Node.Server.Commands;

/// <summary>SCAN across the shards. A client's cursor is the shard's id above a token of that shard's replica; shards
/// are scanned one after the other in order of their ids. Cursors are below 2^53: some clients keep them as doubles.
/// </summary>
internal static class ScanCommands
{
    /// <summary>Where the id is while it fits in 9 bits above; as in older releases, so that a scan survives an
    /// upgrade.</summary>
    private const int FewShardsShift = 44;
    private const int FewShardsIdMax = 511;
    private const ulong TokenMask = (1UL << ScanCursors.TokenBits) - 1;

    public static CommandSpec[] All =>
    [
        Row("scan", -2, CommandFlags.ReadOnly | CommandFlags.NoMulti | CommandFlags.AllShards, Scan,
            "Incrementally iterate the keys") with { Since = "2.8.0" },
    ];

    /// <summary>On the connection: picks the shard and asks it for a page.</summary>
    private static void Scan(ConnectionSession session, ClientRequest request)
    {
        var arguments = request.Arguments.List;
        if (!TryCursor(arguments[1], out var cursor))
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
        var own = Gather.OwnShards(session.Server.Cluster, NodeWideCommands.SweepTime);
        var lastId = session.Server.Cluster.Map.Shards.Select(shard => shard.Id).DefaultIfEmpty().Max();
        var shift = lastId <= FewShardsIdMax ? FewShardsShift : ScanCursors.TokenBits;
        // One that we did not give, as of an older release, starts again: nothing is missed.
        cursor = cursor >> shift > (ulong)lastId ? 0 : cursor;
        var shardId = (int)(cursor >> shift);
        var token = cursor & TokenMask;
        var place = 0;
        while (place < own.Length && own[place] < shardId)
            place++;
        if (place == own.Length)
        {
            WritePage(request.Reply, 0, "*0\r\n"u8);
            request.Complete();
            return;
        }
        // A shard led elsewhere by now is its new leader's to scan; ours go on with the next.
        token = own[place] == shardId ? token : 0;
        var next = place + 1 < own.Length ? (ulong)own[place + 1] << shift : 0;
        var command = new RespArguments();
        command.Add("shardstore.scan"u8);
        command.Add((long)token);
        command.AddAll(arguments.Slice(2));
        var head = (ulong)own[place] << shift;
        Gather.FromShard(session, request, command, new ShardTarget(own[place], -1),
            (gather, reply) => MergePage(gather, reply, head, next));
    }

    private static bool TryCursor(ReadOnlySpan<byte> text, out ulong cursor) =>
        Utf8Parser.TryParse(text, out cursor, out var used) && used == text.Length && text[0] != '+';

    private static void MergePage(Gather gather, RespWriter reply, ulong head, ulong next)
    {
        if (gather.Children.Count == 0)
        {
            WritePage(reply, next, "*0\r\n"u8);
            return;
        }
        var page = gather.Children[0].Reply.Written;
        var at = 0;
        var token = Gather.ReadNumber(page, ref at);
        WritePage(reply, token == 0 ? next : head | (ulong)token, page[at..]);
    }

    private static void WritePage(RespWriter reply, ulong cursor, ReadOnlySpan<byte> keys)
    {
        reply.WriteArrayHeader(2);
        reply.WriteBulkInteger((long)cursor);
        reply.WriteRaw(keys);
    }
}
