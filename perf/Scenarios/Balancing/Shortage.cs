using ShardStore.Balancer;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Scenarios.Balancing;

/// <summary>How the first node is made short of one resource, by demand on the shards that it leads at first.</summary>
/// <param name="Name">On the command line.</param>
/// <param name="Resource">What is scarce.</param>
/// <param name="Mebibytes">What the node has of it, or each second.</param>
/// <param name="Demand">MiB a second that clients read or write, at the beginning and at the end.</param>
internal sealed record Shortage(string Name, Resource Resource, int Mebibytes, (double First, double Last) Demand)
{
    public const int DiskReserveMb = 128;
    public const int Mebibyte = 1 << 20;

    /// <summary>If nothing moved, each would pass its limit after about two thirds of a run.</summary>
    public static IReadOnlyList<Shortage> All { get; } =
    [
        new("memory", Resource.Memory, 896, (3.5, 3.5)),
        new("disk-space", Resource.DiskSpace, 768, (3.2, 3.2)),
        new("disk-writes", Resource.DiskWrites, 4, (0.8, 4.2)),
        new("network", Resource.Network, 10, (2, 11)),
    ];

    /// <summary>Whether writes add keys, and do not replace them.</summary>
    public bool Fills => Resource is Resource.Memory or Resource.DiskSpace;

    /// <summary>Share that the default policy lets a node use.</summary>
    public double Limit =>
        Fills ? BalancingPolicy.Default.Limits.TargetFillMax : BalancingPolicy.Default.Triggers.Threshold;

    /// <summary>Before the command line of the node.</summary>
    public string[] Wrapper =>
        Resource == Resource.Memory ? ["env", $"DOTNET_GCHeapHardLimit={(long)Mebibytes * Mebibyte:x}"] : [];

    /// <summary>Behind it.</summary>
    public string[] Options => Resource switch
    {
        Resource.Network => ["--capacity-network-mb", $"{Mebibytes}"],
        Resource.DiskWrites => ["--capacity-disk-write-mb", $"{Mebibytes}"],
        _ => [],
    };

    public double ShareOf(UtilizationView use) => Resource switch
    {
        Resource.Memory => use.MemoryShare,
        Resource.DiskSpace => use.DiskShare * Mebibytes / (Mebibytes - DiskReserveMb),
        Resource.DiskWrites => use.DiskWriteBytesPerSecond / Mebibyte / Mebibytes,
        _ => (use.NetworkInBytesPerSecond + use.NetworkOutBytesPerSecond) / Mebibyte / Mebibytes,
    };
}
