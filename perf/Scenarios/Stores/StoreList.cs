namespace ShardStore.Scenarios.Stores;

/// <summary>The stores that can be compared, and whether they are here.</summary>
internal static class StoreList
{
    private const int ShardStoreNodes = 3;
    private static readonly int[] s_cores = [.. Enumerable.Range(0, Environment.ProcessorCount)];

    private static readonly StoreKind[] All =
    [
        Variant(ShardStoreProcesses.Store) with { IsDefault = true },
        Variant(ShardStoreProcesses.ManyShards) with { IsDefault = true },
        InMemory(RedisProcesses.Valkey),
        InMemory(RedisProcesses.Redis),
        new(GarnetProcess.Store, GarnetProcess.InstallAsync, keys => new GarnetProcess(keys)),
        new(EtcdProcesses.Store, () => MissingAsync("etcd"), _ => new EtcdProcesses())
        {
            Holds = keys => keys == KeySet.Small,
        },
        Variant(ShardStoreProcesses.Standalone),
        Variant(ShardStoreProcesses.WithBackup),
        Variant(ShardStoreProcesses.Encrypted),
        Variant(ShardStoreProcesses.OnePort),
        InMemory(RedisProcesses.SingleValkey) with { IsDefault = false },
        Limited(LimitedNode.Ours, "redis-cli"),
        Limited(LimitedNode.Encrypted, "redis-cli") with { IsDefault = false },
        Limited(LimitedNode.Kvrocks, "redis-cli", "kvrocks"),
    ];

    public static IEnumerable<string> Names => All.Select(kind => kind.Name);

    /// <summary>Those asked for by name, or all that are installed; what is left out is told.</summary>
    /// <exception cref="ArgumentException">One that was asked for is not installed.</exception>
    public static async Task<IReadOnlyList<StoreKind>> ChooseAsync(CompareOptions options, Action<string> tell)
    {
        var (names, chosen) = (options.Stores, new List<StoreKind>());
        foreach (var kind in All.Where(kind => names.Count == 0 ? kind.IsDefault : names.Contains(kind.Name)))
        {
            if (!options.KeySets.Any(kind.Takes))
            {
                if (names.Count > 0)
                    throw new ArgumentException($"--stores {kind.Name} cannot be measured with this --data");
            }
            else if (await kind.MissingAsync() is not { } reason)
                chosen.Add(kind);
            else if (names.Count > 0)
                throw new ArgumentException($"--stores {kind.Name}: {reason}");
            else
                tell($"without {kind.Name}: {reason}");
        }
        return chosen;
    }

    /// <summary>Follows each variant of ShardStore with the same variant of another build.</summary>
    public static IReadOnlyList<StoreKind> Against(string program, IEnumerable<StoreKind> kinds) =>
        [.. kinds.SelectMany<StoreKind, StoreKind>(kind => kind.IsOurs ? [kind, Variant(kind.Name, program)] : [kind])];

    private static StoreKind Variant(string name, string? program = null) => new(
        program is null ? name : name + ShardStoreProcesses.Earlier, () => Task.FromResult<string?>(null),
        keys => new ShardStoreProcesses(name, ShardStoreNodes, s_cores, keys, program))
    {
        IsOurs = true,
        IsDefault = false,
    };

    private static StoreKind InMemory(string name) =>
        new(name, () => MissingAsync(RedisProcesses.ProgramOf(name), "redis-cli"),
            keys => new RedisProcesses(name, keys))
        {
            Holds = keys => keys.FitsInMemory,
        };

    private static StoreKind Limited(string name, params string[] programs) =>
        new(name, () => Environment.IsPrivilegedProcess ? MissingAsync(programs)
            : Task.FromResult<string?>("a memory limit needs root"), keys => new LimitedNode(name, keys))
        {
            IsLimited = true,
        };

    private static Task<string?> MissingAsync(params string[] programs)
    {
        var folders = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':');
        var missing = programs.FirstOrDefault(name => !folders.Any(folder => File.Exists(Path.Combine(folder, name))));
        return Task.FromResult(missing is null ? null : $"{missing} is not installed");
    }
}

/// <param name="Name">As in <c>--stores</c>.</param>
/// <param name="MissingAsync">Why it cannot be started here; null when it can.</param>
/// <param name="Start">Starts its processes.</param>
internal sealed record StoreKind(string Name, Func<Task<string?>> MissingAsync, Func<KeySet, IStoreCluster> Start)
{
    /// <summary>Whether it is measured with a data set.</summary>
    public Func<KeySet, bool> Holds { get; init; } = _ => true;

    /// <summary>Whether it is measured without being named.</summary>
    public bool IsDefault { get; init; } = true;

    public bool IsOurs { get; init; }

    /// <summary>It is measured with the data sets that have a <see cref="KeySet.LimitMb"/>, and no others are.
    /// </summary>
    public bool IsLimited { get; init; }

    public bool Takes(KeySet keys) => IsLimited == keys.LimitMb.HasValue && Holds(keys);
}
