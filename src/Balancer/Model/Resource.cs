namespace ShardStore.Balancer;

/// <summary>What a node can run out of. The numbers are stored and never reused.</summary>
public enum Resource : byte
{
    Cpu = 0,
    Memory = 1,
    DiskSpace = 2,
    DiskWrites = 3,
    Network = 4,
}

public static class ResourceWords
{
    /// <summary>Completes "short of …".</summary>
    public static string Words(this Resource resource) => resource switch
    {
        Resource.Cpu => "CPU",
        Resource.Memory => "memory",
        Resource.DiskSpace => "disk space",
        Resource.DiskWrites => "disk bandwidth",
        _ => "network bandwidth",
    };
}
