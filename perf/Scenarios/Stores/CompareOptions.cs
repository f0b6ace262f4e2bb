namespace ShardStore.Scenarios.Stores;

/// <summary>What to compare, from the command line.</summary>
internal sealed record CompareOptions
{
    /// <summary>Empty: all that are installed.</summary>
    public IReadOnlyList<string> Stores { get; init; } = [];

    public IReadOnlyList<Workload> Loads { get; init; } = Workload.Strings;
    public IReadOnlyList<KeySet> KeySets { get; init; } = [KeySet.Small];
    public int Rounds { get; init; } = 5;
    public int Seconds { get; init; } = 3;
    public int WarmUpSeconds { get; init; } = 15;

    /// <summary>Load on a store that comes back from a pause: members elect leaders, and threads wake up.</summary>
    public int SettleSeconds { get; init; } = 3;

    /// <summary>The shardstore.dll of another build. The script perf/run turns a commit into this path.</summary>
    public string? Against { get; init; }

    public bool Cores { get; init; }

    public static IEnumerable<string> LoadNames =>
        Workload.All.Select(load => load.Name).Append(EverydayWorkloads.GroupName);

    /// <summary>Adds the defaults that depend on other options.</summary>
    /// <exception cref="ArgumentException">The options contradict each other.</exception>
    public CompareOptions Checked() => this switch
    {
        { Against: not null, Cores: true } => throw new ArgumentException("--against cannot be combined with --cores"),
        { Against: not null, Stores: [] } => this with
        {
            Stores = [ShardStoreProcesses.Store, ShardStoreProcesses.OnePort],
        },
        { Cores: true } => ForCores(this),
        _ => this,
    };

    private static CompareOptions ForCores(CompareOptions options)
    {
        // A single connection waits most of the time and says nothing about cores.
        var loads = options.Loads.Where(load => load.Connections > 1).ToArray();
        if (options.Stores.Count > 0)
            throw new ArgumentException("--cores measures ShardStore alone; leave --stores out");
        if (options.KeySets.Count > 1)
            throw new ArgumentException("--cores measures one data set; give --data only one");
        if (loads.Length == 0)
            throw new ArgumentException("--cores needs a load of many connections, such as --only get-p1");
        return options with { Loads = loads };
    }

    public static IReadOnlyList<Workload> LoadsOf(IReadOnlyList<string> names) =>
        [.. Workload.All.Where(load => names.Contains(load.Name)
            || (names.Contains(EverydayWorkloads.GroupName) && EverydayWorkloads.All.Contains(load)))];
}
