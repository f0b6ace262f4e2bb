namespace ShardStore.Scenarios.Stores;

/// <summary>A control group of version 1 or 2 that limits the memory of its processes, including their page cache.
/// </summary>
internal sealed class MemoryGroup : IDisposable
{
    private const string Root = "/sys/fs/cgroup";
    private const string Version1 = ":memory:";

    private readonly string _folder;

    public MemoryGroup(int limitMb)
    {
        var isUnified = File.Exists(Path.Combine(Root, "cgroup.controllers"));
        // In version 2, a group that has processes cannot limit its children.
        var parent = isUnified ? Root : Root + "/memory" + File.ReadLines("/proc/self/cgroup")
            .First(line => line.Contains(Version1, StringComparison.Ordinal)).Split(Version1)[1];
        if (isUnified)
            File.WriteAllText(Path.Combine(Root, "cgroup.subtree_control"), "+memory");
        _folder = Directory.CreateDirectory(Path.Combine(parent, $"compare-{Guid.NewGuid():n}")).FullName;
        File.WriteAllText(Path.Combine(_folder, isUnified ? "memory.max" : "memory.limit_in_bytes"), $"{limitMb}M");
    }

    /// <summary>Starts a process in the group. One that is moved there would not be charged for what it already has.
    /// </summary>
    public StoreProcess Start(string program, params IEnumerable<string> arguments) => new(
        "sh", ["-c", "echo $$ >\"$0\" && exec \"$@\"", Path.Combine(_folder, "cgroup.procs"), program, .. arguments]);

    /// <summary>The processes must have exited.</summary>
    public void Dispose() => Directory.Delete(_folder);
}
