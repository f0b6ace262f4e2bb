using Microsoft.Extensions.Logging;

namespace ShardStore.Node.Hosting;

/// <summary>Keeps a node's CPU capacity within the quota of its container, which can change while it runs. A node that
/// declares more would be throttled while it still seems to have room. One thread.</summary>
/// <param name="declaredCores">The setting <c>capacity-cores</c>.</param>
/// <param name="readQuota">Returns the cores that the kernel allows, or null if there is no limit.</param>
/// <param name="apply">Receives the capacity whenever it changes.</param>
/// <param name="logger">The node's logger.</param>
internal sealed class CpuQuotaWatch(double declaredCores, Func<double?> readQuota, Action<double> apply, ILogger logger)
{
    private const int ReadEverySeconds = 10;

    /// <summary>The kernel rounds a quota to microseconds, so a smaller difference is not meant as one.</summary>
    private const double ToleratedShare = 0.99;

    private double? _limitedCores;
    private long _seconds;

    public void NoteSecond()
    {
        if (_seconds++ % ReadEverySeconds != 0)
            return;
        var limited = readQuota() is { } quota && quota < ToleratedShare * declaredCores ? quota : (double?)null;
        if (limited == _limitedCores)
            return;
        _limitedCores = limited;
        if (limited is { } cores)
            ControllerLog.CpuQuotaIsLower(logger, cores, declaredCores);
        apply(limited ?? declaredCores);
    }
}
