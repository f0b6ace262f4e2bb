using System.Globalization;
using ShardStore.Node.Interfaces.Server.Scripting;
using ShardStore.Node.Shards.Requests;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>The memory of a node at one moment, for INFO and MEMORY.</summary>
internal sealed class MemoryReport(ServerState server)
{
    public MemoryLimit Limit => server.Live.Memory;

    /// <summary>Monitoring divides used_memory by maxmemory, so it must be the number that the limit is compared with.
    /// </summary>
    public long Used { get; } = server.Live.Memory.StoredBytes;

    public long Peak => Math.Max(Used, Limit.PeakBytes);

    public long Resident { get; } = Environment.WorkingSet;

    /// <summary>The stores take their memory at once and touch it as they fill: what was never touched is not used.
    /// </summary>
    public long Heap => Math.Min(Resident, GC.GetTotalMemory(forceFullCollection: false));

    public long Clients { get; } = server.Memory.Bytes;

    public long Scripts { get; } = server.Scripts.CachedBytes;

    public long Functions { get; } = server.Scripts.State.Libraries.Values.Sum(each => (long)each.Source.Length);

    public long Lua { get; } = ScriptDirectory.Memory.UsedBytes;

    /// <summary>What the node holds for its clients apart from their data.</summary>
    public long Overhead => Clients + Scripts + Functions + Lua;

    public double PeakPercentage => Peak == 0 ? 100 : 100.0 * Used / Peak;

    /// <summary>The readable form that Redis uses, such as 990.73K.</summary>
    public static string Readable(long bytes)
    {
        var unit = (int)(long.Log2(Math.Max(1, bytes)) / 10);
        return unit == 0 ? Text($"{bytes}B") : Text($"{bytes / Math.Pow(1024, unit):F2}{"BKMGTPE"[unit]}");
    }

    public IEnumerable<string> Lines() =>
    [
        .. WithReadable("used_memory", Used),
        .. WithReadable("used_memory_rss", Resident),
        .. WithReadable("used_memory_peak", Peak),
        Text($"used_memory_peak_perc:{PeakPercentage:F2}%"),
        Text($"used_memory_overhead:{Overhead}"),
        Text($"used_memory_dataset:{Used}"),
        Text($"allocator_allocated:{Heap}"),
        .. WithReadable("total_system_memory", HeapLimits.OfThisProcess.HeapBytes),
        .. WithReadable("used_memory_lua", Lua),
        .. WithReadable("used_memory_vm_total", Lua),
        Text($"used_memory_scripts_eval:{Scripts}"),
        Text($"used_memory_functions:{Functions}"),
        .. WithReadable("used_memory_scripts", Scripts + Functions),
        Text($"number_of_cached_scripts:{server.Scripts.ScriptCount}"),
        Text($"number_of_functions:{server.Scripts.State.Functions.Count}"),
        Text($"number_of_libraries:{server.Scripts.State.Libraries.Count}"),
        .. WithReadable("maxmemory", Limit.BytesMax),
        "maxmemory_policy:" + Limit.Policy.Name,
        Text($"mem_fragmentation_ratio:{(double)Resident / Heap:F2}"),
        Text($"mem_fragmentation_bytes:{Resident - Heap}"),
        Text($"mem_clients_normal:{Clients}"),
        "mem_allocator:dotnet",
    ];

    private static string[] WithReadable(string name, long bytes) =>
        [Text($"{name}:{bytes}"), $"{name}_human:{Readable(bytes)}"];

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
