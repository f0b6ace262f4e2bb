using System.Globalization;

namespace ShardStore.Node.Shards.Telemetry;

/// <summary>What a container may use. Null = no limit there. Reads cgroup v2 (one tree) and v1 (a tree a controller);
/// inside a container the process's own group is the root of what it sees.</summary>
public sealed record CgroupLimits(double? CpuCores, long? MemoryBytes)
{
    /// <summary>v1 says "no limit" by a number near 2^63.</summary>
    private const long UnlimitedBytes = 1L << 60;

    /// <param name="root">Where /sys and /proc are: "/" but in tests.</param>
    public static CgroupLimits Read(string root = "/")
    {
        var mount = Path.Combine(root, "sys/fs/cgroup");
        if (File.Exists(Path.Combine(mount, "cgroup.controllers")))
            return ReadUnified(mount, GroupPath(root, ""));
        return new CgroupLimits(
            ReadCpuQuota(Path.Combine(mount, "cpu"), GroupPath(root, "cpu")),
            ReadMemoryLimit(Path.Combine(mount, "memory"), GroupPath(root, "memory")));
    }

    private static CgroupLimits ReadUnified(string mount, string group) => new(
        Least(mount, group, directory => ReadFile(directory, "cpu.max")?.Split(' ') is [var quota, var period]
            ? CoresOf(quota, period)
            : null),
        (long?)Least(mount, group, directory => BytesOf(ReadFile(directory, "memory.max"))));

    private static double? ReadCpuQuota(string mount, string group) => Least(mount, group, directory =>
        CoresOf(ReadFile(directory, "cpu.cfs_quota_us"), ReadFile(directory, "cpu.cfs_period_us")));

    private static long? ReadMemoryLimit(string mount, string group) =>
        (long?)Least(mount, group, directory => BytesOf(ReadFile(directory, "memory.limit_in_bytes")));

    private static double? CoresOf(string? quota, string? period) =>
        TryNumber(quota, out var quotaMicros) && quotaMicros > 0 && TryNumber(period, out var periodMicros)
        && periodMicros > 0
            ? (double)quotaMicros / periodMicros
            : null;

    private static double? BytesOf(string? text) =>
        TryNumber(text, out var bytes) && bytes < UnlimitedBytes ? bytes : null;

    /// <summary>Every group above the process's own one holds it back too, up to the root of the mount, which is where
    /// a container's group appears.</summary>
    private static double? Least(string mount, string group, Func<string, double?> limitOf)
    {
        var least = limitOf(mount);
        var directory = mount;
        foreach (var name in group.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            directory = Path.Combine(directory, name);
            if (limitOf(directory) is { } limit && !(limit >= least))
                least = limit;
        }
        return least;
    }

    private static string? ReadFile(string directory, string file)
    {
        var path = Path.Combine(directory, file);
        return File.Exists(path) ? File.ReadAllText(path).Trim() : null;
    }

    /// <summary>Lines of /proc/self/cgroup: "4:memory:/path" (v1) and "0::/path" (v2).</summary>
    private static string GroupPath(string root, string controller)
    {
        var path = Path.Combine(root, "proc/self/cgroup");
        if (!File.Exists(path))
            return "";
        foreach (var line in File.ReadLines(path))
        {
            var parts = line.Split(':', 3);
            if (parts.Length == 3 && parts[1].Split(',').Contains(controller))
                return parts[2].TrimStart('/');
        }
        return "";
    }

    private static bool TryNumber(string? text, out long value) =>
        long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out value);
}
