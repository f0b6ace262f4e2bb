namespace ShardStore.Balancer;

/// <summary>What a node can run out of. The numbers are stored and never reused.</summary>
public enum Resource : byte
{
    Cpu = 0,
    Memory = 1,
    DiskSpace = 2,
    DiskWrites = 3,
    Network = 4,
    /// <summary>The stored bytes, against the maxmemory of a node that rejects writes above it.</summary>
    MaxMemory = 5,
    /// <summary>Keys per second that are not in memory and have to be read from disk.</summary>
    DiskReads = 6,
}

public static class ResourceWords
{
    /// <summary>Whether stored data uses the resource up, as opposed to requests.</summary>
    public static bool IsFilled(this Resource resource) =>
        resource is Resource.Memory or Resource.DiskSpace or Resource.MaxMemory;

    /// <summary>Completes "short of …".</summary>
    public static string Words(this Resource resource) => resource switch
    {
        Resource.Cpu => "CPU",
        Resource.Memory => "memory",
        Resource.DiskSpace => "disk space",
        Resource.DiskWrites => "disk bandwidth",
        Resource.MaxMemory => "maxmemory",
        Resource.DiskReads => "disk read capacity",
        _ => "network bandwidth",
    };
}
