namespace ShardStore.Node.Shards.Requests;

/// <summary>Which keys are evicted first.</summary>
public enum EvictionOrder
{
    None,
    LeastRecentlyUsed,
    LeastRecentlyModified,
    LeastFrequentlyUsed,
    Random,
    SoonestExpiry,
}

/// <summary>A value of maxmemory-policy.</summary>
public sealed record EvictionPolicy(string Name, EvictionOrder Order)
{
    public static IReadOnlyList<EvictionPolicy> All { get; } =
    [
        new("volatile-lru", EvictionOrder.LeastRecentlyUsed), new("volatile-lfu", EvictionOrder.LeastFrequentlyUsed),
        new("volatile-lrm", EvictionOrder.LeastRecentlyModified), new("volatile-random", EvictionOrder.Random),
        new("volatile-ttl", EvictionOrder.SoonestExpiry),
        new("allkeys-lru", EvictionOrder.LeastRecentlyUsed), new("allkeys-lfu", EvictionOrder.LeastFrequentlyUsed),
        new("allkeys-lrm", EvictionOrder.LeastRecentlyModified), new("allkeys-random", EvictionOrder.Random),
        new("noeviction", EvictionOrder.None),
    ];

    public static string Names => string.Join(", ", All.Select(policy => policy.Name));

    /// <summary>Only keys with a TTL are evicted.</summary>
    public bool IsVolatile { get; } = Name.StartsWith("volatile", StringComparison.Ordinal);

    public static EvictionPolicy? Find(string name) =>
        All.FirstOrDefault(policy => policy.Name.Equals(name, StringComparison.OrdinalIgnoreCase));
}
