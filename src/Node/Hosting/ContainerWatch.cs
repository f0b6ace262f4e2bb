using Microsoft.Extensions.Logging;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Hosting;

/// <summary>Follows the limits of a node's container, which can be resized while it runs. A node that declares more
/// would be throttled or killed while it still seems to have room. One thread.</summary>
/// <param name="options">The capacity at the start, and how far it may rise.</param>
/// <param name="read">Returns what the kernel allows.</param>
/// <param name="setCores">Receives the CPU capacity whenever it changes.</param>
/// <param name="onMemoryChanged">Is called whenever the memory limit changes.</param>
/// <param name="logger">The node's logger.</param>
internal sealed partial class ContainerWatch(
    NodeOptions options, Func<CgroupLimits> read, Action<double> setCores, Action onMemoryChanged, ILogger logger)
{
    private const int ReadEverySeconds = 2;

    /// <summary>The kernel rounds a quota to microseconds, so a smaller difference is not meant as one.</summary>
    private const double ToleratedShare = 0.99;

    private readonly double _coresMax = options.CapacityCoresMax ?? options.CapacityCores;
    private double _cores = options.CapacityCores;
    private CgroupLimits? _last;
    private long _seconds;

    /// <summary>Receives the CPU that the whole process may use, which includes cores without an event loop.</summary>
    public Action<double>? SetProcessCores { get; init; }

    /// <summary>Receives the container's CPU quota, or null if it has none.</summary>
    public Action<double?>? SetQuota { get; init; }

    public void NoteSecond()
    {
        if (_seconds++ % ReadEverySeconds != 0)
            return;
        var limits = read();
        var cores = limits.CpuCores is { } quota && quota < ToleratedShare * _coresMax ? quota : _coresMax;
        if (cores != _cores)
        {
            CapacityChanged(logger, cores, _cores);
            setCores(_cores = cores);
        }
        SetProcessCores?.Invoke(options.CapacityCoresMax is null ? cores : NodeCapacity.CoresOf(limits));
        SetQuota?.Invoke(limits.CpuCores);
        _last ??= limits;
        if (options.CapacityCoresMax is not null && (limits.CpuCores ?? double.MaxValue) is var allowed
            && allowed > _last.CpuCores && allowed > _coresMax)
        {
            CoresUnused(logger, _coresMax);
        }
        if (limits.MemoryBytes != _last.MemoryBytes)
            FollowMemory();
        _last = limits;
    }

    private void FollowMemory()
    {
        try
        {
            GC.RefreshMemoryLimit();
            MemoryChanged(logger, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes >> 20, options.MemoryMb);
        }
        catch (InvalidOperationException)
        {
            HeapTooLarge(logger);
        }
        onMemoryChanged();
    }

    [LoggerMessage(4057, LogLevel.Warning,
        "Because of the container's CPU limit, this node's capacity is {Cores} cores instead of {Before}")]
    private static partial void CapacityChanged(ILogger logger, double cores, double before);

    [LoggerMessage(4150, LogLevel.Warning,
        "The CPU limit was raised, but this node has event loops for {Cores} cores; restart it to use more")]
    private static partial void CoresUnused(ILogger logger, double cores);

    [LoggerMessage(4151, LogLevel.Warning, "The container's memory limit has changed, and the heap may now use "
        + "{HeapMb} MiB. Restart this node to resize memory-mb ({MemoryMb} MiB) and its other budgets")]
    private static partial void MemoryChanged(ILogger logger, long heapMb, int memoryMb);

    [LoggerMessage(4152, LogLevel.Error,
        "The container's new memory limit is too low for the current heap; raise it, or restart this node")]
    private static partial void HeapTooLarge(ILogger logger);
}
