using ShardStore.Tests;
using static System.FormattableString;

namespace ShardStore.Scenarios.Balancing;

/// <summary>Lets the kernel throttle the writes of one process to one disk, with a control group of version 1.
/// </summary>
internal sealed class DiskLimit : IAsyncDisposable
{
    private const string Root = "/sys/fs/cgroup/blkio";

    private readonly string _folder;
    private readonly string _device;

    private DiskLimit(string folder, string device) => (_folder, _device) = (folder, device);

    /// <summary>Why there can be no limit here; null when there can.</summary>
    public static string? Missing => Environment.UserName == "root" && Directory.Exists(Root)
        ? null
        : $"a disk limit needs root and {Root}";

    public static async Task<DiskLimit> MakeAsync(string mountPoint, int processId)
    {
        var device = await ToolProcess.RunAsync("mountpoint", "-d", mountPoint);
        device.Checked();
        var folder = Directory.CreateDirectory(Path.Combine(Root, Invariant($"shardstore-{processId}"))).FullName;
        await File.WriteAllTextAsync(Path.Combine(folder, "cgroup.procs"), Invariant($"{processId}"));
        return new DiskLimit(folder, device.Output.Trim());
    }

    /// <param name="writesPerSecond">0 removes the limit.</param>
    public void Set(int writesPerSecond) => File.WriteAllText(
        Path.Combine(_folder, "blkio.throttle.write_iops_device"), Invariant($"{_device} {writesPerSecond}"));

    /// <summary>The process must have exited.</summary>
    public ValueTask DisposeAsync()
    {
        Directory.Delete(_folder);
        return ValueTask.CompletedTask;
    }
}
