using ShardStore.Cli.Tools.Bench;

namespace ShardStore.Scenarios.Stores;

/// <summary>The keys that a store is filled with, and how the loads choose among them.</summary>
internal sealed record KeySet(string Name, int Keys, int ValueBytes, string Words)
{
    public static readonly KeySet Small = new("small", 100_000, 100, "100,000 keys of 100 bytes");

    public static readonly KeySet[] All =
    [
        Small,
        new("1m", 1_000_000, 100, "1 million keys of 100 bytes"),
        new("10m", 10_000_000, 100, "10 million keys of 100 bytes") { MemoryMb = 3072 },
        new("4k", 100_000, 4096, "100,000 keys of 4 KiB"),
        new("zipf", 1_000_000, 100, "1 million keys of 100 bytes, Zipf") { Distribution = KeyDistribution.Zipf },
        new("disk", 1_350_000, 1000, "1.35 million keys of 1,000 bytes in 128 MiB of memory") { MemoryMb = 128 },
        new("cold", 1_350_000, 1000, "1.35 million random values of 1,000 bytes in 512 MiB with the page cache")
        {
            MemoryMb = 128,
            LimitMb = 512,
        },
    ];

    public KeyDistribution Distribution { get; init; }

    /// <summary>What each node may use for its data, in the stores that can keep the rest on disk.</summary>
    public int MemoryMb { get; init; } = 1024;

    /// <summary>What the kernel allows the whole process, including its page cache.</summary>
    public int? LimitMb { get; init; }

    public bool FitsInMemory => (long)Keys * ValueBytes < (long)MemoryMb << 20;
}
