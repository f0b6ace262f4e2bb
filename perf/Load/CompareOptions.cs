namespace ShardStore.Load;

/// <summary>What to compare, from the command line.</summary>
internal sealed record CompareOptions
{
    public const string Help = """
        Loads ShardStore and its peers in turns on this machine and prints medians, with ratios to the first peer.

          ./perf/compare [options]

          --stores A,B     of shardstore, 48-shards, valkey, redis, garnet, etcd (all that are installed), standalone,
                           backup, one-port (one standalone port) and valkey-single (one primary); one-node and kvrocks
                           for the data set cold, which needs root
          --against COMMIT compare with the build of a commit, or with the path of a shardstore.dll
          --data A,B       data sets, of small, 1m, 10m, 4k, zipf, disk, cold (small); each store starts once for each
          --only A,B       loads, of get-p1, set-p1, get-p16, set-p16, one (these five), and of hset, hget, lpush,
                           lindex, sadd, sismember, zadd, zscore, eval, set-1k, json.set, get-1k, json.get;
                           everyday selects the twenty loads on large values and collections in perf/README.md
          --rounds N       how often each store is loaded with each load (5)
          --seconds N      length of one load (3)
          --warm-up N      seconds of load on each store before the first round (15)
          --cores          instead of peers: one node of ShardStore on one core, and on two, and what it would serve if
                           the load cost no CPU
          --record         add the medians to perf/results/load.ndjson

          ./perf/compare
          ./perf/compare --stores shardstore,redis --only get-p1,set-p16
          ./perf/compare --stores shardstore --only get-p1 --rounds 1 --seconds 5
          ./perf/compare --stores shardstore,garnet --data disk --only get-p1
          ./perf/compare --cores --only get-p16,set-p16

        """;

    /// <summary>Empty: all that are installed.</summary>
    public IReadOnlyList<string> Stores { get; init; } = [];

    public IReadOnlyList<Workload> Loads { get; init; } = Workload.Strings;
    public IReadOnlyList<KeySet> KeySets { get; init; } = [KeySet.Small];
    public int Rounds { get; init; } = 5;
    public int Seconds { get; init; } = 3;
    public int WarmUpSeconds { get; init; } = 15;

    /// <summary>Load on a store that comes back from a pause: members elect leaders, and threads wake up.</summary>
    public int SettleSeconds { get; init; } = 3;

    /// <summary>The shardstore.dll of another build. The script perf/compare turns a commit into this path.</summary>
    public string? Against { get; init; }

    public bool Cores { get; init; }
    public bool Record { get; init; }

    private static IEnumerable<string> LoadNames =>
        Workload.All.Select(load => load.Name).Append(EverydayWorkloads.GroupName);

    /// <exception cref="ArgumentException">An argument is not known or out of its range.</exception>
    public static CompareOptions Parse(string[] arguments)
    {
        var options = new CompareOptions();
        var left = new Queue<string>(arguments);
        while (left.TryDequeue(out var name))
        {
            options = name switch
            {
                "--stores" => options with { Stores = Choices(name, left, StoreList.Names) },
                "--only" => options with { Loads = LoadsOf(Choices(name, left, LoadNames)) },
                "--data" => options with { KeySets = SetsOf(Choices(name, left, KeySet.All.Select(d => d.Name))) },
                "--rounds" => options with { Rounds = Whole(name, left, 1000) },
                "--seconds" => options with { Seconds = Whole(name, left, 3600) },
                "--warm-up" => options with { WarmUpSeconds = Whole(name, left, 3600) },
                "--against" => options with { Against = Value(name, left) },
                "--cores" => options with { Cores = true },
                "--record" => options with { Record = true },
                _ => throw new ArgumentException($"'{name}' is no option; --help lists them"),
            };
        }
        if (options is { Against: not null, Cores: true })
            throw new ArgumentException("--against cannot be combined with --cores");
        if (options is { Against: not null, Stores: [] })
            return options with { Stores = [ShardStoreProcesses.Store, ShardStoreProcesses.OnePort] };
        return options.Cores ? ForCores(options) : options;
    }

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

    private static IReadOnlyList<Workload> LoadsOf(IReadOnlyList<string> names) =>
        [.. Workload.All.Where(load => names.Contains(load.Name)
            || (names.Contains(EverydayWorkloads.GroupName) && EverydayWorkloads.All.Contains(load)))];

    private static IReadOnlyList<KeySet> SetsOf(IReadOnlyList<string> names) =>
        [.. KeySet.All.Where(keys => names.Contains(keys.Name))];

    private static string Value(string name, Queue<string> left) =>
        left.TryDequeue(out var value) ? value : throw new ArgumentException($"{name} needs a value; see --help");

    private static int Whole(string name, Queue<string> left, int max)
    {
        var text = Value(name, left);
        return int.TryParse(text, out var number) && number >= 1 && number <= max
            ? number : throw new ArgumentException($"{name} {text} is not a whole number from 1 to {max}");
    }

    private static string[] Choices(string name, Queue<string> left, IEnumerable<string> allowed)
    {
        var given = Value(name, left).Split(',');
        return given.FirstOrDefault(word => !allowed.Contains(word)) is { } wrong
            ? throw new ArgumentException($"{name} '{wrong}': allowed are {string.Join(", ", allowed)}")
            : given;
    }
}
