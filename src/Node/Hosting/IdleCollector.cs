using ShardStore.Node.Shards.Telemetry;
using ShardStore.Storage.Log;

namespace ShardStore.Node.Hosting;

/// <summary>Returns the garbage collector's spare memory to the operating system while a node serves no requests. The
/// collector would otherwise keep what the last load needed, because it runs only when something is allocated.
/// </summary>
internal sealed class IdleCollector
{
    private const long IdleMs = 5_000;

    /// <summary>A load that allocated less is not worth the pause of a full collection.</summary>
    private const long LoadBytesMin = 16 << 20;

    /// <summary>An idle node allocates too, and would slowly touch all of generation 0 again.</summary>
    private const long YoungBytesMax = 4 << 20;

    private readonly Lock _lock = new();
    private long _usedMs = Environment.TickCount64;
    private long _allocatedAtUse = LoadBytesMin;
    private long _allocatedAtRelease;
    private long _allocatedAtCollection;

    /// <summary>The nodes of a `dev` cluster may share a process, which is idle only if all of them are.</summary>
    public static IdleCollector OfProcess { get; } = new();

    /// <summary>Called by each node once a second.</summary>
    public void Look(bool isUsed, AppendLog log)
    {
        lock (_lock)
        {
            var (nowMs, allocated) = (Environment.TickCount64, GC.GetTotalAllocatedBytes());
            if (isUsed)
                (_usedMs, _allocatedAtUse) = (nowMs, Math.Max(_allocatedAtUse, allocated));
            // Every node of the process gets its turn before the collection.
            if (nowMs - _usedMs >= IdleMs / 2)
                log.TryReleaseCache();
            if (nowMs - _usedMs >= IdleMs)
                Collect(allocated);
        }
    }

    private void Collect(long allocated)
    {
        if (_allocatedAtUse - _allocatedAtRelease >= LoadBytesMin)
        {
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
            _allocatedAtRelease = _allocatedAtCollection = allocated;
        }
        else if (allocated - _allocatedAtCollection > YoungBytesMax)
        {
            GC.Collect(0);
            _allocatedAtCollection = allocated;
        }
    }
}

/// <summary>Decides whether clients depend on a node. A follower counts no requests, but writes wait for it.</summary>
internal sealed class NodeActivity
{
    /// <summary>Heartbeats stay below this rate, and the transfer of a shard exceeds it.</summary>
    private const float IdleBytesPerSecondMax = 64 << 10;

    private ulong _appliedSum;

    /// <summary>Called once per sample, with the sum of the applied indexes of the node's shard replicas.</summary>
    public bool WasUsed(in NodeUtilization node, ulong appliedSum)
    {
        var hasApplied = appliedSum != _appliedSum;
        _appliedSum = appliedSum;
        return hasApplied || node.OpsPerSecond > 0 || node.NetworkInBytesPerSecond > IdleBytesPerSecondMax;
    }
}
