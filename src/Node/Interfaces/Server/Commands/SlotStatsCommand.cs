using ShardStore.Engine;
using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Shards.Routing;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>CLUSTER SLOT-STATS, with the syntax and the errors of Valkey, for the shards that this node leads.
/// </summary>
internal static class SlotStatsCommand
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);

    private static readonly string[] s_metrics =
        ["key-count", "cpu-usec", "network-bytes-in", "network-bytes-out", "memory-bytes"];

    public static void Run(ConnectionSession session, ClientRequest request)
    {
        if (Parse(request.Arguments.List, out var query) is { } error)
        {
            request.Fail(error);
            return;
        }
        BackgroundCommand.Run(session, request, () => WriteAsync(session.Server, query, request), request.Complete);
    }

    private static async Task<string?> WriteAsync(ServerState server, Query query, ClientRequest request)
    {
        var scan = server.InventoryAsync();
        await ((Task)scan).WaitAsync(s_patience).ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        if (!scan.IsCompleted)
            return "TRYAGAIN the node is still counting its keys; repeat the command";
        var rows = RowsOf(server, await scan.ConfigureAwait(false), query);
        request.Reply.WriteArrayHeader(rows.Length);
        foreach (var (slot, values) in rows)
        {
            request.Reply.WriteArrayHeader(2);
            request.Reply.WriteInteger(slot);
            request.Reply.WriteMapHeader(values.Length);
            foreach (var (metric, value) in s_metrics.Zip(values))
            {
                request.Reply.WriteBulk(metric);
                request.Reply.WriteInteger(value);
            }
        }
        return null;
    }

    private static (int Slot, long[] Values)[] RowsOf(ServerState server, KeyInventory inventory, Query query)
    {
        var (map, scanned) = (server.Cluster.Map, inventory.Shards.ToHashSet());
        var rows = Enumerable.Range(query.FirstSlot, query.LastSlot - query.FirstSlot + 1)
            .Where(slot => map.ShardOfSlot(slot) is { } shard && scanned.Contains(shard.Id))
            .Select(slot => (Slot: slot, Values: ValuesOf(inventory.OfSlot(slot), server.KeyTraffic.OfSlot(slot))));
        // The sort is stable, so equal slots stay in ascending order.
        if (query.Metric is { } metric)
            rows = rows.OrderBy(row => query.IsAscending ? row.Values[metric] : -row.Values[metric]);
        return [.. rows.Take(query.Limit)];
    }

    private static long[] ValuesOf((long Keys, long Bytes) stored, SlotTraffic traffic) =>
        [stored.Keys, traffic.CpuMicros, traffic.BytesIn, traffic.BytesOut, stored.Bytes];

    private static string? Parse(ArgumentList arguments, out Query query)
    {
        query = new Query();
        if (Token.Is(arguments[2], "orderby"u8))
            return ParseOrder(arguments, query);
        if (!Token.Is(arguments[2], "slotsrange"u8) || arguments.Count != 5)
            return "ERR unknown subcommand or wrong number of arguments for 'slot-stats'. Try CLUSTER HELP.";
        if (!Token.TryInteger(arguments[3], out var first) || !Token.TryInteger(arguments[4], out var last)
            || Math.Min(first, last) < 0 || Math.Max(first, last) >= ShardMap.SlotCount)
            return "ERR Invalid or out of range slot";
        (query.FirstSlot, query.LastSlot) = ((int)first, (int)last);
        return first > last ? $"ERR Start slot number {first} is greater than end slot number {last}" : null;
    }

    private static string? ParseOrder(ArgumentList arguments, Query query)
    {
        var name = RespErrorText.Show(arguments[3]);
        query.Metric = Array.FindIndex(s_metrics, metric => metric.Equals(name, StringComparison.OrdinalIgnoreCase));
        if (query.Metric < 0)
            return "ERR Unrecognized sort metric for ORDERBY.";
        var (limits, orders) = (0, 0);
        for (var i = 4; i < arguments.Count; i++)
        {
            if (Token.Is(arguments[i], "limit"u8) && i + 1 < arguments.Count)
            {
                if (!Token.TryInteger(arguments[++i], out var limit) || limit is < 1 or > ShardMap.SlotCount)
                    return $"ERR Limit has to lie in between 1 and {ShardMap.SlotCount} (maximum number of slots).";
                (query.Limit, limits) = ((int)limit, limits + 1);
            }
            else if (Token.Is(arguments[i], "asc"u8) || Token.Is(arguments[i], "desc"u8))
            {
                (query.IsAscending, orders) = (Token.Is(arguments[i], "asc"u8), orders + 1);
            }
            else
            {
                return "ERR syntax error";
            }
        }
        return limits > 1 || orders > 1 ? "ERR Multiple filters of the same type are disallowed." : null;
    }

    private sealed class Query
    {
        public int FirstSlot { get; set; }
        public int LastSlot { get; set; } = ShardMap.SlotCount - 1;
        public int? Metric { get; set; }
        public int Limit { get; set; } = ShardMap.SlotCount;
        public bool IsAscending { get; set; }
    }
}
