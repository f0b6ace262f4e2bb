using System.Globalization;
using ShardStore.Engine;
using ShardStore.Node.Interfaces.Server.Scripting;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;
using static ShardStore.Node.Interfaces.Server.Commands.MemoryReport;
using static ShardStore.Node.Interfaces.Server.Commands.ServerCommand;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>The subcommands of MEMORY that are about the node. The engine has the one about a key.</summary>
internal static class MemoryCommands
{
    /// <summary>The share of a limit from which it is worth a warning.</summary>
    private const double NearlyFull = 0.8;

    public static CommandSpec[] All =>
    [
        Row("memory|stats", 2, CommandFlags.None, static (session, request) =>
            PrepareStatistics(session, request, write => write(request.Reply))),
        Row("memory|doctor", 2, CommandFlags.None, Diagnose),
        Row("memory|malloc-stats", 2, CommandFlags.None, DescribeHeap),
        // An idle node returns free memory by itself, and forcing that would stop all its loops.
        Row("memory|purge", 2, CommandFlags.None, static (_, request) => ConnectionCommands.Ok(request)),
    ];

    /// <inheritdoc cref="PrepareReply"/>
    public static void PrepareStatistics(
        ConnectionSession session, ClientRequest request, Action<Action<RespWriter>> answer) =>
        KeyCensus.Take(session, request, databases => answer(reply =>
            WriteStatistics(reply, new MemoryReport(session.Server), databases.Sum(static each => each.Keys))));

    private static void WriteStatistics(RespWriter reply, MemoryReport memory, long keyCount)
    {
        (string, long)[] sizes =
        [
            ("peak.allocated", memory.Peak), ("total.allocated", memory.Used), ("clients.normal", memory.Clients),
            ("lua.caches", memory.Scripts), ("functions.caches", memory.Functions), ("script.VMs", memory.Lua),
            ("overhead.total", memory.Overhead), ("keys.count", keyCount), ("dataset.bytes", memory.Used),
            ("allocator.allocated", memory.Heap), ("allocator.resident", memory.Resident),
            ("fragmentation.bytes", memory.Resident - memory.Heap),
        ];
        (string, double)[] ratios =
            [("peak.percentage", memory.PeakPercentage), ("fragmentation", (double)memory.Resident / memory.Heap)];
        reply.WriteMapHeader(sizes.Length + ratios.Length);
        foreach (var (name, size) in sizes)
        {
            reply.WriteBulk(name);
            reply.WriteInteger(size);
        }
        foreach (var (name, ratio) in ratios)
        {
            reply.WriteBulk(name);
            reply.WriteDecimal(ratio);
        }
    }

    private static void Diagnose(ConnectionSession session, ClientRequest request)
    {
        var memory = new MemoryReport(session.Server);
        var findings = FindProblems(session.Server, memory).Select(static each => "* " + each)
            .DefaultIfEmpty("No memory problems were found.");
        request.Reply.WriteVerbatim(
            $"This node stores {Readable(memory.Used)} of keys and values, in memory or on disk, and its process uses "
            + $"{Readable(memory.Resident)}.\n\n{string.Join('\n', findings)}\n");
        request.Complete();
    }

    private static IEnumerable<string> FindProblems(ServerState server, MemoryReport memory)
    {
        var (limit, heapBytes) = (memory.Limit, HeapLimits.OfThisProcess.HeapBytes);
        if (limit is { BytesMax: > 0, CanEvict: false } && memory.Used > NearlyFull * limit.BytesMax)
        {
            yield return $"The data is near or above maxmemory ({Readable(limit.BytesMax)}), and the policy "
                + $"{limit.Policy.Name} has no keys to evict. Writes fail above the limit. Raise maxmemory, add nodes, "
                + "or find large keys with 'shardstore ctl bigkeys'.";
        }
        if (limit.EvictedCount > 0)
            yield return $"{limit.EvictedCount} keys were evicted. If the hit rate is too low, raise maxmemory.";
        if (memory.Resident > NearlyFull * heapBytes)
            yield return $"The process is near the {Readable(heapBytes)} that it may use. Lower memory-mb.";
        if (memory.Clients > NearlyFull * server.Memory.BytesMax)
        {
            yield return $"Clients hold {Readable(memory.Clients)}, which is near clients-mb. Look for a large "
                + "tot-mem in CLIENT LIST.";
        }
        if (server.Memory.EvictedCount > 0)
        {
            yield return $"{server.Memory.EvictedCount} clients were disconnected because they held too much memory. "
                + "Look for slow subscribers and long pipelines, or raise client-mb and clients-mb.";
        }
        if (memory.Lua > NearlyFull * ScriptDirectory.Memory.BytesMax)
            yield return $"Scripts hold {Readable(memory.Lua)}, which is near their limit. Make them use less data.";
    }

    private static void DescribeHeap(ConnectionSession session, ClientRequest request)
    {
        var heap = GC.GetGCMemoryInfo();
        request.Reply.WriteVerbatim(string.Create(CultureInfo.InvariantCulture,
            $".NET heap after garbage collection {heap.Index}:\nsize: {heap.HeapSizeBytes}\n"
            + $"fragmented: {heap.FragmentedBytes}\ncommitted: {heap.TotalCommittedBytes}\n"
            + $"limit: {heap.TotalAvailableMemoryBytes}\n"));
        request.Complete();
    }
}
